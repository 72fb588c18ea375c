export const leaderClassifications = ['planned', 'unplanned', 'unknown'] as const
export type LeaderClassification = (typeof leaderClassifications)[number]

/** Maps each way of losing leadership to its classification. The database stores these names, so do not rename them. */
const transitions = {
  /** The old leader handed over and kept running. */
  transfer: 'planned',
  /** The old leader handed over while shutting down. */
  shutdown: 'planned',
  /** The old leader announced its shutdown, but no member took over from it. */
  stopped: 'unplanned',
  /** The old leader's connection closed without an announcement or a handover. */
  crash: 'unplanned',
  /** The old leader stopped responding, and its connection was not seen to close. */
  unresponsive: 'unplanned',
  /** The old leader kept responding but did not learn of its successor. */
  isolated: 'unplanned',
  /** An election was needed. The old leader is reachable, or the change is known only from the log. */
  timeout: 'unplanned',
  /** The collector was not observing the cluster. */
  unobserved: 'unknown',
  /** The observations fit both a handover and a failure. */
  inconclusive: 'unknown',
  /** The old leader seemed to fail, but counted a `MoveLeader` call. It also counts a call that names itself. */
  'possible-transfer': 'unknown',
  /** The change was derived from the samples in Prometheus, which do not show how it happened. */
  prometheus: 'unknown',
  /** Like `prometheus`, for members whose metrics etcdscope scrapes without a connection to etcd. */
  metrics: 'unknown',
} as const satisfies Record<string, LeaderClassification>
export type LeaderTransition = keyof typeof transitions

export function isLeaderTransition(value: unknown): value is LeaderTransition {
  return typeof value === 'string' && Object.hasOwn(transitions, value)
}

/** Whether only a count of `MoveLeader` calls makes a change planned. etcd also counts a call that moves nothing. */
export const isPresumed = ({ planned, transition }: Parameters<typeof classificationOf>[0]): boolean =>
  planned === true && transition !== undefined && transitions[transition] !== 'planned'

/**
 * Classifies a leader change. `planned` is also set if a counter shows a handover that `transition` missed.
 * Earlier etcdscope releases stored no `transition`.
 */
export function classificationOf(change: {
  readonly planned?: boolean
  readonly transition?: LeaderTransition
}): LeaderClassification {
  return change.planned ? 'planned' : change.transition === undefined ? 'unplanned' : transitions[change.transition]
}

/** Returns the fields that state the type of a leader change. One without the other would claim too much. */
export const classified = (change: Parameters<typeof classificationOf>[0]) => ({
  classification: classificationOf(change),
  ...(isPresumed(change) && { isPresumed: true as const }),
})
