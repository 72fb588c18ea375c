import { expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { alertRuleInput } from '@/lib/contract'
import { atMinute, cluster, FakeHistory, memberLabels } from './fakeHistory'

const promql = (expr: string, forMinutes = 0) =>
  alertRuleInput.parse({
    name: 'Custom',
    measure: { kind: 'promql', expr },
    comparison: 'any',
    thresholds: [{ severity: 'critical', value: 0, forMs: forMinutes * 60_000 }],
  })
const builtIn = (name: string) => builtInNamed(name).rule

/** The collector polls for nine minutes, and sees member b throughout. */
const polled = (until = 9) => {
  const always = (value: number) => (minutes: number) => (minutes <= until ? value : null)
  return new FakeHistory(9)
    .gauge('etcdscope_source_reachable', {}, () => 1)
    .gauge('etcdscope_members', {}, always(3))
    .gauge('etcdscope_members_unhealthy', {}, always(0))
    .gauge('up', memberLabels('b'), always(1))
}
const between = (from: number, to: number, value: number) => (minutes: number) =>
  minutes >= from && minutes <= to ? value : null

/** Returns when each alert fired and ended. */
async function eventsOf(rule, history: FakeHistory) {
  const rules = new ClusterRules(cluster, openClusterView(history.reader(), cluster), [])
  rules.setRules(effectiveRules([rule], []))
  const events = new Map<string, number>()
  for (let minutes = 0; minutes <= history.minutes; minutes += 0.25) {
    const cycle = await rules.evaluateCycle(
      { nowMs: atMinute(minutes), maxStepMs: 60_000, signal: AbortSignal.any([]) },
      0,
    )
    cycle.commit()
    for (const { phase, annotations } of cycle.alerts)
      if (phase === 'firing' || phase === 'resolved') events.getOrInsert(annotations.end_reason ?? phase, minutes)
  }
  return Object.fromEntries(events)
}

const a = memberLabels('a')
const badNews = [
  ['up', a, 0, promql('count(up{job="etcd"} == 0) > (count(up{job="etcd"}) / 2 - 1)', 3)],
  ['etcd_server_has_leader', a, 0, builtIn('etcdNoLeader')],
  ['etcdscope_raft_lag_entries', a, 9_000, builtIn('etcdMemberLagging')],
  ['etcdscope_has_quorum', {}, 0, builtIn('etcdInsufficientMembers')],
  ['etcdscope_failures_tolerated', {}, 0, builtIn('etcdQuorumAtRisk')],
  ['etcdscope_member_connect_error', a, 1, promql('etcdscope_member_connect_error > 0', 1)],
  ['etcdscope_collector_overloaded', {}, 1, promql('etcdscope_collector_overloaded > 0', 1)],
] as const

it.each(badNews)('a brief %s does not fire after its observation has ended', async (metric, labels, value, rule) => {
  expect(await eventsOf(rule, polled().gauge(metric, labels, between(1, 1.25, value)))).toEqual({})
})

it.each(badNews)('a lasting %s fires', async (metric, labels, value, rule) => {
  expect(Object.keys(await eventsOf(rule, polled().gauge(metric, labels, between(1, 9, value))))).toEqual(['firing'])
})

it('the last poll completes no pending period if all polls end', async () => {
  const history = polled(1.25).gauge('etcdscope_raft_lag_entries', a, between(1, 1.25, 9_000))
  expect(await eventsOf(builtIn('etcdMemberLagging'), history)).toEqual({})
})

it('a missed scrape does not restart a pending period', async () => {
  const history = polled().gauge('etcd_server_proposals_pending', a, (minutes) => (minutes % 1 === 0.5 ? null : 50))
  expect(await eventsOf(promql('etcd_server_proposals_pending > 5', 3), history)).toEqual({ firing: 3 })
})

it('polls do not end the samples of another source, which arrive late', async () => {
  const history = polled().gauge('up', a, between(1, 1, 0))
  history.series.at(-1).samples[0].atMs -= 1_234
  expect(await eventsOf(promql('up == 0', 3), history)).toMatchObject({ firing: 4 })
})

it('a selector with an offset sees the end as of its own time', async () => {
  const history = polled().gauge('up', a, between(0.5, 0.5, 0))
  expect(await eventsOf(promql('up offset 6m == 0', 1), history)).toEqual({})
})

it.each([
  ['up', 0, 'count(up == 0) > 0'],
  ['etcd_server_proposals_pending', 50, 'etcd_server_proposals_pending > 5'],
])('the end of %s is no recovery', async (metric, value, expr) => {
  expect(await eventsOf(promql(expr), polled().gauge(metric, a, between(1, 2, value)))).toEqual({
    firing: 1,
    'data-missing': 7,
  })
  const interrupted = (minutes: number) => (minutes < 1 || (minutes > 2 && minutes < 5) ? null : value)
  expect(await eventsOf(promql(expr), polled().gauge(metric, a, interrupted))).toEqual({ firing: 1 })
})

it('a series that exists only during a trouble resolves its alert when it ends', async () => {
  const history = polled().gauge('etcdscope_member_connect_error', a, between(1, 2, 1))
  expect(await eventsOf(promql('etcdscope_member_connect_error > 0'), history)).toEqual({ firing: 1, resolved: 2.25 })
})

it('a series that had ended before an alert began does not delay its resolution', async () => {
  const history = polled()
    .gauge('etcd_server_proposals_pending', a, between(0, 1, 0))
    .gauge('etcd_server_proposals_pending', memberLabels('b'), (minutes) => between(3, 4, 50)(minutes) ?? 0)
  expect(await eventsOf(promql('max(etcd_server_proposals_pending) > 5'), history)).toEqual({
    firing: 3,
    resolved: 4.25,
  })
})
