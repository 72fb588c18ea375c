import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef } from './identity'
import type { SampleInput } from './samples'

/**
 * Imports historical metrics. Raw samples are normally deleted when they are a day old, which leaves only their
 * rollups. An import can choose to keep its raw samples, because backtests of alert rules need the full resolution.
 */

/** The state of a member at one poll. */
export interface MemberStateInput {
  readonly memberId: string
  readonly name: string
  readonly state: 'leader' | 'follower' | 'learner' | 'no-leader' | 'down'
  readonly term: bigint | null
}

export interface MemberStateInterval extends MemberStateInput {
  readonly fromMs: number
  readonly toMs: number
}

export interface MetricImporter {
  /**
   * Keeps all of the cluster's raw samples up to `throughMs` permanently. This is optional: call it before importing,
   * or skip it to let the imported samples expire like collected ones.
   */
  keepRawSamples(cluster: ClusterRef, throughMs: number): Promise<void>
  /** Writes scrapes, which must be in ascending order, in one transaction. Overwrites samples with the same time. */
  importSamples(
    cluster: ClusterRef,
    scrapes: readonly { readonly atMs: number; readonly samples: readonly SampleInput[] }[],
  ): Promise<void>
  /**
   * With a `range`, replaces the member states stored within it.
   * Without one, merges each interval into an overlapping imported interval of the same member and state, or adds it.
   */
  importMemberStates(
    cluster: ClusterRef,
    range: TimeSpan | null,
    intervals: readonly MemberStateInterval[],
  ): Promise<void>
  /** Ends an import by computing the rollups that charts use for its range. */
  finishMetricImport(cluster: ClusterRef, range: TimeSpan): Promise<void>
  /** The time of the oldest stored sample of this metric, whether collected or imported. Null if there is none. */
  firstSampleMs(cluster: ClusterRef, metric: string): Promise<number | null>
}
