import type { PrometheusStatus } from '../contract'
import type { StatusTone } from './statusTone'
import { formatTimestamp } from './units'

/** Describes a cluster's Prometheus source in the UI and the CLI. `isRoutine` is true if nothing needs attention. */
export function prometheusNote(
  { error, backfill, members }: PrometheusStatus,
  nowMs: number,
): { readonly tone: StatusTone; readonly text: string; readonly isRoutine: boolean } {
  const [fromMs = 0, toMs = 0, reachedMs = 0] = [backfill.from, backfill.to, backfill.reached].map(Date.parse)
  const percent = reachedMs > fromMs ? Math.floor((100 * (toMs - reachedMs)) / (toMs - fromMs)) : null
  if (error !== null) {
    const paused = percent === null ? '' : ` The backfill is paused at ${percent}%.`
    return { tone: 'warn', text: `${error}${paused}`, isRoutine: false }
  }
  if (percent !== null) {
    const text = `Reading earlier history from Prometheus: ${percent}%, back to ${formatTimestamp(reachedMs, nowMs)}.`
    return { tone: 'info', text, isRoutine: false }
  }
  const unscraped = [...new Set(members.flatMap(({ name, isScraped }) => (isScraped ? [] : name)))].sort()
  const sentences = [
    backfill.oldestSample !== null &&
      `History from Prometheus starts at ${formatTimestamp(Date.parse(backfill.oldestSample), nowMs)}.`,
    unscraped.length > 0 && `The metrics of ${unscraped.join(', ')} are read from Prometheus, with a short delay.`,
  ].filter((sentence) => sentence !== false)
  return { tone: 'info', text: sentences.join(' ') || 'No earlier history was read from Prometheus.', isRoutine: true }
}
