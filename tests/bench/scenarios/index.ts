import type { Scenario } from '../scenario'

/** In the order of the table. Each is loaded on demand, because some read large fixtures. */
export const scenarios: Record<string, () => Promise<Scenario>> = {
  idle: async () => (await import('./idle')).idleDirect,
  kubeconfig: async () => (await import('./idle')).idleKubeconfig,
  kubernetes: async () => (await import('./kubernetesWrites')).kubernetesWrites,
  catchup: async () => (await import('./catchUp')).catchUp,
  fleet: async () => (await import('./fleet')).fleet,
  large: async () => (await import('./large')).large,
  history: async () => (await import('./history')).historyOnSqlite,
  wide: async () => (await import('./history')).wideHistory,
  postgresql: async () => (await import('./history')).historyOnPostgresql,
  overload: async () => (await import('./overload')).overload,
  start: async () => (await import('./start')).start,
}
