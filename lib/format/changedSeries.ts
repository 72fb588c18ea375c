import type { ChangedSeries, IncidentDetail } from '../contract'
import { formatMetric } from './units'

export const changedSeriesNote = 'Maintenance changes metrics as much as a fault does, so a change is not a cause.'

/** An incident that an earlier version stored has no ranking. Its key metrics are shown instead. */
export function changedSeriesOf({ changedSeries, comparison }: Pick<IncidentDetail, 'changedSeries' | 'comparison'>) {
  return (
    changedSeries ??
    comparison
      .filter(({ members }) => members.some(({ during }) => during !== null))
      .map(
        (row): ChangedSeries => ({
          ...row,
          score: 0,
          members: row.members.map((one) => ({ ...one, isChanged: false })),
        }),
      )
  )
}

/** The table's columns. The empty name comes last, and stands for the series that belong to no member. */
export const changedMembersOf = (rows: readonly ChangedSeries[]) =>
  [...new Set(rows.flatMap(({ members }) => members.map(({ member }) => member)))].sort(
    (a, b) => Number(a === '') - Number(b === '') || a.localeCompare(b),
  )

export function changeText({ unit, members }: ChangedSeries, member: string): string {
  const found = members.find((one) => one.member === member)
  const text = (value: number | null) => (value === null ? 'no data' : formatMetric(value, unit))
  return found === undefined ? '' : `${text(found.before)} → ${text(found.during)}`
}
