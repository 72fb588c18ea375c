import { formatTimestamp } from '@/app/_client/format'
import { serverNowMs } from '@/app/_client/serverClock'
import { Panel } from '@/app/_ui/Panel'
import type { IncidentDetail } from '@/lib/contract'
import { changedSeriesNote, changedSeriesOf } from '@/lib/format/changedSeries'
import { ChangedSeriesTable } from './ChangedSeriesTable'

/** Lists the metrics that changed most during the incident. */
export function IncidentChanges({ incident }: { incident: IncidentDetail }) {
  const { baseline } = incident
  const rows = changedSeriesOf(incident)
  if (rows.length === 0) return null
  const note =
    baseline === null
      ? 'nothing was recorded before'
      : `against the time from ${formatTimestamp(Date.parse(baseline.from), serverNowMs())}`
  return (
    <Panel title="What changed in the metrics" note={note} foot={changedSeriesNote} flush>
      <ChangedSeriesTable rows={rows} />
    </Panel>
  )
}
