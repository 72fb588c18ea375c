import { outsideWords } from '@/lib/kubernetes/describe/outsideWrite'
import { widened } from '../changeInspection'
import type { ChangedState } from './state'

export const outsideWrites: ChangedState = {
  kind: 'changes',
  // A write that bypasses the API server has no field manager.
  reads: { resources: [], orUnnamedWriter: true },
  tally: (_reader, _cluster, windowMs) => ({
    means: ({ summary }) => summary?.startsWith(outsideWords) === true,
    groupOf: () => ({}),
    windowMs,
    zero: true,
  }),
}

const kinds: Readonly<Record<string, string>> = {
  roles: 'Role',
  clusterroles: 'ClusterRole',
  rolebindings: 'RoleBinding',
  clusterrolebindings: 'ClusterRoleBinding',
}

export const rbacWidened: ChangedState = {
  kind: 'changes',
  reads: { resources: Object.keys(kinds) },
  tally: (reader, cluster, windowMs) => ({
    // Ignores the built-in roles, which the API server reconciles at every start.
    means: ({ resource, op, significance, manager }) =>
      resource !== null &&
      Object.hasOwn(kinds, resource) &&
      op !== 'delete' &&
      significance === 'spec' &&
      manager !== 'kube-apiserver',
    inspect: widened(reader, cluster),
    groupOf: ({ resource, namespace, name }) => ({
      kind: kinds[resource ?? ''] ?? '',
      ...(namespace === null ? {} : { namespace }),
      name: name ?? '',
    }),
    windowMs,
    zero: false,
  }),
}
