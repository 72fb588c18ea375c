import { readRecording, type SituationRecording } from '../history/situationRecording'

/** The format of the recordings that tests/acceptance/days writes. Nothing in their ground truth comes from etcdscope. */

/** What one user did at one time. A Helm upgrade writes several objects. */
export interface Action {
  readonly user: string
  readonly atMs: number
  readonly changes: readonly { readonly key: string; readonly revision: string }[]
}

/** A time in which the Kubernetes API showed a symptom. `toMs` is null if it lasted to the end of the day. */
export interface Span {
  readonly fromMs: number
  toMs: number | null
}

export interface AffectedObject {
  readonly key: string
  readonly spans: Span[]
}

export interface Fault {
  /** Unique within a day. */
  readonly name: string
  /** Null if no write is to blame, as when a Node fails. */
  readonly cause: Action | null
  /** Null if the fault stays, or ends without a user's action. */
  fix: Action | null
  readonly objects: readonly AffectedObject[]
}

/** An ordinary action, including one that reveals a fault by needing a new Pod. */
export interface RoutineAction extends Action {
  readonly name: string
}

export interface DayRecording extends SituationRecording {
  readonly faults: readonly Fault[]
  readonly routine: readonly RoutineAction[]
}

export const dayFile = (name: string) => new URL(`../../fixtures/kubernetes/days/${name}.br`, import.meta.url)

export const readDay = (name: string) => readRecording(dayFile(name)) as DayRecording
