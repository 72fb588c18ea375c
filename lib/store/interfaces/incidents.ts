import type { BackupCheck, Incident, IncidentDetail, IncidentNote, LeaderChange, Operation } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef } from './identity'
import type { ProblemWriter } from './problems'

/** The results of the incident engine (ADR 0047). */

/** Time is analyzed and queued in fixed periods of this length. */
export const chunkMs = 10 * 60_000
export const chunkStartOf = (ms: number) => Math.floor(ms / chunkMs) * chunkMs
/** The live analysis waits this long for late data. Data that arrives later is queued. */
export const settleMs = 2 * 60_000

export interface IncidentRecord extends TimeSpan, Pick<IncidentDetail, 'id' | 'assessments' | 'mergedInto'> {
  /** While an incident is open, `toMs` is the last time at which it was seen. */
  readonly isOpen: boolean
  readonly diagnosis: Omit<Incident, 'id' | 'from' | 'to'>
  /** False if the incident reaches the edge of the analyzed data, so that more data can extend it. */
  readonly hasStart: boolean
  readonly hasEnd: boolean
  /** When the metrics and log lines were last copied. */
  readonly capturedMs: number
}

export type IncidentMetrics = Pick<IncidentDetail, 'baseline' | 'comparison' | 'charts' | 'changedSeries'>

export type AnalysisResult = { readonly atMs: number } & (
  | { readonly kind: 'operations'; readonly document: readonly Operation[] }
  | { readonly kind: 'election'; readonly document: LeaderChange['causes'] }
  | { readonly kind: 'good backup' | 'failed backup'; readonly document: BackupCheck }
)

export interface QueuedChunk {
  readonly fromMs: number
  /** Increases whenever the chunk receives more data. It is near 0 if the chunk was queued for its first analysis. */
  readonly queuedMs: number
}

export interface AnalysisProgress {
  readonly version: number
  /** Earlier times are analyzed or queued. It is 0 before the first analysis. */
  readonly throughMs: number
}

export interface IncidentReader {
  /** The incidents that overlap the range or are open, newest first. Merged ones are left out. */
  incidents(cluster: ClusterRef, range: TimeSpan, limit: number): Promise<IncidentRecord[]>
  incident(cluster: ClusterRef, id: string): Promise<{ record: IncidentRecord; metrics: IncidentMetrics } | null>
  /** Oldest first. */
  incidentNotes(cluster: ClusterRef, ids: readonly string[]): Promise<{ incidentId: string; note: IncidentNote }[]>
  /** Newest first. */
  analysisResults(
    cluster: ClusterRef,
    kind: AnalysisResult['kind'],
    range: TimeSpan,
    limit: number,
  ): Promise<AnalysisResult[]>
  /** `queued` has the newest queued chunks that overlap the range, newest first. */
  analysisProgress(cluster: ClusterRef, range: TimeSpan): Promise<AnalysisProgress & { queued: QueuedChunk[] }>
}

export interface IncidentUpdate {
  readonly record: IncidentRecord
  /** Required for a new incident. */
  readonly metrics?: IncidentMetrics | undefined
  /** The IDs of the log lines to keep for as long as the incident. */
  readonly logLineIds?: readonly number[] | undefined
}

export interface AnalysisUpdate extends AnalysisProgress {
  readonly incidents: readonly IncidentUpdate[]
  readonly results: readonly AnalysisResult[]
  readonly queue?: readonly TimeSpan[]
  readonly done?: readonly QueuedChunk[]
}

export interface IncidentStore extends ProblemWriter {
  /** Writes nothing and returns false if the stored version differs, because another process has written since. */
  saveAnalysis(cluster: ClusterRef, update: AnalysisUpdate): Promise<boolean>
  close(): Promise<void>
}

export interface BackupCheckWriter {
  /** Stores the check as an analysis result (ADR 0060). */
  saveBackupCheck(cluster: ClusterRef, check: BackupCheck): Promise<void>
}

export interface IncidentOperator {
  addIncidentNote(cluster: ClusterRef, incidentId: string, note: Omit<IncidentNote, 'at'>): Promise<void>
}
