'use client'

import { useCallback, useEffect, useState } from 'react'
import { rowIdOf } from '../changeId'
import { foldRows } from './foldRows'
import { type NamedEdits, namedFirst } from './namedFirst'
import type { GroupRow, LogRow } from './prepareRows'

/** Tracks which groups are open. The group of the selected change opens by itself, so that a link shows its row. */
export function useFolding(isPartial: boolean, named: NamedEdits | null, selectedId?: string) {
  const [opened, setOpened] = useState<ReadonlySet<string>>(new Set())
  useEffect(() => {
    if (selectedId !== undefined) setOpened((ids) => new Set(ids).add(selectedId))
  }, [selectedId])
  const fold = useCallback(
    (rows: readonly LogRow[]) => namedFirst(rows, named, (others) => foldRows(others, opened, isPartial)),
    [named, opened, isPartial],
  )
  const toggle = ({ entry, isOpen }: GroupRow) => {
    const ids = new Set(opened)
    if (isOpen) for (const change of entry.changes) ids.delete(rowIdOf(change))
    else ids.add(rowIdOf(entry.change))
    setOpened(ids)
  }
  return { fold, toggle }
}
