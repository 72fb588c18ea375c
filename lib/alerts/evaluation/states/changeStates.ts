import { hasMark } from '@/lib/contract/history/kinds'
import { explainWidening, isWidening } from '../rbacChanges'
import type { ChangeCountState } from './state'

export const outsideWrites: ChangeCountState = {
  kind: 'changes',
  tally: (_reader, _cluster, windowMs) => ({
    params: {},
    // A write that bypasses the API server has no field manager.
    filter: { resources: [], orUnnamedWriter: true },
    mayMatch: ({ marks }) => marks.includes('outside-write'),
    // A change that was reconstructed after a gap can combine several writes, so its metadata proves nothing.
    accepts: (change) => change.origin === 'watch' && hasMark(change, 'outside-write'),
    waitsFrom: null,
    groupOf: () => ({}),
    windowMs,
    zeroIfEmpty: true,
  }),
}

const kinds: Readonly<Record<string, string>> = {
  roles: 'Role',
  clusterroles: 'ClusterRole',
  rolebindings: 'RoleBinding',
  clusterrolebindings: 'ClusterRoleBinding',
}

export const rbacWidened: ChangeCountState = {
  kind: 'changes',
  tally: (reader, cluster, windowMs) => ({
    // A label can widen access too, so every type of change is examined.
    params: {},
    filter: { resources: Object.keys(kinds), routine: undefined },
    mayMatch: ({ resource }) => Object.hasOwn(kinds, resource ?? ''),
    accepts: (change) => isWidening(reader, cluster, change),
    onlyGrants: true,
    explain: (change) => explainWidening(reader, cluster, change),
    waitsFrom: 'change',
    groupOf: ({ resource, namespace, name }) => ({
      kind: kinds[resource ?? ''] ?? '',
      ...(namespace === null ? {} : { namespace }),
      name: name ?? '',
    }),
    windowMs,
    zeroIfEmpty: false,
  }),
}
