import type { AlertStateName, StreamTopic } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import type { ClusterRef, StoreReader } from '@/lib/store'
import type { TallyOptions } from '../changeTally'
import type { Measured } from '../measured'
import type { CountedChanges } from '../replayCounts'
import type { SampleSeries } from '../view'

/**
 * A "state" is a named rule input that etcdscope computes, such as `quorum-lost` or `secret-age-days`. It may only use
 * data at or before `nowMs`, so that a backtest sees what the live engine saw. `StateView` gives a state its samples.
 */

export interface StateView {
  readonly nowMs: number
  series(metric: string): readonly SampleSeries[]
  readonly target?: { displayNameOf(id: string | undefined): string | undefined }
}

/** A state that is computed only from samples. */
export interface SampledState {
  readonly kind: 'samples'
  /** Maps each metric to how far back it must be read for the given window. */
  readonly metrics: (windowMs: number) => Readonly<Record<string, number>>
  readonly at: (view: StateView, windowMs: number) => readonly Measured[]
}

/** A state that is computed from database rows, which are loaded for a whole time range at once. */
export interface RecordedState {
  readonly kind: 'record'
  readonly metrics: (windowMs: number) => Readonly<Record<string, number>>
  /** Set if the rows can change without a change to the cluster's keys, members or status. */
  readonly changesWhenQuiet?: true
  /** Set if only a commit to this topic changes the rows, and the passing of time cannot end a result of all zeros. */
  readonly follows?: StreamTopic
  /** Loads the rows that evaluations within [fromMs, toMs] need. */
  readonly read: (reader: StoreReader, cluster: ClusterRef, range: StateRange) => Promise<StateEvaluator>
}

export interface StateRange {
  readonly fromMs: number
  readonly toMs: number
  readonly windowMs: number
  /** True in live mode. Everything stored then counts as past, even if a fast clock dated it later. */
  readonly isNow?: boolean
  /** The time between the evaluations of a backtest. The first is at `fromMs`. */
  readonly stepMs?: number | undefined
}
export interface StateEvaluator {
  (view: StateView): readonly Measured[]
  /** Set if nothing that is recorded before this time can change the result, so the rows need not be read until then. */
  readonly settledUntilMs?: number
}

export const settledUntil = (settledUntilMs: number, result: readonly Measured[]): StateEvaluator =>
  Object.assign(() => result, { settledUntilMs })

/** A state that counts the matching key changes within a sliding window. */
export interface ChangeCountState {
  readonly kind: 'changes'
  readonly tally: (reader: StoreReader, cluster: ClusterRef, windowMs: number) => TallyOptions & CountedChanges
}

export type StateSource = SampledState | RecordedState | ChangeCountState
export type StateTable = Readonly<Record<AlertStateName, StateSource>>

/** Thrown by a state whose data is still being derived, as after every start. */
export class NotReady extends AppError {
  constructor(message: string) {
    super('NOT_COVERED', message)
  }
}
