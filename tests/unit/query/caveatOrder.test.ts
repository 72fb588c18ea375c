import { expect, it } from 'vitest'
import { caveat, withCaveats } from '@/lib/history/common/caveats'
import { seededRandom } from '../../support/generators/seededRandom'

const ordered = [
  caveat('outdated', 'The members are outdated.', 7_000),
  caveat('scope', 'A is not recorded.'),
  caveat('scope', 'B is not recorded.'),
  caveat('gap', 'The recording began.', null, 1_000),
  caveat('gap', 'Changes can be missing.', 2_000, 3_000),
  caveat('limit', 'The search stopped.'),
  { ...caveat('gap', 'The recording began.', null, 1_000), cluster: 'prod' },
  { ...caveat('outdated', 'The members are outdated.', 7_000), cluster: 'staging' },
]

it('lists each caveat once and in one order, whichever read finishes first', async () => {
  const random = seededRandom(1)
  for (let round = 0; round < 20; round++) {
    const shuffled = [...ordered, ...ordered].map((one) => ({ one, at: random() })).sort((a, b) => a.at - b.at)
    const query = withCaveats(async (scope) => ({ added: scope.caveats.push(...shuffled.map(({ one }) => one)) }))
    expect((await query({})).caveats).toEqual(ordered)
  }
})
