// @module-tag replay

import { readFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { parseMetricsText } from '@/lib/etcd/metrics/metricsText'
import { signals } from '@/lib/incidents/timeline/signals'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { scoreFaults } from '../../support/history/scoreFaults'
import { openIncidentDatabase } from './modelCluster'

const folder = path.join(faultFixtures, 'etcd-3.7')

it('names the causes of faults that were recorded on etcd 3.7', async () => {
  const recordings = faultRecordings('', folder)
  expect([...new Set(recordings.map(({ truth }) => truth.version))]).toEqual(['3.7.1'])
  const { withLogs, withoutLogs } = await scoreFaults(recordings)
  for (const score of [withLogs, withoutLogs])
    expect(score, score.report).toMatchObject({ rightShare: 1, wronglyConfirmed: [] })
})

it("does not send the user to etcd's log for lists that were streamed", async () => {
  const db = await openIncidentDatabase()
  onTestFinished(() => db.close())
  const [recording] = faultRecordings('unpaginated-lists', folder)
  const { fromMs, toMs } = recording.truth
  expect(Object.values(recording.logs).join()).not.toMatch(/range_end.{1,20}\/app\/pods0/)
  const { name } = await replayFault(db.writer, recording)
  const range = { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() }
  const { items } = await db.incidents({ reader: db.reader, nowMs: toMs, version: '' }, { cluster: name, ...range })
  expect(items[0].causes[0].nextStep).toContain('because etcd does not log streamed reads')
  expect(JSON.stringify(items[0].causes[0])).not.toContain("etcd's log")
})

// Of the streamed lists, one succeeded, one asked for a future revision, and one timed out without a quorum.
// The clients of eight others gave up or were killed, which etcd counts as Unknown.
it('counts the streamed lists that failed', () => {
  const text = gunzipSync(readFileSync(path.join(faultFixtures, '../metrics/etcd-3.7.1-member1.txt.gz'))).toString()
  const [{ series }] = parseMetricsText(text, new Set(['grpc_server_handled_total']))
  const lists = series.filter(({ labels, value }) => labels.grpc_method === 'RangeStream' && value > 0)
  const countsOf = ({ where }: (typeof signals)[keyof typeof signals]) =>
    Object.fromEntries(lists.filter(({ labels }) => where(labels)).map((one) => [one.labels.grpc_code, one.value]))
  expect(countsOf(signals.streamedRanges)).toEqual({ OK: 1, OutOfRange: 1, Unavailable: 1, Unknown: 8 })
  expect(countsOf(signals.errors)).toEqual({ OutOfRange: 1, Unavailable: 1, Unknown: 8 })
  expect(countsOf(signals.failedCalls)).toEqual({ Unavailable: 1 })
})
