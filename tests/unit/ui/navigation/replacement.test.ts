import { expect, it } from 'vitest'
import { replacementOf } from '@/app/_screens/replacementOf'

const live = { name: 'a', source: 'etcd', state: 'live', coverage: [{}], storedRevision: '9', quorum: { voters: 3 } }
const unconnected = { ...live, state: 'reconnecting', coverage: [], storedRevision: null, quorum: { voters: 0 } }
const denied = { ...unconnected, quorum: { voters: 3 } }
const managed = { ...live, source: 'apiserver', quorum: { voters: 0 } }

it.each([
  ['a cluster that never connected', unconnected, 'revisions', 'not-connected'],
  ['a cluster that never connected', unconnected, 'settings/connect', undefined],
  ['a cluster that never connected', unconnected, 'alerts/rules', undefined],
  ['a cluster that lost its connection', { ...live, state: 'reconnecting' }, 'history', undefined],
  ['a cluster that denies reading keys', denied, 'history', 'not-connected'],
  ['a cluster that denies reading keys', denied, 'members', undefined],
  ['a managed cluster', managed, 'members', 'nodes'],
  ['a managed cluster', managed, 'metrics', 'storage'],
  ['a cluster with members behind its API server', { ...live, source: 'apiserver' }, 'members', undefined],
  ['a managed cluster with Prometheus', { ...managed, prometheus: {} }, 'metrics', undefined],
])('chooses the screen of %s (case %#)', (_, cluster, path, expected) => {
  expect(replacementOf({ path, cluster: 'a' }, [cluster])?.path).toBe(expected)
})

it('shows "not connected" instead of the all-clusters history only if no cluster has connected', () => {
  const found = { path: 'all/history', cluster: null }
  expect(replacementOf(found, [unconnected])).toEqual({ path: 'not-connected', cluster: 'a' })
  expect(replacementOf(found, [unconnected, { ...live, name: 'b' }])).toBeNull()
})
