// @module-tag slow

import { afterAll, expect, it, onTestFinished } from 'vitest'
import { unplannedLeaderChanges } from '@/lib/alerts/evaluation/states/leaderStates'
import { triage } from '@/lib/api/triage'
import { endpoints } from '@/lib/contract'
import { recordAlerts } from '@/lib/demo/history/recordAlerts'
import { openAlertStore } from '@/lib/store'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { openIncidentDatabase } from '../incidents/modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

it.each([
  ['killed-leaders-1', /^\. Likely cause: 3 crashes/],
  // Without the log, a pause is only suspected.
  ['flapping-network-1', /^\. Likely cause: m4 was unreachable: possibly/],
])('the alert on the elections of %s names their likely cause', async (name, cause) => {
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

it.each([
  [1, 'the latest change'],
  [2, '2 of these changes'],
])('the alert says so if a cause explains only %i of 3 elections', async (count, share) => {
  const [recording] = faultRecordings('killed-leaders-1')
  const { toMs: nowMs } = recording.truth
  const cluster = await replayFault(db.writer, {
    ...recording,
    truth: { ...recording.truth, seed: 100 + count },
    changes: [],
  })
  await db.analyze({ reader: db.reader, nowMs }, cluster.name)
  const analysisResults = async (...query) =>
    (await db.reader.analysisResults(...query))
      .filter(({ document }) => document[0].kind === 'crash')
      .toSorted((a, b) => a.atMs - b.atMs)
      .slice(-count)
  const evaluate = await unplannedLeaderChanges.read({ ...db.reader, analysisResults }, cluster, {
    fromMs: nowMs,
    toMs: nowMs,
    windowMs: 900_000,
  })
  expect(evaluate({ nowMs, series: () => [] })[0].details.cause).toContain(`. Likely cause of ${share}: `)
})

it('the overview names the incident beside the rule that calls its elections unexplained', async () => {
  const [recording] = faultRecordings('killed-leaders-1')
  const nowMs = recording.truth.toMs + 180_000
  const cluster = await replayFault(db.writer, { ...recording, truth: { ...recording.truth, seed: 0 }, changes: [] })
  await db.analyze({ reader: db.reader, nowMs }, cluster.name)
  const store = await openAlertStore(db.options)
  onTestFinished(() => store.close())
  await recordAlerts({ cluster, toMs: nowMs }, db.reader, store, new AbortController().signal)
  const scope = { reader: db.reader, caller: { role: 'viewer', clusters: null, namespaces: null }, nowMs, version: '' }
  const { items } = await triage(scope, { cluster: cluster.name, ...endpoints.triage.query.parse({}) })
  expect(items.flatMap(({ related }) => related.map(({ text }) => text))).toContain(
    'etcdUnexplainedLeaderChurn (incident: 3 suspected crashes: m0 twice and m1 once)',
  )
  // The alert has its own row, because it outlasts the incident.
  expect(items.filter(({ id }) => id.includes('Churn'))).toMatchObject([
    {
      type: 'alert',
      title: 'Leader churn',
      severity: 'warning',
      subject: { text: 'etcdUnexplainedLeaderChurn' },
      symptom: expect.stringMatching(/^3 unplanned leader changes/),
    },
  ])

  // Newer alerts about workloads fill the first page.
  const alerts = async (filter, page) => {
    const rows = await db.reader.alerts(filter, page)
    const other = (_, at) => ({ ...rows[0], id: `other-${at}`, ruleId: 'rule-workloads' })
    return filter.rule === undefined && rows.length > 0 ? Array.from({ length: page.limit }, other) : rows
  }
  const input = { cluster: cluster.name, ...endpoints.triage.query.parse({}) }
  const crowded = await triage({ ...scope, reader: { ...db.reader, alerts } }, input)
  const isOwnRow = ({ type }) => type === 'alert'
  expect(crowded.items.filter(isOwnRow)).toEqual(items.filter(isOwnRow))
})
