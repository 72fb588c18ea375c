'use client'

import { useState } from 'react'
import { useScreenDefaultRange } from '@/app/_client/range'
import { serverNowMs } from '@/app/_client/serverClock'
import type { IncidentDetail } from '@/lib/contract'
import { incidentChartSpan } from '@/lib/format/incident'

/** Sets the default range to the period around the incident. For an open incident, the range follows the clock. */
export function useRangeAround(incident: IncidentDetail) {
  const [openedMs] = useState(serverNowMs)
  const span = incidentChartSpan(incident, Math.max(openedMs, incident.to === null ? 0 : Date.parse(incident.to)))
  const minutes = Math.ceil((openedMs - span.fromMs) / 60_000) + 2
  useScreenDefaultRange(
    incident.to === null ? { kind: 'relative', duration: `${minutes}m` } : { kind: 'absolute', ...span },
  )
}
