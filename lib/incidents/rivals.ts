import type { CauseKind } from '../contract'

/** The other causes that produce the same evidence, and the check that tells them apart. */
export type Rivals = readonly [alternatives: string, check: string]

const peerLink: Rivals = [
  'a rejected peer certificate or a wrong peer URL',
  "The connection errors in the members' logs tell them apart.",
]
const busiestPrefix = 'The busiest prefixes in History show what was written.'
const exitStatus = 'Its log and its exit status in systemd or the Pod tell them apart.'

/** A kind without an entry is observed directly, as an alarm or a logged error is. */
export const rivalsByKind: Partial<Record<CauseKind, Rivals>> = {
  'slow-disk': [
    'a paused process or larger writes',
    'The write latency in `iostat -x 1` is high only if the disk is slow.',
  ],
  'cpu-starvation': [
    'a congested network to its host',
    "Compare the host's CPU throttling and pressure with its `ping` times.",
  ],
  'peer-latency': [
    'a peer that is busy or short of CPU',
    '`ping` between the hosts shows delay or loss only if it is the network.',
  ],
  'link-cut': peerLink,
  'member-isolated': peerLink,
  'peer-tls': [
    'a bad certificate on the host at the other end',
    'The remote address of the rejected connections identifies that host.',
  ],
  'quorum-lost': [
    'slow disks, or a fault between etcdscope and the cluster',
    "Run `etcdctl endpoint health` on a member's host.",
  ],
  'member-down': ['a deliberate stop, a paused process or a network outage', 'Its log tells them apart.'],
  'member-crash': ['a firewall or proxy that reset its connections', exitStatus],
  'member-stopped': ['a restart that fails or hangs', 'Its log shows whether it tried to start.'],
  'failed-start': ['a locked database file or a long recovery', 'The last lines of its log show what it waits for.'],
  'restart-loop': ['a failing liveness probe or an error in etcd', exitStatus],
  'expensive-reads': ['watches that receive many events', "etcd's log lists large reads with their prefix and client."],
  'write-flood': ['many lease operations or failed transactions', busiestPrefix],
  'large-values': ['large transactions or rejected writes', busiestPrefix],
  'watcher-leak': ['new clients that need these watches', 'The number of watchers keeps rising only if they leak.'],
  'slow-watchers': [
    'watches that start at an old revision',
    'A stuck client has a full send queue in `ss -tn` on the member.',
  ],
  compaction: ['other load at the same time', 'Check whether the problem returns with the next compaction.'],
  defragmentation: ['other load at the same time', 'Check whether the problem returns with the next defragmentation.'],
  'quota-exceeded': ['a large file that has not raised the alarm', 'Run `etcdctl alarm list`.'],
  'snapshot-transfer': [
    'a slow disk, a slow network or an earlier outage',
    'Check whether the problem ends with the transfer.',
  ],
  'auth-load': [
    'other requests that use the CPU',
    'A CPU profile from `--enable-pprof` shows bcrypt if logins are the cause.',
  ],
  'clock-drift': ['delayed responses between the members', 'Compare `date` on the hosts.'],
  'fd-exhaustion': [
    'a member that is near its limit but has another problem',
    'Its log has "too many open files" if it reached the limit.',
  ],
  'memory-growth': ['large reads, a backlog of watch events or a long Raft log', 'A heap profile tells them apart.'],
  'leader-placement': [
    'a network that became slow at the same time',
    'Move the leadership back, and check whether clients recover.',
  ],
  'membership-change': [
    'a member that failed before it was removed',
    'The last lines of its log show which came first.',
  ],
  'rejected-requests': ['other errors that share this code', "The client's log has the full error."],
  'traffic-drop': [
    'clients that were stopped or have finished their work',
    "etcd's log shows rejected certificates, and the clients' logs show other errors.",
  ],
}
