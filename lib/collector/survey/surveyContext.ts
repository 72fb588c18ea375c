import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'

export interface SurveyContext {
  readonly settings: ClusterSettings
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Receives a sentence about something that could not be read. */
  readonly note: (text: string) => void
}
