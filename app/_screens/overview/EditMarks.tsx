'use client'

import { useMemo } from 'react'
import { useChartScope } from '@/app/_charts/ChartScope'
import { type PlacedMark, placeMarks } from '@/app/_charts/prepareMarks'
import { useWidth } from '@/app/_charts/useWidth'
import { formatTimestamp, plural } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { MarkTag } from '@/app/_ui/MarkTag'
import { Menu, MenuItem } from '@/app/_ui/Menu'
import { screenHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import type { ChangeEntry } from '@/lib/format/changeEntries'
import { rowIdOf } from '../history/changeId'
import { groupNameParts } from '../history/log/GroupParts'
import { editHref, editNameParts, editsOf } from './prepareEdits'
import { useLoadedChanges } from './useRecentChanges'

const APART_PX = 10

function markOf(cluster: string, entry: ChangeEntry) {
  const { change } = entry
  const { kind, name } = entry.kind === 'change' ? editNameParts(change) : groupNameParts(entry)
  const writer = writerOf(change)
  const label = `${kind ? `${kind} ` : ''}${entry.kind === 'change' && change.namespace ? `${change.namespace}/` : ''}${name}${writer ? `, by ${writer}` : ''}`
  return {
    id: rowIdOf(change),
    ms: Date.parse(change.at),
    kind: 'edit',
    label,
    href: editHref(cluster, entry),
  } as const
}

/** Marks the edits on the time axis. It draws what the list of recent changes has loaded, and sends no request of its own. */
export function EditMarks({ cluster }: { cluster: string }) {
  const { scale, gaps } = useChartScope()
  const shared = useSharedSearch()
  const { items, isLoading, completeFromMs, hasFailed } = useLoadedChanges(cluster)
  const [ref, widthPx] = useWidth<HTMLDivElement>()
  const marks = useMemo(() => editsOf(items).map((entry) => markOf(cluster, entry)), [cluster, items])
  // The unloaded changes of the first read are not edits.
  const recordedFromMs = gaps.find(({ kind, fromMs }) => kind === 'before' && fromMs <= scale.span.fromMs)?.toMs
  const missingFrom = Math.max(0, scale.positionOf(recordedFromMs ?? scale.span.fromMs))
  const missingTo = hasFailed || isLoading ? 1 : Math.min(1, scale.positionOf(completeFromMs))
  const isIncomplete = (missingTo - missingFrom) * widthPx > APART_PX
  const note = hasFailed ? 'Some edits could not be loaded' : 'Only History has all edits of the hatched time'
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <div className="edit-marks" role="group" aria-label="Edits">
      <span>
        <MarkTag kind="edit" /> Edits, with diffs
      </span>
      <div ref={ref}>
        {isIncomplete && (
          <div
            className="plot-gap"
            title={note}
            style={{ left: `${missingFrom * 100}%`, width: `${(missingTo - missingFrom) * 100}%` }}
          />
        )}
        {placeMarks(marks, scale, widthPx, APART_PX).map((placed) => (
          <EditMark key={placed.mark.id} {...placed} />
        ))}
      </div>
      {isIncomplete && !isLoading && (
        <a className="link edit-marks-more" href={screenHref(cluster, 'history', {}, shared)} title={note}>
          more edits
        </a>
      )}
    </div>
  )
}

function EditMark({ position, mark, merged }: PlacedMark<ReturnType<typeof markOf>>) {
  const { nowMs } = useRange()
  const place = { className: 'edit-mark', style: { left: `${position * 100}%` } }
  const time = formatTimestamp(mark.ms, nowMs)
  const label = merged.length === 1 ? `Edit at ${time}: ${mark.label}` : `${plural(merged.length, 'edit')} from ${time}`
  const symbol = <MarkTag kind="edit" />
  if (merged.length === 1)
    return (
      <a {...place} href={mark.href} title={label} aria-label={label}>
        {symbol}
      </a>
    )
  return (
    <Menu
      label={label}
      trigger={
        <button {...place} type="button" title={label} aria-label={label}>
          {symbol}
        </button>
      }
    >
      {merged.map((edit) => (
        <MenuItem key={edit.id} note={formatTimestamp(edit.ms, nowMs)} onSelect={() => goTo(edit.href)}>
          <span className="edit-choice">{edit.label}</span>
        </MenuItem>
      ))}
    </Menu>
  )
}
