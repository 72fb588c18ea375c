'use client'

import { useCluster } from '@/app/_client/queries'
import type { Change } from '@/lib/contract'
import type { ChangeEntry } from '@/lib/format/changeEntries'
import { useClusterOf } from '../log/useClusterOf'
import { MarkButton } from './MarkButton'
import { markOfRow } from './markOfRow'

const labels = { automation: 'Mark as automation…', notConfiguration: 'Not configuration…' }

export function MarkButtonOf({ cluster, changes }: { cluster: string; changes: readonly Change[] }) {
  const mark = markOfRow(changes, useCluster(cluster).data?.notConfiguration)
  return (
    mark && (
      <MarkButton cluster={cluster} {...mark}>
        {labels[mark.kind]}
      </MarkButton>
    )
  )
}

/** Offers the mark in the note of a folded row. */
export function MarkFromRow({ entry }: { entry: Pick<ChangeEntry, 'change' | 'changes'> }) {
  return (
    <div className="empty:hidden">
      <MarkButtonOf cluster={useClusterOf(entry.change)} changes={entry.changes} />
    </div>
  )
}
