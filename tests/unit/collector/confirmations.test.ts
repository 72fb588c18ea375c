import { expect, it } from 'vitest'
import { withinNamespaces } from '@/lib/access/limitedStatus'
import { WatchProgress } from '@/lib/apiserver/watchProgress'
import { Confirmations } from '@/lib/collector/confirmations'
import { isLostPermission, knownUntilMs } from '@/lib/contract'
import { timeOf } from '@/lib/core/time/instant'
import { freshnessOf } from '@/lib/history/common/freshness'
import { FakeClock } from '../../support/fakes/fakeClock'
import { liveStatus } from '../../support/history/liveStatus'

/** From the collector's evidence, through the status document, to the server's answer. */

const nightMs = 8 * 3_600_000

function collector() {
  const clock = new FakeClock()
  const create = (stored = {}) => new Confirmations(clock.nowMs, () => 30_000, stored)
  const self = {
    clock,
    startMs: clock.nowMs(),
    confirmations: create(),
    restart(stored = self.confirmations.toStored()) {
      self.confirmations = create(stored)
    },
    row: (fields = {}) => ({
      epochs: [],
      gaps: [],
      snapshot: liveStatus(clock.nowMs(), { ...self.confirmations.toStored(fields.unreadable), ...fields }),
    }),
    answer: (fields = {}, logs = []) => freshnessOf(self.row(fields), clock.nowMs(), logs),
    report(caughtUp: Record<string, boolean>, stalled = new Map(), readMs = clock.nowMs()) {
      const watches = Object.entries(caughtUp).map(([name, hasCaughtUp]) => ({ name, path: name, hasCaughtUp }))
      self.confirmations.noteWatches({ atMs: clock.nowMs(), watches }, stalled, readMs)
    },
    forbidden: (...names: string[]) => ({
      unreadable: names.map((resource) => ({ resource, reason: 'forbidden', since: timeOf(clock.nowMs()) })),
    }),
  }
  return self
}

it('confirms each resource by itself after sleep, and none without a read of etcd', () => {
  const { clock, startMs, answer, report } = collector()
  report({ leases: true, pods: true })
  clock.skipTime(nightMs)
  report({ leases: true, pods: true }, new Map(), startMs)
  expect(knownUntilMs(answer(), 'keys')).toBe(startMs)
  report({ leases: true, pods: false })
  expect(answer()).toEqual({ resources: [{ resource: 'pods', asOf: timeOf(startMs), reason: 'behind' }] })
  report({ leases: true, pods: true })
  report({ leases: true, pods: false })
  expect(answer()).toEqual({})
})

it('dates a watch on an API server without etcd to the last check that passed', () => {
  const { clock, startMs, answer, report } = collector()
  clock.skipTime(40_000)
  report({ leases: true, pods: true })
  report({ leases: true, pods: true }, new Map([['pods', startMs]]))
  expect([knownUntilMs(answer(), 'workloads'), knownUntilMs(answer(), 'keys')]).toEqual([startMs, null])
})

it('marks a resource that became forbidden until it is read again, but not one that always was', () => {
  const { clock, startMs, answer, report, forbidden, restart } = collector()
  report({ leases: true, pods: true })
  const expected = [{ resource: 'pods', asOf: timeOf(startMs), reason: 'unreadable', cause: 'forbidden' }]
  expect(answer(forbidden('pods', 'secrets')).resources).toEqual(expected)
  clock.skipTime(nightMs)
  restart()
  expect(answer().resources).toEqual(expected)
  report({ leases: true, pods: false })
  expect(answer(forbidden('pods', 'secrets'))).toEqual({ resources: expected })
  report({ leases: true, pods: true })
  expect(answer(forbidden('secrets'))).toEqual({})
})

it('forgets a forbidden resource that this epoch has never listed', () => {
  const { answer, report, forbidden } = collector()
  report({ leases: true, secrets: true })
  answer({ unreadable: [{ resource: 'widgets.example.com', reason: 'no-response', since: timeOf(0) }] })
  answer(forbidden('secrets', 'widgets.example.com'))
  report({ leases: true })
  expect(answer(forbidden('secrets', 'widgets.example.com'))).toEqual({})
})

it.each(['removed', 'other-etcd'])('tells only the readers of a resource that it is %s', (reason) => {
  const { startMs, answer, report } = collector()
  report({ leases: true, events: true })
  const found = answer({ unreadable: [{ resource: 'events', reason, since: timeOf(startMs) }] })
  expect([knownUntilMs(found, 'objects'), knownUntilMs(found, { resources: ['events'] })]).toEqual([null, startMs])
})

it('continues the status document of release 1.3', () => {
  const { clock, startMs, answer, report, forbidden, restart } = collector()
  const stored = forbidden('pods')
  clock.skipTime(nightMs)
  restart({ ...stored, lastSeen: [{ epoch: 1, at: timeOf(clock.nowMs()), revision: '9' }] })
  report({ leases: true, pods: false })
  expect(knownUntilMs(answer(forbidden('pods')), 'workloads')).toBe(startMs)
})

it('names no other namespace to a limited viewer', () => {
  const { clock, report, row } = collector()
  report({ leases: true, 'shop/pods': false, 'bank/pods': false })
  clock.skipTime(nightMs)
  expect(freshnessOf(withinNamespaces(row(), ['shop']), clock.nowMs()).resources).toMatchObject([
    { resource: 'shop/pods' },
  ])
})

it('answers separately for members, metrics and logs', () => {
  const { clock, startMs, confirmations, answer } = collector()
  for (const part of ['keys', 'members', 'metrics']) confirmations.confirm(part, startMs)
  clock.skipTime(nightMs)
  const unobserved = { asOf: timeOf(startMs), reason: 'not-observed' }
  const silent = { type: 'pod', error: null, lastLineMs: startMs, updatedMs: clock.nowMs() }
  const withLogs = (...sources: object[]) => answer({ readsLog: true }, sources)
  expect(withLogs(silent)).toMatchObject({ members: unobserved, metrics: unobserved, logs: unobserved })
  confirmations.confirm('keys', clock.nowMs())
  confirmations.confirm('members', clock.nowMs())
  const replaced = { ...silent, updatedMs: startMs }
  expect(withLogs(silent, replaced)).toEqual({ metrics: unobserved })
  expect(withLogs(replaced).logs).toEqual(unobserved)
  expect(withLogs(silent, { ...silent, error: 'Permission denied' }).logs).toEqual(unobserved)
})

it.each([
  ['deployments.apps', { resources: ['deployments'] }, true],
  ['shop/pods', { resources: ['pods'], namespace: 'shop' }, true],
  ['shop/pods', { resources: ['pods'], namespace: 'bank' }, false],
  ['nodes.longhorn.io', 'workloads', false],
  ['pods.metrics.k8s.io', 'workloads', false],
  ['rollouts.argoproj.io', 'health', true],
  ['roles.rbac.authorization.k8s.io', 'health', false],
])('matches %s with %j: %s', (resource, input, matches) => {
  const freshness = { resources: [{ resource, asOf: timeOf(5), reason: 'unreadable' }] }
  expect(knownUntilMs(freshness, input)).toBe(matches ? 5 : null)
})

it('counts a watch as caught up once its backlog has ended and is delivered', () => {
  const progress = new WatchProgress(1_000)
  progress.setOpen('pods', true, 0)
  expect(progress.hasCaughtUp('pods', 9n, 500)).toBe(false)
  progress.noteEvent('pods', 9n, true, 900)
  expect([progress.hasCaughtUp('pods', 9n, 1_500), progress.hasCaughtUp('pods', 8n, 2_000)]).toEqual([false, false])
  progress.noteEvent('pods', 10n, false, 2_000)
  expect(progress.hasCaughtUp('pods', 9n, 2_000)).toBe(true)
  progress.setOpen('pods', false, 2_000)
  expect(progress.hasCaughtUp('pods', 10n, 9_000)).toBe(false)
})

it('accepts lost permissions across a restart, but not a later loss', () => {
  const one = collector()
  const lost = (...names: string[]) =>
    one
      .answer(one.forbidden(...names))
      .resources.filter(isLostPermission)
      .map(({ resource }) => resource)
  one.report({ nodes: true, secrets: true, pods: true })
  expect(lost('nodes')).toEqual(['nodes'])
  one.confirmations.acceptRole(one.startMs)
  one.restart()
  expect(lost('nodes')).toEqual([])
  expect(knownUntilMs(one.answer(), 'objects', 'workloads', 'health')).toBeNull()
  expect(knownUntilMs(one.answer(), { resources: ['nodes'] })).toBe(one.startMs)

  one.clock.skipTime(10_000)
  one.report({ nodes: true, secrets: true, pods: true })
  lost('nodes', 'secrets')
  one.confirmations.acceptRole(one.startMs)
  expect(lost('nodes', 'secrets')).toEqual(['nodes', 'secrets'])
})
