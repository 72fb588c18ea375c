import { expect, it } from 'vitest'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { alertRuleInput } from '@/lib/contract'
import { atMinute, cluster, FakeHistory, minute, start } from './fakeHistory'

const refusals = alertRuleInput.parse({
  name: 'Refusals',
  measure: { kind: 'state', state: 'requests-refused', windowMs: 2 * minute },
  comparison: '>',
  thresholds: [
    { severity: 'warning', value: 0 },
    { severity: 'critical', value: 1 },
  ],
})

/** Two requests are refused, at the minutes 30 and 31. Lists each end with its minute, and whether the rule failed. */
async function endsOf(eventMinutes: readonly number[], isBroken = (_minutes: number) => false) {
  let minutes = 0
  const arrived = () => eventMinutes.filter((at) => at <= minutes).map(atMinute)
  const reader = {
    ...new FakeHistory().reader(),
    notableRequests: async () => [31, 30].map((at) => ({ atMs: atMinute(at), request: { user: 'eve' } })),
    async lastAuditMs() {
      if (isBroken(minutes)) throw new Error('the database did not respond')
      return arrived().at(-1)
    },
    auditCoverage: async () => [
      { fromMs: arrived().findLast((atMs, at, all) => atMs - (all[at - 1] ?? 0) > 5 * minute), toMs: arrived().at(-1) },
    ],
  }
  const view = openClusterView(reader, cluster)
  const rules = new ClusterRules(cluster, view, [], undefined, undefined, endCheckOf(reader, cluster))
  rules.setRules(effectiveRules([refusals], []))
  const log = new Set<string>()
  for (; minutes <= 45; minutes += 0.25) {
    const options = { nowMs: atMinute(minutes), maxStepMs: minute, signal: new AbortController().signal }
    const { alerts, faults, commit } = await rules.evaluateCycle(options, 0)
    commit()
    for (const { error } of faults) log.add(error)
    const firing = alerts.filter(({ phase, supersededBy }) => phase === 'firing' && supersededBy === null)
    expect(firing.length).toBeLessThan(2)
    for (const { severity, endsMs, annotations } of alerts)
      if (endsMs !== null) log.add(`${severity} ${annotations.end_reason ?? 'resolved'} ${(endsMs - start) / minute}`)
  }
  return [...log]
}

const eachMinuteUntil = (last: number) => Array.from({ length: last + 1 }, (_, at) => at)

it.each([
  ['goes on', eachMinuteUntil(45), ['critical resolved 32', 'warning resolved 33']],
  ['pauses', [...eachMinuteUntil(31), 35], ['critical resolved 35', 'warning resolved 35']],
  ['stops', eachMinuteUntil(31), ['critical data-missing 36.25', 'warning data-missing 36.25']],
  ['has a sparse policy', [30, 31], ['critical end-unseen 36.25', 'warning end-unseen 36.25']],
])('ends an alert about audit events if the log %s', async (_, eventMinutes, ends) => {
  expect(await endsOf(eventMinutes)).toEqual(ends)
})

it.each([
  [32.25, ['critical resolved 32.25', 'warning resolved 33']],
  [99, ['critical end-unseen 32.5', 'warning end-unseen 33.5']],
])('repeats a check of an end that fails until minute %d', async (repairedAt, ends) => {
  const log = await endsOf(eachMinuteUntil(45), (minutes) => minutes < repairedAt)
  expect(log).toEqual(['the database did not respond', ...ends])
})

it.each([
  [1, null],
  [24 * 60, 'data-missing'],
])('ends the alert about a stopped audit log %d minutes after the last event as %s', async (minutes, reason) => {
  const history = new FakeHistory()
  history.lastAuditMs = start
  const rule = { ...refusals, measure: { kind: 'state', state: 'audit-silent-seconds' } }
  const alert = { labels: {}, activeMs: start, startsMs: start, endsMs: atMinute(minutes) }
  expect(await endCheckOf(history.reader(), cluster)(rule, alert, alert.endsMs)).toBe(reason)
})
