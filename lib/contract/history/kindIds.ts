import type { RecordedText } from '../../core/text/recordedText'

/** What gaps, epochs and changes mean. Code decides by these, and never by a reason or a summary (ADR 0084). */

/**
 * - `lost`: any change of the gap's keys can be missing.
 * - `minor`: all changes are recorded for every object that existed at the start or at the end of the gap.
 * - `first-list`: the resources had never been listed, so no recording was interrupted.
 * - `earlier-scope`: an earlier epoch covers these revisions, before a change of scope or a return to its cluster.
 */
export const gapKinds = ['lost', 'minor', 'first-list', 'earlier-scope'] as const
export type GapKind = (typeof gapKinds)[number]

/**
 * - `restored`: the same cluster has another history.
 * - `replaced`: another cluster responds.
 * - `diverged`: the majority does not have the history that was recorded from one member.
 */
export const restoreKinds = ['restored', 'replaced', 'diverged'] as const
export type RestoreKind = (typeof restoreKinds)[number]

/** Why an epoch began. Only older releases wrote `demo-reset`. */
export const epochKinds = ['first', ...restoreKinds, 'scope-changed', 'demo-reset'] as const
export type EpochKind = (typeof epochKinds)[number]

/** What became of damaged revisions (ADR 0250). `rewound` means that they were discarded before recording passed them. */
export const repairOutcomes = ['gap', 'fetched', 'rewound'] as const
export type RepairOutcome = (typeof repairOutcomes)[number]

/** A change can have several marks. Their positions are part of the file format. PostgreSQL's column has 16 bits. */
export const changeMarks = [
  // The write set `deletionTimestamp`. Every write to a terminating object that is redacted has this mark too.
  'deletion-requested',
  // A later DELETE of a terminating object, such as the one with which a kubelet removes a Pod.
  'grace-period-shortened',
  // The summary can quote a value that only the previous version has.
  'value-removed',
  // The write bypassed the API server.
  'outside-write',
  'holder-changed',
  // A plain value went from one integer to another.
  'number-changed',
  'cordon-changed',
  'uncordoned',
  'target-port-changed',
  'routine-run',
  'routine-dependent',
  'routine-scaling',
  'routine-resource',
  // Routine work that changed only metadata has this mark instead of the four above.
  'routine-metadata',
  // The write has the type `status`, but its client is one that people operate.
  'by-person',
  // The write looks like an autoscaler's, but the audit log names another account. It is set when the author arrives.
  'by-other-account',
] as const
export type ChangeMark = (typeof changeMarks)[number]

/** Why a write that changed more than the status has the type `status` (ADR 0094). */
export type RoutineMark = Extract<ChangeMark, `routine-${string}`>
export const routineMarks = changeMarks.filter((mark): mark is RoutineMark => mark.startsWith('routine-'))

/** The holders of a Lease before and after a write. Null means that it had none. */
export interface Holders {
  readonly from: RecordedText | null
  readonly to: RecordedText | null
  /** Set if the holder released the Lease after it had missed its renewals. */
  readonly isOverdue?: true
}
