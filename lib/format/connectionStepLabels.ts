import type { ConnectionStep } from '../contract/api/constants'

/** Labels of the connection check steps, in the UI and the CLI. */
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
