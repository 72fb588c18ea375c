// @module-tag replay

import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAlertStore, openAuditStore } from '@/lib/store'
import { plannedMessages } from '@/tests/support/alerts/plannedMessages'
import { faultRecordings, replayFault } from '@/tests/support/history/recordedFaults'
import { isLongRun } from '@/tests/support/longRun'
import { openIncidentDatabase } from '../../incidents/modelCluster'

/** Faults of real etcd clusters, from their recordings to the text that a chat channel gets. */
const situations = [
  'killed-member-1',
  'killed-leaders-1',
  'restart-loop-1',
  'two-members-killed-1',
  'two-damaged-members-1',
  'exceeded-quota-1',
  'lowered-quota-1',
  'full-disk-1',
  'slow-leader-disk-1',
  'slow-disk-in-bare-quorum-1',
  'isolated-member-1',
  'changed-address-1',
  'untrusted-peer-certificate-1',
  'expired-server-certificates-1',
  'corrupted-value-1',
  'damaged-wal-1',
  'unknown-flag-1',
  'restored-snapshot-1',
  'lists-exhaust-memory-1',
  'unpaginated-lists-1',
]
const texts = new Map<string, string>()

/** Returns the first messages, as of the last seconds of the fault. */
async function messagesOf(recording, rules = ['etcdIncident', 'etcdUnexplainedLeaderChurn', 'etcdAlarm']) {
  const db = await openIncidentDatabase()
  const [logs, alerts] = [await openAuditStore(db.options), await openAlertStore(db.options)]
  const { faultToMs, toMs } = recording.truth
  const nowMs = Math.min(toMs, faultToMs - 1_000)
  const cluster = await replayFault(db.writer, { ...recording, truth: { scenario: 'prod', seed: 1 } }, nowMs)
  for (const [member, text] of Object.entries<string>(recording.logs)) {
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), toMs)
    await logs.appendLog(
      cluster,
      entries.filter(({ atMs }) => atMs <= nowMs),
    )
  }
  // A recording has only its last status document, so the members get their states of that time.
  const states = recording.states.findLast(({ atMs }) => atMs <= nowMs).members
  const { document } = recording.snapshot
  const members = document.members.map((one) => {
    const { state } = states.find(({ name }) => name === one.name) ?? {}
    const response = state === 'down' && { latencyMs: null, revision: null }
    return { ...one, ...response, healthy: state === 'leader' || state === 'follower', isLeader: state === 'leader' }
  })
  await db.writer.writeStatusDocument(cluster, {
    ...recording.snapshot,
    atMs: nowMs,
    document: { ...document, members },
  })
  await db.analyze({ reader: db.reader, nowMs }, cluster.name)
  const ownership = await alerts.acquireAlerts('test', 3_600_000)
  const engine = new ClusterRules(cluster, openClusterView(db.reader, cluster), [])
  const atOnce = builtInRules.map((rule) => ({
    ...rule,
    thresholds: rule.thresholds.map((one) => ({ ...one, forMs: 0 })),
  }))
  engine.setRules(effectiveRules(atOnce, []).filter(({ rule }) => rules.includes(rule.name)))
  await alerts.writeEvaluation(
    ownership,
    await engine.evaluateCycle({ nowMs, maxStepMs: 30_000, signal: AbortSignal.any([]) }, 0),
  )
  const planner = await plannedMessages(
    db.reader,
    db.options,
    ownership,
    rules.length === 1 ? { groupBy: ['alertname'] } : {},
  )
  const messages = await planner.at(nowMs)
  await Promise.all([planner.close(), logs.close(), alerts.close()])
  await db.close()
  return messages
}

function expectShort({ title, text }) {
  const own = `${title}\n${text}`.replace(/^Also: .*/gm, '')
  expect.soft(title.length, title).toBeLessThanOrEqual(90)
  expect.soft(own.match(/\S+/g).length, own).toBeLessThanOrEqual(70)
  expect.soft(own.match(/suspected|likely|possibl|probabl|may have/gi)?.length ?? 0, own).toBeLessThanOrEqual(1)
  expect.soft(text).toMatch(/^Next: .*\nDetails: https/m)
}

async function review(name: string, recording, rules?: string[]) {
  const messages = await messagesOf(recording, rules)
  expect(messages).not.toEqual([])
  texts.set(
    name,
    messages.map(({ title, text }) => `${title}\n${text}`.replace(/https:\/\/scope\S+/g, 'URL')).join('\n\n'),
  )
  messages.forEach(expectShort)
}

const recordingOf = (name: string) => faultRecordings(name).find(({ truth }) => name.startsWith(truth.scenario))

it.each(situations)('the message about %s is short', (name) => review(name, recordingOf(name)))

it('the message about leader churn alone is short', () =>
  review('killed-leaders-1, without the incident', recordingOf('killed-leaders-1'), ['etcdUnexplainedLeaderChurn']))

it.each([
  ['two-members-killed-1', 'remove no member'],
  ['two-damaged-members-1', 'Keep the data directories'],
  ['exceeded-quota-1', 'one member at a time'],
  ['lowered-quota-1', 'Delete no keys'],
  ['full-disk-1', 'Do not delete WAL files'],
  ['untrusted-peer-certificate-1', 'Do not restart another member'],
  ['slow-disk-in-bare-quorum-1', /^Also: .*m2/m],
  ['killed-leaders-1', /^Also: .*3 .*leader changes/m],
])('the message about %s keeps %s', (name, warning) => expect(texts.get(name)).toMatch(warning))

it('the messages are the reviewed ones', () =>
  expect([...texts].map(([name, text]) => `# ${name}\n${text}\n`).join('\n')).toMatchFileSnapshot(
    'recordedMessages.txt',
  ))

if (isLongRun)
  it('the message about every other recorded fault is short', async () => {
    for (const recording of faultRecordings('-1.')) (await messagesOf(recording)).forEach(expectShort)
  })
