import type { XScale } from '@/app/_charts/xScale'
import { formatTimestamp } from '@/app/_client/format'
import type { Incident, ListedIncident } from '@/lib/contract'
import { groupBy } from '@/lib/core/groupBy'
import { incidentDuration, isStatedByFact } from '@/lib/format/incident'

/** Arranges incidents in one lane per kind of cause, so that repetition shows. */

export type ReviewedIncident = Incident & Partial<Pick<ListedIncident, 'review' | 'problem'>>

interface IncidentBar {
  readonly id: string
  readonly from: number
  readonly width: number
  readonly severity: Incident['severity']
  /** True if a person or a stored fact states the cause. */
  readonly isConfirmed: boolean
  /** The accessible name, with the title, severity, start and duration. */
  readonly label: string
}

interface IncidentLane {
  readonly name: string
  /** Oldest first. */
  readonly bars: readonly IncidentBar[]
}

const unknownCause = 'Unknown cause'

/** The words in the kinds of causes that are written differently in a name. */
const spellings: Readonly<Record<string, string>> = {
  auth: 'authentication',
  cpu: 'CPU',
  fd: 'file descriptor',
  tls: 'TLS',
}

/** A person's correction replaces the diagnosed cause. */
const correctionOf = ({ review }: ReviewedIncident) => (review?.verdict === 'corrected' ? review.cause : null)

function kindName({ causes, problem }: ReviewedIncident): string {
  if (problem !== undefined) {
    const { cause } = problem
    return cause === null ? unknownCause : cause.change === null ? `${cause.kind} failure` : `${cause.kind} change`
  }
  const kind = causes[0]?.kind ?? 'unknown'
  if (kind === 'unknown') return unknownCause
  const name = kind
    .split('-')
    .map((word) => spellings[word] ?? word)
    .join(' ')
  return name.charAt(0).toUpperCase() + name.slice(1)
}

/** The most frequent cause comes first. */
export function prepareIncidentLanes(
  incidents: readonly ReviewedIncident[],
  scale: XScale,
  nowMs: number,
): readonly IncidentLane[] {
  const oldestFirst = incidents.toSorted((a, b) => Date.parse(a.from) - Date.parse(b.from))
  return [...groupBy(oldestFirst, (incident) => correctionOf(incident) ?? kindName(incident))]
    .map(([cause, group]) => {
      const bars = group.flatMap((incident) => barOf(incident, scale, nowMs))
      const isSuspected = cause !== unknownCause && !bars.some(({ isConfirmed }) => isConfirmed)
      return { name: isSuspected ? `${cause} (suspected)` : cause, bars }
    })
    .filter(({ bars }) => bars.length > 0)
    .sort((a, b) => b.bars.length - a.bars.length)
}

function barOf(incident: ReviewedIncident, scale: XScale, nowMs: number): IncidentBar[] {
  const { id, title, severity, causes, review, problem } = incident
  const fromMs = Date.parse(incident.from)
  const from = Math.max(0, scale.positionOf(fromMs))
  const to = Math.min(1, scale.positionOf(incident.to === null ? Math.max(fromMs, nowMs) : Date.parse(incident.to)))
  if (to < from) return []
  const period = `${formatTimestamp(fromMs, nowMs)}, ${incidentDuration(incident, nowMs)}`
  return [
    {
      id,
      from,
      width: to - from,
      severity,
      isConfirmed: Boolean(review?.verdict) || (problem?.isProven ?? isStatedByFact(causes[0])),
      label: `${correctionOf(incident) ?? title} (${severity}), ${period}`,
    },
  ]
}
