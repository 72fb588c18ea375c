/** Why a Kubernetes resource is not recorded. The most specific reasons come first. */
export const unreadableReasonIds = [
  'decryption',
  'decoding',
  'conversion',
  'flow-control',
  'server-error',
  'no-response',
  'forbidden',
  'other-etcd',
  'unsupported',
  'removed',
  'too-slow',
  'expired',
  'unlisted',
] as const
export type UnreadableReason = (typeof unreadableReasonIds)[number]

/** True for a resource that can be read, but whose list has not finished or has expired. */
export const isUnfinishedList = ({ reason }: { readonly reason: UnreadableReason }) =>
  reason === 'too-slow' || reason === 'expired' || reason === 'unlisted'

const ownLimits: readonly UnreadableReason[] = [
  'forbidden',
  'other-etcd',
  'unsupported',
  'removed',
  'too-slow',
  'expired',
  'unlisted',
]

/** False for a limit of etcdscope or of its permissions, which says nothing about the cluster's health. */
export const isClusterProblem = ({ reason }: { readonly reason: UnreadableReason }) => !ownLimits.includes(reason)
