import { expect, it } from 'vitest'
import { revisionsSummary } from '@/app/_screens/revisions/revisionsSummary'
import { activity } from '@/lib/query/changes/activity'
import { feedHistory } from '@/tests/support/history/feedHistory'

const minuteMs = 60_000

it.each([
  ['bound', true],
  ['observed', false],
])('doubts a pause that ends with a write whose time is %s: %s', async (atSource, isDoubted) => {
  const history = await feedHistory()
  const startMs = history.nowMs
  await history.append([history.write({ atSource: 'observed' })])
  history.nowMs += 30 * minuteMs
  await history.append([history.write({ atSource })])
  history.nowMs += minuteMs
  async function headlineUntil(minutes: number) {
    const range = {
      from: new Date(startMs + 5 * minuteMs).toISOString(),
      to: new Date(startMs + minutes * minuteMs).toISOString(),
    }
    const input = { cluster: history.cluster.name, metric: 'changes', by: 'significance', top: 8, ...range }
    const changes = await activity(history.scope(), input)
    return revisionsSummary({ changes, bytes: changes, loops: [], spanMs: (minutes - 5) * minuteMs })
  }
  expect((await headlineUntil(20)).sentence.startsWith('Nothing was written')).toBe(!isDoubted)
  expect((await headlineUntil(31)).reasons.includes('estimated')).toBe(isDoubted)
})
