'use client'

import { formatShare } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApiItems } from '@/app/_client/useApi'
import { Chips } from '@/app/_ui/Chip'
import type { FilterActions } from '../filters/useHistoryFilters'

const MAX_SHOWN = 5
const titles = { resource: 'Writes by resource', manager: 'Writes by manager' } as const

interface WriteSharesProps {
  readonly cluster: string
  readonly by: keyof typeof titles
  readonly actions: FilterActions
}

/**
 * Shows the top sources of writes in percent. It shows no counts, because they are stored in 10-second buckets and
 * would not match the time range exactly.
 */
export function WriteShares({ cluster, by, actions }: WriteSharesProps) {
  const rows = useApiItems('ledger', { cluster, by, limit: 1000, ...useRange().params }).data ?? []
  const total = rows.reduce((sum, { changes }) => sum + changes, 0)
  const top = rows.filter(({ label }) => label !== '').sort((a, b) => b.changes - a.changes)
  if (top.length === 0) return null
  return (
    <Chips label={titles[by]}>
      <span className="dim text-xs">{titles[by]}</span>
      {top.slice(0, MAX_SHOWN).map(({ label, changes }) => (
        <button key={label} type="button" className="chip chip-toggle" onClick={() => actions.setList(by, [label])}>
          {label} <b>{formatShare(changes / total)}</b>
        </button>
      ))}
    </Chips>
  )
}
