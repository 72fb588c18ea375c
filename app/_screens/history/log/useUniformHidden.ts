'use client'

import { useMemo } from 'react'
import type { Column } from '@/app/_ui/DataTable'
import type { Change } from '@/lib/contract'
import { typeLabelOf } from '@/lib/format/changeLabels'
import type { LogRow } from './prepareRows'

/** Hides Action and Type by default while they say the same in every row. The author stays, because no other cell implies it. */
export function useUniformHidden(columns: readonly Column<LogRow>[], changes: readonly Change[] = []) {
  const hasOneOp = new Set(changes.map(({ op }) => op)).size <= 1
  const hasOneType = new Set(changes.map(typeLabelOf)).size <= 1
  return useMemo(
    () =>
      columns.map((column) =>
        (column.id === 'op' && hasOneOp) || (column.id === 'change' && hasOneType)
          ? { ...column, optional: true }
          : column,
      ),
    [columns, hasOneOp, hasOneType],
  )
}
