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
] as const
export type UnreadableReason = (typeof unreadableReasonIds)[number]

const ownLimits: readonly UnreadableReason[] = ['forbidden', 'other-etcd', 'unsupported', 'removed']

/** False for a limit of etcdscope or of its permissions, which is listed but never causes a warning. */
export const isClusterProblem = ({ reason }: { readonly reason: UnreadableReason }) => !ownLimits.includes(reason)
