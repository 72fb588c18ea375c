import type { BurstChanges, ChangeRecord, Severity } from '../../contract'
import type { AnnouncedChanges, Details, Labels } from './measured'

/** One pending or firing alert: one severity of one series. It is JSON-safe, because it is stored across restarts. */
export interface AlertState {
  readonly severity: Severity
  /** The labels of the series. Together with the severity, they identify the alert within its rule. */
  readonly labels: Labels
  readonly details: Details
  /** Set if the alert announces changes instead of a condition. */
  readonly changes?: AnnouncedChanges | undefined
  /** The last change that it announced, if its rule was then edited to measure a rate. Numbering continues from it. */
  readonly lastAnnounced?: ChangeRecord
  /** Set for the alert of a higher threshold, if its rule announces changes. */
  readonly burst?: BurstChanges
  readonly phase: 'pending' | 'firing'
  readonly threshold: number
  /** Null while data is missing or the value is NaN. */
  readonly value: number | null
  /** The value farthest beyond the threshold, or null if there has been no value. */
  readonly peak: number | null
  /** How long the condition was observed to be true. Pauses and clock jumps do not count. */
  readonly heldMs: number
  /** When the condition first became true. */
  readonly activeMs: number
  /** When the alert fired, or null while it is pending. */
  readonly firedMs: number | null
  /** When the condition became false. It is only set while `keepFiringForMs` keeps the alert firing. */
  readonly clearedMs?: number
  /** Set while the alert stays as it is, because its input is outdated. */
  readonly hold?: Hold
  /** Set while the condition is false for a reason that is not known yet. `failedMs` is when its check began to fail. */
  readonly ending?: { readonly sinceMs: number; readonly failedMs?: number }
  /** The higher severity of the same series that is firing. It inhibits notifications for this alert. */
  readonly supersededBy: Severity | null
}

export interface Hold {
  /** The alert describes the cluster at this time. */
  readonly asOfMs: number
  /** The last evaluation that found its input outdated. */
  readonly outdatedMs: number
}

/** What the state machine remembers about one rule on one cluster between two evaluations. */
export interface RuleState {
  readonly evaluatedMs: number
  readonly alerts: readonly AlertState[]
  /** The series seen so far and when each was last seen. Only rules that fire on missing data use it. */
  readonly known: readonly { readonly labels: Labels; readonly seenMs: number }[]
}

/** A pending alert ends as `cancelled`, and a firing one as `resolved`. `alert` is then its last state. */
export interface AlertTransition {
  readonly kind: 'pending' | 'firing' | 'resolved' | 'cancelled'
  readonly atMs: number
  readonly alert: AlertState
}

export interface RuleUpdate {
  readonly state: RuleState
  readonly steps: readonly AlertTransition[]
}
