import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import type { Incident } from '@/lib/contract'
import { factsHeading, factTime, omittedFactsText } from '@/lib/format/incidentFacts'

/** Shows the stored facts of an incident. One that version 1.3 or earlier stored has none to show. */
export function IncidentFacts({ incident: { facts, omittedFacts } }: { incident: Incident }) {
  const { nowMs } = useRange()
  if (facts === undefined) return null
  return (
    <Panel title={factsHeading} note="stored facts, whatever the cause" className="incident-cause">
      {facts.length === 0 && (
        <p className="mid text-sm">No event such as an exit, an alarm or a changed setting was recorded.</p>
      )}
      {facts.map((fact) => (
        <p key={`${fact.from} ${fact.text}`} className="text-sm">
          {fact.text} <span className="mid">({factTime(fact, (ms) => formatTimestamp(ms, nowMs))})</span>
        </p>
      ))}
      {omittedFacts !== undefined && <p className="mid text-sm">{omittedFactsText(omittedFacts)}</p>}
    </Panel>
  )
}
