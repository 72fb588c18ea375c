import { describe, expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { atMinute, cluster, FakeHistory } from './fakeHistory'

const [changeMinute, repairMinute] = [15, 30]
const a = { member: 'default', member_id: 'a' }
const b = { member: 'default', member_id: 'b' }
const c = { member: 'other', member_id: 'c' }

/** a and c are always members. Each series has samples only while its member is listed. */
function historyOf(hasB: (minutes: number) => boolean) {
  const history = new FakeHistory(45).gauge('etcdscope_members', {}, (minutes) => (hasB(minutes) ? 3 : 2))
  for (const metric of ['etcdscope_member_voting', 'up']) {
    history.gauge(metric, a, () => 1).gauge(metric, c, () => 1)
    history.gauge(metric, b, (minutes) => (hasB(minutes) ? 1 : null))
  }
  return history
}

/** Returns the last row of each alert. The engine restarts just before the membership changes. */
async function alertsOf(rule, history: FakeHistory) {
  const rows = new Map()
  const start = () => {
    const open = [...rows.values()].filter(({ endsMs }) => endsMs === null)
    const view = openClusterView(history.reader(), cluster)
    const rules = new ClusterRules(cluster, view, structuredClone(open), undefined, undefined, async (...all) => all[3])
    rules.setRules(effectiveRules([rule], []))
    return rules
  }
  let rules = start()
  for (let minutes = 0; minutes <= history.minutes; minutes += 0.25) {
    if (minutes === changeMinute) rules = start()
    const options = { nowMs: atMinute(minutes), maxStepMs: 60_000, signal: new AbortController().signal }
    const cycle = await rules.evaluateCycle(options, 0)
    cycle.commit()
    for (const alert of cycle.alerts) rows.set(alert.id, alert)
  }
  return [...rows.values()]
}

const course = ({ id, labels, phase, startsMs, endsMs, annotations }) => {
  return { id, labels, phase, startsMs, endsMs, annotationNames: Object.keys(annotations) }
}

describe.each([
  ['joins', (minutes: number) => minutes >= changeMinute],
  ['leaves', (minutes: number) => minutes < changeMinute],
])('if a namesake %s', (_, hasB) => {
  const unchanged = () => hasB(0)

  describe.each([
    ['etcdMemberLagging', 'etcdscope_raft_lag_entries', [9_000, 0], {}],
    ['etcdHashDivergence', 'etcdscope_hash_agrees', [0, 1], {}],
    ['etcdAlarm', 'etcdscope_alarm', [1, 0], { type: 'NOSPACE' }],
  ])('%s', (name, metric, [broken, healthy], labels) => {
    const { rule } = builtInNamed(name)
    const withFault = (isListed) =>
      historyOf(isListed).gauge(metric, { ...a, ...labels }, (minutes) => (minutes < repairMinute ? broken : healthy))

    it('continues as if nothing had changed', async () => {
      const expected = await alertsOf(rule, withFault(unchanged))
      expect(expected).toMatchObject([{ phase: 'resolved' }])
      expect((await alertsOf(rule, withFault(hasB))).map(course)).toEqual(expected.map(course))
    })

    it('has another alert for the fault of the namesake', async () => {
      const history = withFault(hasB).gauge(metric, { ...b, ...labels }, (minutes) => (hasB(minutes) ? broken : null))
      const alerts = await alertsOf(rule, history)
      expect(alerts.map(({ state }) => state.details.member_id).sort()).toEqual(['a', 'b'])
    })
  })

  it('etcdMemberCommunicationSlow continues, and the other link has its own alert', async () => {
    const history = historyOf(hasB)
    const slowLink = (labels, hasSamples) =>
      history.histogram('etcd_network_peer_round_trip_time_seconds', labels, [0.001, 2], (minutes) =>
        hasSamples(minutes) ? Number(minutes < repairMinute) : null,
      )
    slowLink({ ...c, to: 'default' }, (minutes) => !hasB(minutes))
    slowLink({ ...c, to: 'a' }, hasB)
    slowLink({ ...c, to: 'b' }, hasB)
    const alerts = await alertsOf(builtInNamed('etcdMemberCommunicationSlow').rule, history)
    expect(alerts.map(({ labels }) => labels.to)).toEqual([hasB(0) ? 'a' : 'default', 'b'])
    expect(alerts[0].endsMs).toBeGreaterThan(atMinute(repairMinute))
    if (hasB(0)) expect(alerts[0].summary).toContain('from other to default')
  })

  it.each(['to', 'from', 'owner'])('the alert of a link keeps its label `%s`, and resolves', async (label) => {
    const measure = { kind: 'expression', expression: { op: 'latest', metric: 'link', where: [] } }
    const rule = { ...builtInNamed('etcdMemberCommunicationSlow').rule, measure }
    const withFault = (isListed) => {
      const history = historyOf(isListed)
      for (const peer of ['a', 'default']) {
        history.gauge('link', { ...c, [label]: peer }, (minutes) =>
          isListed(minutes) === (peer === 'a') ? Number(minutes < repairMinute) : null,
        )
      }
      return history
    }
    const expected = await alertsOf(rule, withFault(unchanged))
    expect(expected).toMatchObject([{ phase: 'resolved' }])
    expect((await alertsOf(rule, withFault(hasB))).map(course)).toEqual(expected.map(course))
  })
})
