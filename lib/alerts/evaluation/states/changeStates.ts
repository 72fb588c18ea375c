import { outsideWritePrefix } from '@/lib/kubernetes/describe/outsideWrite'
import { authorJudge } from '../changeAuthors'
import { widenedAccess } from '../changeInspection'
import type { ChangeCountState } from './state'

export const outsideWrites: ChangeCountState = {
  kind: 'changes',
  // A write that bypasses the API server has no field manager.
  reads: { resources: [], orUnnamedWriter: true },
  tally: (_reader, _cluster, windowMs) => ({
    matches: ({ summary }) => summary?.startsWith(outsideWritePrefix) === true,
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
  reads: { resources: Object.keys(kinds) },
  tally: (reader, cluster, windowMs) => ({
    // Ignores the built-in roles, which the API server reconciles at every start.
    matches: ({ resource, op, significance, manager }) =>
      resource !== null &&
      Object.hasOwn(kinds, resource) &&
      op !== 'delete' &&
      significance === 'spec' &&
      manager !== 'kube-apiserver',
    inspect: widenedAccess(reader, cluster),
    judge: authorJudge(reader, cluster),
    groupOf: ({ resource, namespace, name }) => ({
      kind: kinds[resource ?? ''] ?? '',
      ...(namespace === null ? {} : { namespace }),
      name: name ?? '',
    }),
    windowMs,
    zeroIfEmpty: false,
  }),
}
