import { managers, type World } from '../controllers/world'

/** The shop's RBAC objects, and the changes to them. */

const apiGroup = 'rbac.authorization.k8s.io'
const clusterAdmin = { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' }

export function createRoles({ objects }: World): void {
  const everything = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }]
  objects.create('ClusterRole', { metadata: { name: 'cluster-admin' }, rules: everything }, managers.apply)
  const metadata = { name: 'deployer', namespace: 'shop' }
  const rules = [{ apiGroups: ['apps'], resources: ['deployments'], verbs: ['get', 'list', 'patch'] }]
  objects.create('Role', { metadata, rules }, managers.apply)
  const subjects = [{ kind: 'ServiceAccount', name: 'builder', namespace: 'ci' }]
  const roleRef = { apiGroup, kind: 'Role', name: 'deployer' }
  objects.create('RoleBinding', { metadata, subjects, roleRef }, managers.apply)
}

export function widenDeployRole({ objects }: World): void {
  const role = objects.get('Role', 'shop', 'deployer')
  if (role === null) return
  objects.update<'Role'>(role, managers.apply, (draft) => {
    draft.rules.push({ apiGroups: [''], resources: ['secrets'], verbs: ['get', 'list'] })
  })
}

export function grantClusterAdmin({ objects }: World): void {
  const subjects = [{ apiGroup, kind: 'User', name: 'ben@shop.example' }]
  const binding = { metadata: { name: 'ben-on-call' }, subjects, roleRef: clusterAdmin }
  objects.create('ClusterRoleBinding', binding, { manager: 'kubectl-create' })
}

export function revokeClusterAdmin({ objects }: World): void {
  const binding = objects.get('ClusterRoleBinding', undefined, 'ben-on-call')
  if (binding !== null) objects.remove(binding, { manager: 'kubectl' })
}
