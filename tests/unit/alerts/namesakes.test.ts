import { expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { withDisplayNames } from '@/lib/core/cluster/memberName'
import { snapshotOf } from '@/lib/members/statusDocument'
import { clusterRow } from '../../support/fakes/fakeReader'
import { member } from '../ui/membersFixtures'
import { atMinute, cluster, FakeHistory } from './fakeHistory'

/** The members a and b are both broken. a recovers after 8 minutes, and b after 14. */
async function alertsOf(rule: string, metric: string, [broken, healthy]: number[], names: string[], labels = {}) {
  const history = new FakeHistory(20).gauge('etcdscope_members', {}, () => 2)
  const members = withDisplayNames(
    ['a', 'b'].map((id, at) => member(id, { id, name: names[at], clientUrls: [`http://host-${id}:2379`] })),
  )
  for (const [at, { id, name }] of members.entries()) {
    const own = { member: name, member_id: id }
    history.gauge('etcdscope_member_voting', own, () => 1).gauge('up', own, () => 1)
    history.gauge(metric, { ...own, ...labels }, (minutes) => (minutes < [8, 14][at] ? broken : healthy))
  }
  let nowMs = 0
  const document = { ...snapshotOf(clusterRow({ archivedMs: 0 }), 0).document, state: 'live', healthy: true, members }
  const row = async () => clusterRow({ snapshot: { atMs: nowMs, document } })
  const rules = new ClusterRules(cluster, openClusterView({ ...history.reader(), cluster: row }, cluster), [])
  rules.setRules(effectiveRules([builtInNamed(rule).rule], []))
  const ended = []
  for (let minutes = 0; minutes <= history.minutes; minutes += 0.25) {
    nowMs = atMinute(minutes)
    const cycle = await rules.evaluateCycle({ nowMs, maxStepMs: 60_000, signal: new AbortController().signal }, 0)
    cycle.commit()
    ended.push(...cycle.alerts.filter(({ phase }) => phase === 'resolved'))
  }
  return ended
}

const rules = [
  ['etcdNoLeader', 'etcd_server_has_leader', [0, 1], {}],
  ['etcdMemberLagging', 'etcdscope_raft_lag_entries', [9_000, 0], {}],
  ['etcdHashDivergence', 'etcdscope_hash_agrees', [0, 1], {}],
  ['etcdAlarm', 'etcdscope_alarm', [1, 0], { type: 'NOSPACE' }],
] as const

it.each(rules)('%s has one alert for each of two members with one name', async (rule, metric, values, labels) => {
  const unique = await alertsOf(rule, metric, values, ['default@host-a:2379', 'default@host-b:2379'], labels)
  const repeated = await alertsOf(rule, metric, values, ['default', 'default'], labels)
  const timesAndTexts = ({ startsMs, endsMs, summary }) => ({ startsMs, endsMs, summary })
  expect(repeated.map(timesAndTexts)).toEqual(unique.map(timesAndTexts))
  expect(repeated.map((alert) => alert.labels)).toMatchObject([
    { member: 'default', member_id: 'a' },
    { member: 'default', member_id: 'b' },
  ])
})

it('adds no label to the alert of a member whose name is unique', async () => {
  const alerts = await alertsOf('etcdMemberLagging', 'etcdscope_raft_lag_entries', [9_000, 0], ['a', 'b'])
  expect(alerts.map(({ labels }) => labels)).toEqual([{ member: 'a' }, { member: 'b' }])
})
