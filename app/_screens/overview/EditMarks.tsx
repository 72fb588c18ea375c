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
import { type CountedEdits, useCountedEdits } from './useCountedEdits'
import { useOpen } from './useOpen'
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

/** Marks the edits on the time axis. Those that the list of recent changes has loaded are named, and the others counted. */
export function EditMarks({ cluster }: { cluster: string }) {
  const { scale, gaps } = useChartScope()
  const shared = useSharedSearch()
  const { items, isLoading, completeFromMs, hasFailed: hasListFailed } = useLoadedChanges(cluster)
  const [ref, widthPx] = useWidth<HTMLDivElement>()
  // The changes of the first read are not edits.
  const recordedFromMs = gaps.find(({ kind, fromMs }) => kind === 'before' && fromMs <= scale.span.fromMs)?.toMs
  const unloaded = { fromMs: recordedFromMs ?? scale.span.fromMs, toMs: completeFromMs }
  const counted = useCountedEdits(cluster, isLoading ? null : unloaded, items)
  const marks = useMemo(() => editsOf(items).map((entry) => markOf(cluster, entry)), [cluster, items])
  const hasFailed = hasListFailed || counted.hasFailed
  const missingFrom = Math.max(0, scale.positionOf(unloaded.fromMs))
  const missingTo = hasListFailed || isLoading ? 1 : Math.min(1, scale.positionOf(completeFromMs))
  const isIncomplete = (hasFailed || isLoading || counted.isLoading) && (missingTo - missingFrom) * widthPx > APART_PX
  const note = hasFailed ? 'Some edits could not be loaded' : 'Loading the edits'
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
        {placeMarks(counted.marks, scale, widthPx, APART_PX).map((placed) => (
          <CountedMark key={placed.mark.id} cluster={cluster} {...placed} />
        ))}
        {placeMarks(marks, scale, widthPx, APART_PX).map((placed) => (
          <EditMark key={placed.mark.id} {...placed} />
        ))}
      </div>
      {isIncomplete && hasFailed && (
        <a className="link edit-marks-more" href={screenHref(cluster, 'history', {}, shared)} title={note}>
          more edits
        </a>
      )}
    </div>
  )
}

function CountedMark({ cluster, position, mark, merged }: PlacedMark<CountedEdits> & { cluster: string }) {
  const { nowMs } = useRange()
  const { open } = useOpen(cluster)
  const span = { fromMs: Math.min(...merged.map(({ ms }) => ms)), toMs: Math.max(...merged.map(({ toMs }) => toMs)) }
  const changes = merged.reduce((sum, one) => sum + one.changes, 0)
  const label = `${plural(changes, 'change')} to configuration from ${formatTimestamp(mark.ms, nowMs)}`
  return (
    <button
      className="edit-mark"
      style={{ left: `${position * 100}%` }}
      type="button"
      title={label}
      aria-label={label}
      onClick={() => open('history', span)}
    >
      <MarkTag kind="edit" />
    </button>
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
