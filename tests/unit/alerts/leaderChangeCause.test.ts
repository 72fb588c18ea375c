import { afterAll, expect, it } from 'vitest'
import { unplannedLeaderChanges } from '@/lib/alerts/evaluation/states/leaderStates'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { openIncidentDatabase } from '../incidents/modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

it.each([
  ['killed-leaders-1', /^\. Cause: 3 crashes/],
  // Without the log, a pause is only suspected.
  ['flapping-network-1', /^$/],
])('the alert on the elections of %s names their cause only if it is confirmed', async (name, cause) => {
  const [recording] = faultRecordings(name)
  const { toMs: nowMs } = recording.truth
  const cluster = await replayFault(db.writer, { ...recording, changes: [] })
  await db.analyze({ reader: db.reader, nowMs }, cluster.name)
  const evaluate = await unplannedLeaderChanges.read(db.reader, cluster, {
    fromMs: nowMs,
    toMs: nowMs,
    windowMs: 900_000,
  })
  const [{ value, details }] = evaluate({ nowMs, series: () => [] })
  expect(value).toBeGreaterThan(0)
  expect(details.cause ?? '').toMatch(cause)
})
