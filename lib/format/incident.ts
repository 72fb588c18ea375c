import type { Incident, IncidentDetail } from '../contract'
import { formatSpan } from './units'

export const impactLabels: Readonly<Record<Incident['impact']['level'], string>> = {
  unavailable: 'Requests failed',
  degraded: 'Degraded',
  none: 'No impact',
  unknown: 'Impact unknown',
}

/** Returns how long an incident lasted, such as "45 s" or "open for 3 min". */
export function incidentDuration({ from, to }: Pick<Incident, 'from' | 'to'>, nowMs: number): string {
  const length = formatSpan(Math.max(0, (to === null ? nowMs : Date.parse(to)) - Date.parse(from)))
  return to === null ? `open for ${length}` : length
}

/** Returns the period to chart. It starts before the incident, to show normal values, and never ends in the future. */
export function incidentChartSpan({ from, to }: Pick<Incident, 'from' | 'to'>, nowMs: number) {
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
