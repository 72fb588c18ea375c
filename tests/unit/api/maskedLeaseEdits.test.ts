// @module-tag slow

import { expect, it } from 'vitest'
import { sealedHistory } from '../store/sealedHistory'

it('keeps the summary of a lease edit under a later redaction rule, on every read and after a purge', async () => {
  const history = await sealedHistory()
  const key = '/features/checkout'
  // A reader describes these again, and must not count them as new writes of a busy key.
  for (let round = 0; round < 220; round++)
    await history.put(key, { percent: round, license: 'pear-canary' }, BigInt(round % 2))
  const phrases = async () => {
    const { items } = await history.request('history', { key, limit: '1000' })
    return items.map(({ significance, summary }) => [significance, summary.match(/lease \w+|percent .*/g)])
  }
  const recorded = await phrases()
  expect(recorded.at(-2)).toEqual(['spec', ['lease added', 'percent 0 → 1']])
  await history.restart({ redact: { paths: [{ keyPrefix: '/features/', path: 'license' }] } })
  expect(await phrases()).toEqual(recorded)
  await history.purge()
  expect(await phrases()).toEqual(recorded)
  expect(JSON.stringify(await history.request('value', { key }))).not.toContain('pear-canary')
})
