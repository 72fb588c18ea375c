import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { recordAlerts } from '@/lib/demo/history/recordAlerts'
import { openAlertStore } from '@/lib/store'
import { checkSeed } from '../simulation/support/checkSeed'
import { openSharedDatabase } from '../simulation/support/runWorld'
import { faultRecordings, replayFault } from '../support/history/recordedFaults'
import { openSituations } from '../support/history/recordedSituations'
import { scoreExplanations } from '../support/history/scoreExplanations'
import { scoreFaults } from '../support/history/scoreFaults'
import { readRecording } from '../support/history/situationRecording'
import { falseStatements, findingsOf } from '../support/history/sourceJudge'
import { loadSources } from '../support/history/sourceRecording'
import { replaySource } from '../support/history/sourceReplay'
import { truthOf } from '../support/history/sourceTruth'
import { testDatabase } from '../unit/store/testDatabase'

/** Replays one recording through each engine. The files with the tag `slow` cover all recordings. */

it('the collector records exactly what a simulated cluster with faults did', async () => {
  const database = await openSharedDatabase()
  onTestFinished(() => database.close())
  const { violations, log } = await checkSeed(database, 0)
  expect(violations, log.join('\n')).toEqual([])
})

it('the model of the cluster finds a silent leader through the API server', async () => {
  const recording = loadSources('silent-leader')
  const [truth, timeline] = [truthOf(recording), await replaySource(recording, 'apiserver')]
  expect(falseStatements(truth, 'apiserver', timeline)).toEqual([])
  expect(findingsOf(truth, 'apiserver', timeline)).toMatch(/^member \d+ s, unplanned$/)
})

it('the incident engine names a slow disk, with and without logs', async () => {
  const { withLogs, withoutLogs } = await scoreFaults(faultRecordings('slow-follower-disk-1'))
  for (const score of [withLogs, withoutLogs])
    expect(score, score.report).toMatchObject({ rightShare: 1, wronglyConfirmed: [] })
})

it('the alert rules fire for a leader that is killed three times', async () => {
  const [recording] = faultRecordings('killed-leaders-1')
  const { writer, reader, databaseUrl } = await testDatabase()
  const cluster = await replayFault(writer, { ...recording, changes: [] })
  const store = await openAlertStore({ databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  await recordAlerts({ cluster, toMs: recording.truth.toMs + 180_000 }, reader, store, new AbortController().signal)
  expect(await store.openAlerts(cluster.id)).toContainEqual(
    expect.objectContaining({ rule: 'etcdUnexplainedLeaderChurn', phase: 'firing' }),
  )
})

it('explanations name the changes that broke workloads on a real kubelet', async () => {
  const recording = readRecording(new URL('../fixtures/kubernetes/lab/reported.br', import.meta.url))
  const history = await openSituations('etcd', recording)
  onTestFinished(() => history.close())
  const { rightShare, blamedHealthy, report } = await scoreExplanations(history)
  expect([rightShare, blamedHealthy], report).toEqual([1, []])
})
