'use client'

import { useDenialReason } from '@/app/_client/session'
import { LinkButton } from '@/app/_ui/Button'
import { screenHref } from '@/lib/contract/plain'
import { type HistoryFilters, ruleSelectorOf } from './historyFilters'

/** Opens the rule editor with the filters of the change log. */
export function AlertOnFilters({ cluster, filters }: { cluster: string; filters: HistoryFilters }) {
  const where = ruleSelectorOf(filters)
  if (useDenialReason('createAlertRule') !== null || where === null) return null
  return (
    <LinkButton
      href={screenHref(cluster, 'alerts/rules/new', { where: JSON.stringify(where), only: cluster })}
      icon="alerts"
    >
      Alert on this
    </LinkButton>
  )
}
