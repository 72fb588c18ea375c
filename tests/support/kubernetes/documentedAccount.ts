import { readFileSync, writeFileSync } from 'node:fs'
import { parse } from 'yaml'
import type { ControlPlane } from './controlPlane'

/** Creates a service account with the ClusterRole from the manual, and returns its kubeconfig. */
export async function documentedAccount(plane: ControlPlane, keepsRule = (_rule: object) => true): Promise<string> {
  const manual = readFileSync(new URL('../../../docs/reference/security.md', import.meta.url), 'utf8')
  const { rules } = parse(/^ {4}kind: ClusterRole\n(?: {4}.*\n)+/m.exec(manual)?.[0] ?? '')
  const [apiGroup, name] = ['rbac.authorization.k8s.io', 'etcdscope']
  const account = { kind: 'ServiceAccount', name, namespace: 'default' }
  const rbac = { apiVersion: `${apiGroup}/v1`, metadata: { name } }
  const items = [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: 'default' } },
    { ...rbac, kind: 'ClusterRole', rules: rules.filter(keepsRule) },
    { ...rbac, kind: 'ClusterRoleBinding', roleRef: { apiGroup, kind: 'ClusterRole', name }, subjects: [account] },
  ]
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const config = JSON.parse(readFileSync(plane.kubeconfig, 'utf8'))
  config.users[0].user.token = (await plane.kubectl(['create', 'token', name])).trim()
  writeFileSync(`${plane.kubeconfig}-${name}`, JSON.stringify(config))
  return `${plane.kubeconfig}-${name}`
}
