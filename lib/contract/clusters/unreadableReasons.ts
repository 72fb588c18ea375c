const clusterProblems = ['decryption', 'decoding', 'conversion', 'flow-control', 'server-error', 'no-response'] as const
/** The resource is left out until its permissions or its API change. That makes no recorded data outdated. */
const exclusions = ['forbidden', 'other-etcd', 'unsupported', 'undiscovered'] as const
const unfinishedLists = ['too-slow', 'expired', 'unlisted'] as const

/** Why a Kubernetes resource is not recorded. The most specific reasons come first. */
export const unreadableReasonIds = [...clusterProblems, ...exclusions, 'removed', ...unfinishedLists] as const
export type UnreadableReason = (typeof unreadableReasonIds)[number]

const hasReasonIn =
  (reasons: readonly UnreadableReason[]) =>
  ({ reason }: { readonly reason: UnreadableReason }) =>
    reasons.includes(reason)

/** False for a limit of etcdscope or of its permissions, which says nothing about the cluster's health. */
export const isClusterProblem = hasReasonIn(clusterProblems)

export const isLeftOut = hasReasonIn(exclusions)

/** True for a resource that can be read, but whose list has not finished or has expired. */
export const isUnfinishedList = hasReasonIn(unfinishedLists)

/** Stands for the resources of a group that cannot be discovered, and whose names are therefore unknown. */
export const anyResourceOf = (group: string) => `*.${group}`

/** Whether `name` is the resource, or stands for its whole group. Neither has a namespace. */
export const coversResource = (name: string, resource: string) =>
  name === resource || name === resource.replace(/^[^.]+\./, anyResourceOf(''))
