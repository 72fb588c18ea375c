import { entriesOf, isOfNewKeys, mayContinue } from '@/lib/format/changeEntries'
import { mostImportantFirst } from '@/lib/format/operationOrder'
import { rowIdOf } from '../changeId'
import type { LogRow } from './prepareRows'

/**
 * Replaces the rows of each operation, series and run of repeated writes with one row. A group is open if `opened` has the ID of
 * any of its changes, so it stays open while it grows. `isPartial` is true if older changes are not loaded.
 */
export function foldRows(rows: readonly LogRow[], opened: ReadonlySet<string>, isPartial: boolean): readonly LogRow[] {
  const changes = rows.flatMap((row) => (row.kind === 'change' ? row.change : []))
  const entries = new Map(entriesOf(changes).map((entry) => [entry.change, entry]))
  return rows.flatMap((row): LogRow | LogRow[] => {
    if (row.kind !== 'change') return row
    const entry = entries.get(row.change)
    if (entry === undefined) return []
    if (entry.kind === 'change') return row
    const id = `group-${rowIdOf(entry.changes.at(-1) ?? entry.change)}`
    const opener = opened.size === 0 ? undefined : entry.changes.find((change) => opened.has(rowIdOf(change)))
    const isOpen = opener !== undefined
    const isMinimum = isPartial && mayContinue(entry, changes.at(-1))
    const group: LogRow = { kind: 'group', id, entry, isOpen, isMinimum }
    if (!isOpen) return group
    // A note can have an open dialog, so its ID must not change when the group's oldest change leaves the range.
    const hasNote = ['rewrites', 'operation'].includes(entry.kind) || isOfNewKeys(entry)
    const note: LogRow[] = hasNote ? [{ kind: 'note', id: `note-${rowIdOf(opener)}`, entry }] : []
    const ordered =
      entry.kind === 'operation'
        ? mostImportantFirst(entry.changes, ({ grouping }) => grouping?.operation)
        : entry.changes
    const members = ordered.map((change): LogRow => ({ kind: 'change', id: rowIdOf(change), change, isMember: true }))
    return [group, ...note, ...members]
  })
}
