// @module-tag replay
// @module-tag exhaustive

import { describe, expect, it, onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { leaderChanges } from '@/lib/query/members/leaderChanges'
import { openAlertStore, openAuditStore } from '@/lib/store'
import { plannedMessages } from '../../support/alerts/plannedMessages'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { analyze, saved } from '../cli/savedFiles'
import { openIncidentDatabase } from './modelCluster'

/** Recordings of etcd 3.4 with a follower whose link fails repeatedly, from the members' states to the messages. */

const recordingOf = (name: string) =>
  faultRecordings(name, `${faultFixtures}/elections`).find(({ truth }) => truth.scenario === name)

/** Analyzes every five seconds, because a wrong diagnosis pages even if it is revised later. */
async function livedThrough(name: string, hasLogs: boolean) {
  const recording = recordingOf(name)
  const { truth } = recording
  const db = await openIncidentDatabase()
  const [logs, alerts] = [await openAuditStore(db.options), await openAlertStore(db.options)]
  // The last status document would describe the end of the recording at every time.
  const cluster = await replayFault(db.writer, { ...recording, changes: [] }, recording.snapshot.atMs - 1)
  for (const [member, text] of Object.entries(hasLogs ? recording.logs : {}))
    await logs.appendLog(
      cluster,
      createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs).entries,
    )
  const ownership = await alerts.acquireAlerts('test', 3_600_000)
  const rules = new ClusterRules(cluster, openClusterView(db.reader, cluster), [])
  rules.setRules(effectiveRules(builtInRules, []).filter(({ rule }) => rule.name === 'etcdIncident'))
  const planner = await plannedMessages(db.reader, db.options, ownership)
  onTestFinished(async () => {
    await Promise.all([planner.close(), logs.close(), alerts.close()])
    await db.close()
  })
  const range = {
    cluster: cluster.name,
    from: new Date(truth.fromMs).toISOString(),
    to: new Date(truth.toMs).toISOString(),
  }
  const [seen, messages] = [[], []]
  for (let nowMs = truth.faultFromMs; nowMs <= truth.toMs; nowMs += 5_000) {
    seen.push((await db.incidents({ reader: db.reader, nowMs, version: '' }, range)).items)
    const cycle = await rules.evaluateCycle({ nowMs, maxStepMs: 30_000, signal: AbortSignal.any([]) }, 0)
    await alerts.writeEvaluation(ownership, { alerts: cycle.alerts, steps: cycle.steps, faults: null })
    cycle.commit()
    messages.push(...(await planner.at(nowMs)))
  }
  const elections = (await leaderChanges({ reader: db.reader, nowMs: truth.toMs, version: '' }, range)).items
  return { truth, seen, messages, elections }
}

describe.each([true, false])('with logs: %s', (hasLogs) => {
  it.each(['flaky-follower', 'flaky-follower-long-elections'])('%s has one diagnosis', async (name) => {
    const { truth, seen, messages, elections } = await livedThrough(name, hasLogs)
    const [follower] = truth.members
    expect(seen.flat().map(({ severity }) => severity)).not.toContain('critical')
    for (const { kind } of seen.flat().map(({ causes }) => causes[0]))
      expect(kind).toMatch(/^member-(isolated|rejoin)$/)
    const named = seen.findIndex(([first]) => first?.title.includes('keeps losing'))
    expect(named).toBeGreaterThan(0)
    for (const incidents of seen.slice(named))
      expect(incidents.map(({ causes }) => causes[0])).toMatchObject([{ kind: 'member-rejoin', members: [follower] }])
    expect(elections.length).toBeGreaterThan(3)
    for (const { causes } of elections)
      expect(causes[0]).toMatchObject({ kind: 'member-rejoin', evidence: expect.stringMatching(`^${follower} `) })
    expect(messages.length).toBeLessThanOrEqual(2)
    for (const { title } of messages) expect(title).toContain(follower)
    expect(messages.at(-1).text).toContain('--pre-vote')
  })

  it.each(['crash-beside-flaky-follower', 'partition-in-forced-election'])('%s is a lost quorum', async (name) => {
    const { seen, messages, elections } = await livedThrough(name, hasLogs)
    expect(seen.at(-1)).toMatchObject([{ severity: 'critical' }])
    expect(seen.at(-1)[0].causes[0].kind).toBe('quorum-lost')
    expect(elections[0].causes[0].kind).toBe('quorum-lost')
    expect(messages.filter(({ title }) => /quorum lost/i.test(title))).not.toEqual([])
  })
})

it.each([
  ['flaky-follower', 'warning member-rejoin'],
  ['flaky-follower-long-elections', 'warning member-rejoin'],
  ['crash-beside-flaky-follower', 'critical quorum-lost'],
  ['partition-in-forced-election', 'critical quorum-lost'],
])('the logs of %s alone show a %s', async (name, expected) => {
  const files = Object.entries(recordingOf(name).logs).map(([member, text]) => [`${member}.log`, text])
  const { listed } = await analyze(saved(Object.fromEntries(files)))
  const notifying = listed.items.filter(({ severity }) => severity !== 'info')
  expect(notifying.map(({ severity, causes }) => `${severity} ${causes[0].kind}`)).toEqual([expected])
})
