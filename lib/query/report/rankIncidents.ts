import type { Incident } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { severitiesDescending } from '../../format/severity'

/** Orders the incidents of a report by their harm, and folds those that repeat. */

export interface Repeated {
  readonly worst: Incident
  /** The starts of all occurrences, oldest first. */
  readonly starts: readonly string[]
}

/** A client gives up on a member after about this long. A failed member or an untimed election ranks like such a wait. */
const failoverMs = 5_000
/** Other trouble without a timed wait ranks above the requests that are only a little slow. */
const untimedMs = 1_000

function waitMsOf({ impact: { writePause, slowestRequestMs = 0 }, faults = [], facts = [] }: Incident): number {
  // Every request waits for these, unlike for a compaction.
  const stalls = facts.flatMap(({ kind, longestMs = 0 }) =>
    kind === 'slow-sync' || kind === 'late-heartbeat' ? longestMs : [],
  )
  const hasFailed = faults.some(({ kind }) => kind === 'down' || kind === 'no-leader')
  const pauseMs = writePause === undefined ? 0 : (writePause.longestMs ?? failoverMs)
  return (
    Math.max(pauseMs, slowestRequestMs, hasFailed ? failoverMs : 0, ...stalls.filter((ms) => ms >= untimedMs)) ||
    untimedMs
  )
}

/** Returns the incidents with the most harm first: by severity, then by the longest wait, and then by duration. */
export function rankIncidents(incidents: readonly Incident[], nowMs: number): Repeated[] {
  const lengthOf = ({ from, to }: Incident) => (to === null ? nowMs : Date.parse(to)) - Date.parse(from)
  const ranked = incidents.toSorted(
    (a, b) =>
      severitiesDescending.indexOf(a.severity) - severitiesDescending.indexOf(b.severity) ||
      Number(b.impact.level === 'unavailable') - Number(a.impact.level === 'unavailable') ||
      waitMsOf(b) - waitMsOf(a) ||
      lengthOf(b) - lengthOf(a),
  )
  return [...groupBy(ranked, likenessOf).values()].flatMap((same) =>
    same.slice(0, 1).map((worst) => ({ worst, starts: same.map(({ from }) => from).sort() })),
  )
}

/** Incidents without a cause are alike if they hurt in the same way, or else if they quote the same message. */
function likenessOf({ severity, causes: [cause], impact, logGroups: [group] = [], title }: Incident): string {
  const harm = [severity, impact.level, impact.writePause !== undefined]
  if (cause !== undefined && cause.kind !== 'unknown') return JSON.stringify([harm, cause.kind, cause.members])
  if (impact.slowestRequestMs !== undefined) return JSON.stringify([harm, 'slow'])
  return JSON.stringify([harm, title, group?.text.replace(/\d+/g, '')])
}
