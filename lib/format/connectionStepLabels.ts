import type { ConnectionStep } from '../contract/api/constants'

export const connectionStepLabels: Readonly<Record<ConnectionStep, string>> = {
  credentials: 'Credentials',
  name: 'DNS',
  tcp: 'Connection',
  tls: 'TLS',
  'sign-in': 'Login',
  permission: 'Permission',
  cluster: 'Cluster',
  metrics: 'Metrics',
  version: 'Version',
  query: 'Query',
  members: 'Members',
  hosts: 'Hosts',
}
