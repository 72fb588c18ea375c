import { expect, it } from 'vitest'
import { prepareKeyFigures } from '@/app/_screens/overview/prepareKeyFigures'
import type { Alert } from '@/lib/contract'
import { clusterOf, NOW_MS, threeMembers, unreachableMember } from '../membersFixtures'

function alertsFigure(firing: Alert['severity'][], pending: Alert['severity'][]) {
  const [alerts, waiting] = [firing, pending].map((all) => all.map((severity) => ({ severity, rule: 'NodeNotReady' })))
  const facts = { leaderChanges: [], workloads: null, alerts }
  const cluster = clusterOf(threeMembers(), { contents: { kubernetes: true } } as never)
  return prepareKeyFigures(cluster, facts, NOW_MS, [], waiting).find(({ title }) => title === 'Alerts')
}

it('does not show the alerts as fine while one is pending', () => {
  expect(alertsFigure([], [])).toMatchObject({ tone: 'ok', value: 'None firing' })
  expect(alertsFigure([], ['critical', 'warning'])).toMatchObject({ tone: 'warn', value: '2 pending' })
  expect(alertsFigure(['warning'], ['critical'])).toMatchObject({
    value: '1 firing, 1 pending',
    detail: 'Node not ready',
  })
})

it('does not show applications, the database or the alerts as fine while they are not confirmed', () => {
  const facts = { leaderChanges: [], workloads: null, alerts: [] }
  const applications = [{ name: 'a', checks: [{ state: 'met' }] }]
  const tonesOf = (members, state: string, asOfMs: number | null) => {
    const cluster = clusterOf(members, { state, contents: { kubernetes: false } } as never)
    return prepareKeyFigures(cluster, facts, NOW_MS, applications, [], undefined, asOfMs)
      .slice(2)
      .map(({ tone }) => tone)
  }
  expect(tonesOf(threeMembers(), 'live', null)).toEqual(['ok', 'ok', 'ok'])
  expect(tonesOf([unreachableMember('a')], 'stopped', NOW_MS - 60_000)).toEqual(['unknown', 'unknown', 'unknown'])
})

it('shows the member count beside an alarm', () => {
  const members = [...threeMembers().slice(0, 2), unreachableMember('c')]
  const cluster = clusterOf(members, { alarms: [{ memberId: 'a', type: 'NOSPACE' }], contents: {} } as never)
  expect(prepareKeyFigures(cluster, { leaderChanges: [], workloads: null, alerts: [] }, NOW_MS)[0]).toMatchObject({
    value: 'NOSPACE alarm · 2 of 3 members healthy',
  })
})

it('leaves out what a cluster does not have', () => {
  const facts = { leaderChanges: [], workloads: { healthCounts: { total: 0 } }, alerts: [] }
  for (const kubernetes of [true, false]) {
    const figures = prepareKeyFigures(
      clusterOf(threeMembers(), { contents: { kubernetes } } as never),
      facts,
      NOW_MS,
      [],
    )
    expect(figures.map(({ title }) => title)).toEqual(['etcd health', 'Leader', 'Database size', 'Alerts'])
  }
})

it('says since when a member leads, and warns only of a recent unplanned election', () => {
  const figureAfter = (minutes: number) => {
    const at = new Date(NOW_MS - minutes * 60_000).toISOString()
    const facts = { leaderChanges: [{ at, classification: 'unplanned' }], leaderSince: at, workloads: null, alerts: [] }
    return prepareKeyFigures(clusterOf(threeMembers(), { contents: {} } as never), facts, NOW_MS)[1]
  }
  expect(figureAfter(5)).toMatchObject({ tone: 'warn', value: expect.stringMatching(/^etcd-b since \d/) })
  expect(figureAfter(20)).toMatchObject({ tone: 'ok', detail: 'for 20 min' })
})
