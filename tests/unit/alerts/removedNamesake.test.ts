import { describe, expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { member } from '@/lib/contract'
import { memberName, withDisplayNames } from '@/lib/core/cluster/memberName'
import { liveStatus } from '../../support/history/liveStatus'
import { atMinute, cluster, FakeHistory } from './fakeHistory'

const [removalMinute, lastMinute] = [10, 20]
const names = { a: 'default', b: 'default', c: 'c', d: 'd' }
const unknownFields = Object.entries(member.shape).filter(([, field]) => field.safeParse(null).success)

const memberOf = (id: string) => ({
  ...Object.fromEntries(unknownFields.map(([name]) => [name, null])),
  id,
  name: names[id],
  clientUrls: [`http://${id}:2379`],
  peerUrls: [`http://${id}:2380`],
  isLeader: id === 'c',
  isLearner: false,
  healthy: true,
  knownBugs: [],
})

/** The member a has a fault until it is removed. b has the same name, and no fault. Returns how the alerts end. */
async function endsOf(rule, metric: string, [broken, healthy]: number[], joinMinute: number) {
  const isListed = (id: string, minutes: number) =>
    id === 'a' ? minutes < removalMinute : id !== 'b' || minutes >= joinMinute
  const membersAt = (minutes: number) =>
    withDisplayNames(Object.keys(names).flatMap((id) => (isListed(id, minutes) ? memberOf(id) : [])))
  const history = new FakeHistory(lastMinute).gauge('etcdscope_members', {}, (minutes) => membersAt(minutes).length)
  for (const [id, listed] of Object.entries(names)) {
    const values = { etcdscope_member_voting: 1, up: 1, [metric]: id === 'a' ? broken : healthy }
    for (const [name, value] of Object.entries(values))
      history.gauge(name, { member: listed, member_id: id }, (minutes) => (isListed(id, minutes) ? value : null))
  }
  const states = []
  const reader = { ...history.reader(), memberStates: async () => states }
  const view = openClusterView(reader, cluster)
  const rules = new ClusterRules(cluster, view, [], undefined, undefined, endCheckOf(reader, cluster))
  rules.setRules(effectiveRules([rule], []))
  const ends = []
  for (let minutes = 0; minutes <= lastMinute; minutes += 0.25) {
    const [nowMs, members] = [atMinute(minutes), membersAt(minutes)]
    history.record.clusters[0] = {
      ...history.record.clusters[0],
      snapshot: liveStatus(nowMs, { members, healthy: true }),
    }
    for (const one of members)
      states.push({ memberId: one.id, name: memberName(one), state: 'follower', fromMs: nowMs, toMs: nowMs })
    const cycle = await rules.evaluateCycle({ nowMs, maxStepMs: 60_000, signal: new AbortController().signal }, 0)
    cycle.commit()
    expect(cycle.faults).toEqual([])
    for (const { endsMs, annotations } of cycle.alerts)
      if (endsMs !== null) ends.push(annotations.removed_members ?? annotations.end_reason ?? 'resolved')
  }
  return ends
}

const lagging = builtInNamed('etcdMemberLagging').rule

describe.each([
  ['etcdMemberLagging', lagging, 'etcdscope_raft_lag_entries', [9_000, 0]],
  ['etcdHashDivergence', builtInNamed('etcdHashDivergence').rule, 'etcdscope_hash_agrees', [0, 1]],
  ["a user's rule", { ...lagging, name: 'Behind' }, 'etcdscope_raft_lag_entries', [9_000, 0]],
])('the alert of a removed member: %s', (_, rule, metric, values) => {
  it.each([
    ['was always a member', 0],
    ['has joined during the alert', removalMinute - 2],
  ])('ends as removed if a healthy namesake %s', async (_, joinMinute) => {
    expect(await endsOf(rule, metric, values, joinMinute)).toEqual(['default@a:2379'])
  })

  it('resolves if a successor with its name works', async () => {
    expect(await endsOf(rule, metric, values, removalMinute)).toEqual(['resolved'])
  })
})
