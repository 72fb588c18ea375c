import type { Incident, IncidentCause, IncidentDetail, IncidentNote, ListedIncident } from '../contract'
import { minuteMs } from '../core/time/lengths'
import { objectName } from './explanation'
import { formatDuration, formatSpan, formatUtc } from './units'

export const impactLabels: Readonly<Record<Incident['impact']['level'], string>> = {
  unavailable: 'Requests failed',
  degraded: 'Degraded',
  none: 'No impact',
  unknown: 'Impact unknown',
}

type AnyIncident = Incident & Pick<ListedIncident, 'problem'>

/** Nothing shows whether requests to a workload failed. */
export const impactLabel = ({ impact, problem }: Pick<AnyIncident, 'impact' | 'problem'>): string =>
  problem !== undefined && impact.level === 'unavailable' ? 'Unavailable' : impactLabels[impact.level]

/** The text that a confirmation stores unless its author gives one. Null if the cause is unknown. */
export function causeToConfirm({
  title,
  causes,
  problem,
}: Pick<AnyIncident, 'title' | 'causes' | 'problem'>): string | null {
  if (problem === undefined) return causes[0]?.kind === 'unknown' ? null : title
  const { cause } = problem
  return (
    cause &&
    (cause.change === null
      ? `${objectName(cause)} ${cause.summary}`
      : `The change to ${objectName(cause)} in revision ${cause.revision}`
    ).slice(0, 300)
  )
}

export const analyzingText = 'Part of this period is still being analyzed, so incidents may be missing.'

export const basisLabels: Readonly<Record<IncidentDetail['assessments'][number]['basis'], string>> = {
  live: 'While it was open',
  'recorded-data': 'From recorded data',
  'later-evidence': 'With later evidence',
}

/** Whatever its confidence, a cause is only likely. In text, "confirmed" is a person's verdict (ADR 0034). */
export const likelyCauseLabel = 'Likely cause'
export const unexplainedLabel = 'Not explained by this'
export const symptomsHeading = 'Symptoms and other findings'

/** `rank` is the index of the cause among those of its incident. */
export const causeLabel = ({ kind }: IncidentCause, rank: number) =>
  kind === 'unknown' ? 'Unknown cause' : rank === 0 ? likelyCauseLabel : 'Other possible cause'

/** Returns a title for use after a label that already says that the cause is a suspicion. */
export const unhedgedTitle = ({ title }: Pick<IncidentCause, 'title'>) =>
  title.replace(/^Suspected: |(possibly|suspected) (?=crash)/, '')

/** Versions up to 1.3 stored inferences as `confirmed` too, and they have no fact. */
export const isStatedByFact = (cause: Pick<IncidentCause, 'confidence' | 'fact'> | undefined) =>
  cause?.confidence === 'confirmed' && cause.fact !== undefined

/** Lists what a cause does not explain, and says so if some of it is left out. */
export function unexplainedText({ unexplained = [] }: IncidentCause, limit = unexplained.length): string {
  const omitted = unexplained.length - limit
  const texts = unexplained.slice(0, limit).map(({ text }) => text)
  return [...texts, ...(omitted > 0 ? [`The incident lists ${omitted} more.`] : [])].join(' ')
}

/** Returns a heading such as "ada corrected the cause: A failing switch". */
export function noteHeading({ by, verdict, cause }: IncidentNote): string {
  return `${by ?? 'An editor'} ${verdict === null ? 'added a note' : `${verdict} the cause: ${cause}`}`
}

/** Returns how long an incident lasted, such as "45 s" or "open for 3 min". */
export function incidentDuration(
  incident: Pick<AnyIncident, 'from' | 'to' | 'faults' | 'problem'>,
  nowMs: number,
): string {
  const { from, to } = incident
  const ms = Math.max(0, (to === null ? nowMs : Date.parse(to)) - Date.parse(from))
  // As for its faults, which are shown beside it.
  const length = to !== null && ms >= minuteMs ? formatDuration(ms) : formatSpan(ms)
  const known = incident.problem?.isStartUnseen ? `at least ${length}` : length
  if (to === null) return `open for ${known}`
  return hasUnseenEnd(incident) ? `at least ${length} (end not seen)` : known
}

/** Says that an incident stands for others like it. `starts` has the starts of all of them, oldest first. */
export function repetitionText(starts: readonly string[]): string {
  const [first, last] = [starts.at(0), starts.at(-1)].map((start) => start && formatUtc(Date.parse(start)))
  return starts.length < 2 ? '' : `This is the worst of ${starts.length} such incidents from ${first} to ${last}.`
}

export const hasUnseenEnd = ({ faults = [], problem }: Pick<AnyIncident, 'faults' | 'problem'>): boolean =>
  problem?.isEndUnseen || faults.some(({ isEndUnseen }) => isEndUnseen)

/** Returns the period to chart. It starts before the incident, to show normal values, and never ends in the future. */
export function incidentChartSpan(
  { from, to, charts }: Pick<Incident, 'from' | 'to'> & Partial<Pick<IncidentDetail, 'charts'>>,
  nowMs: number,
) {
  if (charts) return { fromMs: Date.parse(charts.from), toMs: Date.parse(charts.to) }
  const [fromMs, toMs] = [Date.parse(from), to === null ? nowMs : Date.parse(to)]
  const marginMs = Math.max(60_000, (toMs - fromMs) / 2)
  return { fromMs: fromMs - marginMs, toMs: Math.min(nowMs, toMs + marginMs) }
}

type ComparisonRow = IncidentDetail['comparison'][number]

const maxCharts = 5

/** Selects the metrics to chart: the first measured row (the effect on clients), and those that the causes cite. */
export function chartedRows({ causes, comparison }: Pick<IncidentDetail, 'causes' | 'comparison'>): ComparisonRow[] {
  const measured = comparison.filter(({ members }) => members.some(({ during }) => during !== null))
  const cited = causes.flatMap(({ evidence }) => evidence.flatMap(({ metric }) => metric ?? []))
  const rows = cited.flatMap((metric) => measured.filter((row) => row.metric === metric))
  return [...new Set([...measured.slice(0, 1), ...rows])].slice(0, maxCharts)
}
