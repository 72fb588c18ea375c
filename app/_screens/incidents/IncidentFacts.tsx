import { useState } from 'react'
import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import type { Incident } from '@/lib/contract'
import { factsHeading, factTime, mainFacts, omittedFactsText } from '@/lib/format/incidentFacts'

/** More facts would push the timeline out of the window. */
const MAX_SHOWN = 4

/** Shows the stored facts of an incident. One that version 1.3 or earlier stored has none to show. */
export function IncidentFacts({ incident: { facts, omittedFacts } }: { incident: Incident }) {
  const { nowMs } = useRange()
  const [showsAll, setShowsAll] = useState(false)
  if (facts === undefined) return null
  const shown = showsAll ? facts : mainFacts(facts, MAX_SHOWN)
  return (
    <Panel title={factsHeading} className="incident-cause">
      {facts.length === 0 && (
        <p className="mid text-sm">No event such as an exit, an alarm or a changed setting was recorded.</p>
      )}
      {shown.map((fact) => (
        <p key={`${fact.from} ${fact.text}`} className="text-sm">
          {fact.text} <span className="mid">({factTime(fact, (ms) => formatTimestamp(ms, nowMs))})</span>
        </p>
      ))}
      {shown.length < facts.length && (
        <button type="button" className="link justify-self-start text-sm" onClick={() => setShowsAll(true)}>
          Show {facts.length - shown.length} more
        </button>
      )}
      {omittedFacts !== undefined && <p className="mid text-sm">{omittedFactsText(omittedFacts)}</p>}
    </Panel>
  )
}
