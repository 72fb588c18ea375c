import { severityRank } from '../../format/severity'
import { labelsKey } from '../evaluation/measured'
import type { AlertState, AlertTransition } from '../evaluation/ruleState'
import type { Closure, EndVerdict } from '../rules/endReasons'
import type { AnnouncedUpdate } from './announcingRule'

export interface CheckedUpdate extends AnnouncedUpdate {
  /** Why each alert has ended whose problem was not seen to end. */
  readonly reasons: ReadonlyMap<AlertState, Closure>
}

/** A check that fails is repeated for this long. The alert is then closed, so that no pager incident stays open. */
const retryForMs = 30_000

/** Decides why each alert of an update has ended. An alert keeps firing until that is known. */
export async function withCheckedEnds(
  update: AnnouncedUpdate,
  nowMs: number,
  verdictOf: (alert: AlertState, endsMs: number) => Promise<EndVerdict>,
): Promise<CheckedUpdate> {
  const reasons = new Map<AlertState, Closure>()
  const steps: AlertTransition[] = []
  const kept: AlertState[] = []
  let { error } = update
  for (const step of update.steps) {
    const { alert } = step
    const { sinceMs = nowMs, failedMs = nowMs } = alert.ending ?? {}
    let ending: NonNullable<AlertState['ending']> = { sinceMs }
    let verdict: EndVerdict = null
    try {
      if (step.kind === 'resolved' || step.kind === 'cancelled')
        verdict = await verdictOf(alert, Math.min(sinceMs, nowMs))
    } catch (failure) {
      error ??= failure
      ending = { sinceMs, failedMs }
      verdict = Math.abs(nowMs - failedMs) < retryForMs ? 'undecided' : 'end-unseen'
    }
    if (verdict === 'undecided') {
      kept.push({ ...alert, ending })
      continue
    }
    steps.push(step)
    if (verdict !== null) reasons.set(alert, verdict)
  }
  const alerts = kept.length === 0 ? update.state.alerts : withInhibitions([...kept, ...update.state.alerts])
  return { ...update, state: { ...update.state, alerts }, steps, reasons, error }
}

/** An alert that keeps firing still inhibits the lower severities of its series. */
function withInhibitions(alerts: readonly AlertState[]): AlertState[] {
  const highest = new Map<string, AlertState['severity']>()
  const rankOf = (key: string) => {
    const severity = highest.get(key)
    return severity === undefined ? Number.NEGATIVE_INFINITY : severityRank[severity]
  }
  for (const { labels, severity, phase, changes } of alerts) {
    const key = labelsKey(labels)
    if (phase === 'firing' && changes === undefined && severityRank[severity] > rankOf(key)) highest.set(key, severity)
  }
  return alerts.map((alert) => {
    // A burst inhibits no announcement.
    if (alert.changes !== undefined) return alert
    const key = labelsKey(alert.labels)
    return { ...alert, supersededBy: (rankOf(key) > severityRank[alert.severity] && highest.get(key)) || null }
  })
}
