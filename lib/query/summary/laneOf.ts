import type { SummaryLane } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { chained, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { type Happening, type Source, stateOf } from './happening'

/** These bound a lane's size, whatever the range. */
const [maxMarks, slots] = [30, 120]

/** `events` must be sorted by importance. */
export function laneOf(
  { cluster, span }: Source,
  events: readonly Happening[],
  holes: readonly (TimeSpan & { readonly of?: string })[],
  unanalyzed: readonly TimeSpan[],
): SummaryLane {
  const slotMs = lengthOf(span) / slots
  const countOf = (kind: Happening['kind'], test = (_event: Happening) => true) =>
    events.filter((event) => event.kind === kind && test(event)).reduce((sum, { count = 1 }) => sum + count, 0)
  const isRoutine = (event: Happening) => stateOf(event) === 'routine'
  const deploys = events.filter((event) => event.kind === 'deploy' && isRoutine(event))
  const starts = deploys.map(({ fromMs }) => Math.max(fromMs ?? 0, span.fromMs))
  const bySlot = groupBy(starts, (ms) => Math.floor(ms / slotMs))
  const periodsOf = (spans: readonly TimeSpan[]) =>
    chained(spans, slotMs / 4)
      .map(hullOf)
      .map(({ fromMs, toMs }) => ({ from: timeOf(fromMs), to: timeOf(toMs) }))
  const missingMs = chained(
    holes.filter(({ of }) => of !== 'members'),
    0,
  ).reduce((sum, own) => sum + lengthOf(hullOf(own)), 0)
  const [first] = events
  return {
    cluster: cluster.name,
    counts: {
      incidents: countOf('incident'),
      problems: countOf('problem'),
      leaderChanges: countOf('leader-change'),
      failedDeploys: countOf('deploy', ({ hasFailed = false }) => hasFailed),
      alerts: countOf('alert'),
      checks: countOf('check'),
      gaps: countOf('gap'),
      deploys: countOf('deploy', ({ hasFailed = false }) => !hasFailed),
      edits: countOf('edit'),
    },
    worst: first === undefined ? null : { state: stateOf(first), severity: first.severity },
    marks: events
      .filter((event) => event.kind !== 'gap' && (event.kind === 'incident' || !isRoutine(event)))
      .flatMap(({ kind, severity, title, fromMs, toMs, spans }) =>
        (spans ?? (fromMs === null ? [] : [{ fromMs, toMs }])).map((one) => ({
          kind,
          severity,
          title,
          from: timeOf(one.fromMs),
          to: timeOrNull(one.toMs),
        })),
      )
      .slice(0, maxMarks),
    deploys: [...bySlot.values()].map((own) => [own[0] ?? 0, own.length]),
    isRecorded: lengthOf(span) > missingMs,
    unrecorded: periodsOf(holes),
    unanalyzed: periodsOf(unanalyzed),
  }
}
