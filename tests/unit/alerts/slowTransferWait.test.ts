import { expect, it } from 'vitest'
import { unplannedLeaderChanges } from '@/lib/alerts/evaluation/states/leaderStates'

const atMs = 100_000
const change = { atMs, leaderlessMs: 1_500, term: 7n, elections: 1, planned: false, fromMemberId: 'a', toMemberId: 'b' }

/** Counts the unplanned changes some seconds after one, given the seconds of the old leader's samples. */
async function countAt(seconds: number, transition: string, scraped: number[], down: number[]) {
  const nowMs = atMs + seconds * 1_000
  const reader = {
    leaderChanges: async () => [{ ...change, transition }],
    incidents: async () => [],
    analysisResults: async () => [],
  }
  const rowsOf = (times: number[], value: number) => times.map((one) => ({ atMs: atMs + one * 1_000, value }))
  const rows = { process_start_time_seconds: rowsOf(scraped, 1), up: rowsOf(down, 0) }
  const series = (metric: string) =>
    rows[metric] ? [{ labels: { member_id: 'a' }, rows: rows[metric], firstAfter: () => rows[metric].length }] : []
  const evaluate = await unplannedLeaderChanges.read(reader, {}, { fromMs: nowMs, toMs: nowMs, windowMs: 600_000 })
  return evaluate({ nowMs, series })[0].value
}

it.each([
  ['waits for the counter of a leader that is still scraped', 7, 'timeout', [-4, 1, 6], [], 0],
  ['counts the change once two later scrapes have not corrected it', 11, 'timeout', [-4, 1, 6, 11], [], 1],
  ['waits at most 15 s for rare scrapes', 15, 'timeout', [-4], [], 1],
  ['does not wait without metrics', 1, 'timeout', [], [], 1],
  ['does not wait for a leader that was down', 3, 'unresponsive', [-4], [2], 1],
  ['does not wait after a crash', 1, 'crash', [-4], [], 1],
])('the count of unplanned leader changes %s', async (_case, seconds, transition, scraped, down, expected) => {
  expect(await countAt(seconds, transition, scraped, down)).toBe(expected)
})
