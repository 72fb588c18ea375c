import { expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { alertRuleInput } from '@/lib/contract'
import { atMinute, cluster, FakeHistory, memberLabels } from './fakeHistory'

const promql = (expr: string) =>
  alertRuleInput.parse({
    name: 'Custom',
    measure: { kind: 'promql', expr },
    comparison: 'any',
    thresholds: [{ severity: 'warning', value: 0 }],
  })

const changeMinute = 10

/** The values of member a's series before and after the change. Member b stays healthy. */
const series = {
  etcd_server_has_leader: [0, 1],
  etcd_server_proposals_pending: [50, 0],
  etcdscope_raft_lag_entries: [9_000, 0],
  etcd_server_proposals_failed_total: [1.2, 0],
}

type Change = 'recovers' | 'crashes' | 'is no longer scraped' | 'is removed' | 'and all others lose their source'

function historyOf(change: Change) {
  const history = new FakeHistory(20)
  const isSilent = (minutes: number) => minutes >= changeMinute && change === 'and all others lose their source'
  const polled = (before: number, after: number | null) => (minutes: number) =>
    isSilent(minutes) ? null : minutes < changeMinute ? before : after
  const isListed = change !== 'is removed'
  history.gauge('etcdscope_members', {}, polled(2, isListed ? 2 : 1))
  history.gauge('etcdscope_member_voting', memberLabels('a'), polled(1, isListed ? 1 : null))
  history.gauge('etcdscope_member_voting', memberLabels('b'), polled(1, 1))
  history.gauge('up', memberLabels('a'), polled(1, isListed ? Number(change !== 'crashes') : null))
  history.gauge('up', memberLabels('b'), polled(1, 1))
  for (const [metric, [broken, healthy]] of Object.entries(series)) {
    const kind = metric.endsWith('_total') ? 'counter' : 'gauge'
    history[kind](metric, memberLabels('a'), polled(broken, change === 'recovers' ? healthy : null))
    history[kind](metric, memberLabels('b'), polled(healthy, healthy))
  }
  return history
}

async function endReasonsOf(rule, history: FakeHistory, stepMinutes = 0.25) {
  const view = openClusterView(history.reader(), cluster)
  const rules = new ClusterRules(cluster, view, [])
  rules.setRules(effectiveRules([rule], []))
  const reasons = []
  for (let minutes = 0; minutes <= history.minutes; minutes += stepMinutes) {
    const options = { nowMs: atMinute(minutes), maxStepMs: 60_000, signal: new AbortController().signal }
    const cycle = await rules.evaluateCycle(options, 0)
    cycle.commit()
    const ended = cycle.alerts.filter(({ phase }) => phase === 'resolved')
    reasons.push(...ended.map(({ annotations }) => annotations.end_reason))
  }
  return reasons
}

const rules = [
  ['a gauge', builtInNamed('etcdNoLeader').rule, true],
  ['a state', builtInNamed('etcdMemberLagging').rule, true],
  ['a comparison', promql('etcd_server_proposals_pending > 5'), true],
  ['a short window', promql('avg_over_time(etcd_server_proposals_pending[1m]) > 5'), true],
  ['a rate', promql('rate(etcd_server_proposals_failed_total[5m]) > 0.7'), true],
  ['a rate just above its threshold', promql('rate(etcd_server_proposals_failed_total[5m]) > 1.1'), true],
  ['an aggregation', promql('max(etcd_server_proposals_pending) > 5'), false],
] as const

const changes = [
  ['recovers', undefined],
  ['crashes', 'data-missing'],
  ['is no longer scraped', 'data-missing'],
  ['and all others lose their source', 'data-missing'],
  ['is removed', 'subject-gone'],
] as const

it.each(rules.flatMap((rule) => changes.map((change) => [rule[0], change[0], rule[1], rule[2], change[1]])))(
  'the alert of %s ends with the right reason if its member %s',
  async (_, change, rule, namesMember, reason) => {
    const expected = reason === 'subject-gone' && !namesMember ? 'data-missing' : reason
    expect(await endReasonsOf(rule, historyOf(change))).toEqual([expected])
  },
)

it('resolves an alert although another member is down', async () => {
  const history = historyOf('recovers')
    .gauge('up', memberLabels('c'), (minutes) => Number(minutes < 9))
    .gauge('etcd_server_has_leader', memberLabels('c'), (minutes) => (minutes < 9 ? 1 : null))
  expect(await endReasonsOf(builtInNamed('etcdNoLeader').rule, history)).toEqual([undefined])
})

it('resolves the disarmed alarm of a member that is down', async () => {
  const labels = { ...memberLabels('a'), type: 'NOSPACE' }
  const history = historyOf('crashes').gauge('etcdscope_alarm', labels, (minutes) =>
    minutes > 12 ? null : Number(minutes < 12),
  )
  expect(await endReasonsOf(builtInNamed('etcdAlarm').rule, history)).toEqual([undefined])
})

it('resolves an alert about missing samples once they return', async () => {
  const history = historyOf('crashes').gauge('etcd_server_is_leader', memberLabels('b'), (minutes) =>
    minutes < 12 ? null : 1,
  )
  expect(await endReasonsOf(promql('absent(etcd_server_is_leader)'), history)).toEqual([undefined])
})

it('closes a rate that falls below its threshold at the first missed sample', async () => {
  const rule = promql('rate(etcd_server_proposals_failed_total[5m]) > 1.19')
  expect(await endReasonsOf(rule, historyOf('is no longer scraped'), 1 / 16)).toEqual(['data-missing'])
})

it('resolves a rate whose member is scraped less often after its recovery', async () => {
  const history = historyOf('recovers')
  for (const { samples } of history.series) {
    const kept = samples.filter(({ atMs }) => atMs <= atMinute(changeMinute) || atMs % 60_000 === 0)
    const spaced = kept.map((row, at) => ({
      ...row,
      spanMs: row.spanMs && row.atMs - (kept[at - 1]?.atMs ?? row.atMs - row.spanMs),
    }))
    samples.splice(0, samples.length, ...spaced)
  }
  expect(await endReasonsOf(promql('rate(etcd_server_proposals_failed_total[5m]) > 1.1'), history)).toEqual([undefined])
})

it.each([
  ['max(etcd_server_proposals_pending) > 5', 7, 0, undefined],
  ['max(etcd_server_proposals_pending) > 5', 9, 0, 'data-missing'],
  ['sum(rate(etcd_server_proposals_failed_total[2m])) > 5', 7, 0, undefined],
  ['sum(rate(etcd_server_proposals_failed_total[2m])) > 5', 7, 1, 'data-missing'],
])('ends %s, if another member died at minute %d with the value %d, as %s', async (expr, diedAt, value, reason) => {
  const ofLiving = (minutes: number) => (minutes >= 8 && minutes < 10 ? 50 : 0)
  const ofDead = (minutes: number) => (minutes < diedAt ? value : null)
  const history = new FakeHistory(20)
    .gauge('up', memberLabels('a'), () => 1)
    .gauge('up', memberLabels('c'), (minutes) => Number(minutes < diedAt))
    .gauge('etcd_server_proposals_pending', memberLabels('a'), ofLiving)
    .gauge('etcd_server_proposals_pending', memberLabels('c'), ofDead)
    .counter('etcd_server_proposals_failed_total', memberLabels('a'), (minutes) => (minutes === 8 ? 50 : 0))
    .counter('etcd_server_proposals_failed_total', memberLabels('c'), ofDead)
  expect(await endReasonsOf(promql(expr), history)).toEqual([reason])
})
