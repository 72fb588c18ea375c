'use client'

import { showLine } from '@/app/_client/keyName'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { Panel } from '@/app/_ui/Panel'
import { MarkButton } from './MarkButton'

const kinds = [
  ['automation', 'Automation'],
  ['notConfiguration', 'Not configuration'],
] as const

/** Lists a cluster's marks, so that one whose rows are hidden can be undone. */
export function MarksPanel({ cluster }: { cluster: string }) {
  const { data } = useApi('corrections', useDenialReason('corrections') === null ? { cluster } : null)
  const marks = kinds.flatMap(([kind, label]) => data?.[kind].map((value) => ({ kind, label, value })) ?? [])
  if (marks.length === 0) return null
  return (
    <Panel title="Marked authors and prefixes">
      <ul className="grid gap-2">
        {marks.map(({ kind, label, value }) => (
          <li key={`${kind} ${value}`} className="flex items-center gap-3">
            <span className="min-w-0 flex-1 wrap-anywhere">
              <span className="mono">{showLine(value)}</span> <span className="mid">{label}</span>
            </span>
            <MarkButton cluster={cluster} kind={kind} values={[value]}>
              Undo…
            </MarkButton>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
