'use client'

import { formatBytes, formatClockShort, formatCount } from '@/app/_client/format'
import { useApiItems } from '@/app/_client/useApi'
import { LoadingState } from '@/app/_ui/States'
import type { LedgerRow } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'

const ROWS = 5

/** Lists the resources and field managers with the most writes in the two minutes around a leader change. */
export function BusiestSections({ cluster, around }: { cluster: string; around: TimeSpan }) {
  const range = { from: String(around.fromMs), to: String(around.toMs), limit: ROWS }
  const resources = useApiItems('ledger', { cluster, by: 'resource', ...range })
  const managers = useApiItems('ledger', { cluster, by: 'manager', ...range })
  const times = `${formatClockShort(around.fromMs)} to ${formatClockShort(around.toMs)}`
  return (
    <>
      <Busiest title={`Busiest resources, ${times}`} rows={resources.data} none="plain keys" />
      <Busiest title={`Busiest writers, ${times}`} rows={managers.data} none="author unknown" />
    </>
  )
}

function Busiest({ title, rows, none }: { title: string; rows: readonly LedgerRow[] | undefined; none: string }) {
  return (
    <section aria-label={title}>
      <h3>{title}</h3>
      {rows === undefined ? (
        <LoadingState />
      ) : rows.length === 0 ? (
        <p className="incident-none">No writes are stored</p>
      ) : (
        <ul className="incident-busiest">
          {rows.map(({ label, changes, bytes, share }) => (
            <li key={label}>
              <span className="bar" aria-hidden="true">
                <i style={{ width: `${Math.min(1, share) * 100}%` }} />
              </span>
              {label === '' ? <span className="dim">{none}</span> : <code title={label}>{label}</code>}
              <b title="changes">{formatCount(changes)}</b>
              <span title="bytes written">{formatBytes(bytes)}</span>
            </li>
          ))}
        </ul>
      )}
    </section>
  )
}
