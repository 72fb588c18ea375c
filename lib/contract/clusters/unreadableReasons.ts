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
  'unlisted',
] as const
export type UnreadableReason = (typeof unreadableReasonIds)[number]

/** True for a resource that can be read, but whose list has not finished. */
export const isUnfinishedList = ({ reason }: { readonly reason: UnreadableReason }) =>
  reason === 'too-slow' || reason === 'unlisted'

const ownLimits: readonly UnreadableReason[] = [
  'forbidden',
  'other-etcd',
  'unsupported',
  'removed',
  'too-slow',
  'unlisted',
]

/** False for a limit of etcdscope or of its permissions, which says nothing about the cluster's health. */
export const isClusterProblem = ({ reason }: { readonly reason: UnreadableReason }) => !ownLimits.includes(reason)
