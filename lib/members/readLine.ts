import type { LogKind } from '../contract/clusters/logKinds'
import type { LogEntry } from '../store'
import type { Line } from './observations'

export const exits: readonly LogKind[] = ['signal', 'stopped', 'panic', 'fatal', 'process-exited', 'member-removed']
export const campaigns: readonly LogKind[] = ['leader-lost', 'election-started']
export const peerFailures: readonly LogKind[] = ['peer-inactive', 'peer-unhealthy']
export const membershipKinds: readonly LogKind[] = ['configuration', 'member-added', 'peer-removed']

/** The kinds of log line that say something about members and leaders. */
export const stateKinds: readonly LogKind[] = [
  ...[exits, campaigns, peerFailures, membershipKinds].flat(),
  ...(['starting', 'ready', 'leader-elected', 'leader-transfer', 'peer-active', 'cluster-mismatch'] as const),
  'late-heartbeat',
]

export function readLine({ atMs, kind, fields }: Pick<LogEntry, 'atMs' | 'kind' | 'fields'>): Line {
  const { peer, term, tookMs, voters, learners, error = '' } = fields
  // A member without file descriptors cannot reach its peers, which says nothing about them.
  if (peerFailures.includes(kind) && error.includes('too many open files')) return { atMs, kind: 'other' }
  if (kind === 'late-heartbeat') return { atMs, kind, tookMs }
  return { atMs, kind, peer, term, ...(kind === 'configuration' && { voters, learners }) }
}

/** Whether a peer rejected the cluster ID of the member that logged this. Any stranger can cause the other mismatches. */
export const isOwnMismatch = ({ kind, message }: Pick<LogEntry, 'kind' | 'message'>) =>
  kind === 'cluster-mismatch' && message.startsWith('request sent was ignored')
