'use client'

import { useDenialReason } from '@/app/_client/session'
import { LinkButton } from '@/app/_ui/Button'
import type { Incident } from '@/lib/contract'
import { silenceHref } from '@/lib/contract/plain'

/** Opens the form for a silence that mutes an open incident and the alerts that it explains. */
export function SilenceIncident({
  cluster,
  incident,
}: {
  cluster: string
  incident: Pick<Incident, 'id' | 'to' | 'severity'>
}) {
  const isDenied = useDenialReason('createSilence') !== null
  if (isDenied || incident.to !== null || incident.severity === 'info') return null
  return <LinkButton href={silenceHref(cluster, { cluster, incident: incident.id })}>Silence</LinkButton>
}
