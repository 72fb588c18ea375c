import type { TreeRow } from './prepareTree'

/** The action for a key press in the tree. See https://www.w3.org/WAI/ARIA/apg/patterns/treeview/. */
export type TreeAction =
  | { readonly kind: 'move'; readonly index: number }
  | { readonly kind: 'open' | 'close'; readonly row: TreeRow & { kind: 'branch' } }
  | { readonly kind: 'choose'; readonly row: TreeRow }

const PAGE_ROWS = 15

export function treeActionForKey(rows: readonly TreeRow[], index: number, key: string): TreeAction | null {
  const row = rows[index]
  const to = (target: number): TreeAction | null => {
    const within = Math.min(rows.length - 1, Math.max(0, target))
    return rows.length === 0 || within === index ? null : { kind: 'move', index: within }
  }
  switch (key) {
    case 'ArrowDown':
      return to(index + 1)
    case 'ArrowUp':
      return to(index - 1)
    case 'PageDown':
      return to(index + PAGE_ROWS)
    case 'PageUp':
      return to(index - PAGE_ROWS)
    case 'Home':
      return to(0)
    case 'End':
      return to(rows.length - 1)
    case 'ArrowRight':
      if (row?.kind !== 'branch') return null
      return row.open ? to(index + 1) : { kind: 'open', row }
    case 'ArrowLeft':
      if (row === undefined) return null
      return row.kind === 'branch' && row.open ? { kind: 'close', row } : to(parentIndex(rows, index) ?? index)
    case 'Enter':
    case ' ':
      return row === undefined ? null : { kind: 'choose', row }
    default:
      return null
  }
}

export function parentIndex(rows: readonly TreeRow[], index: number): number | null {
  const depth = rows[index]?.depth ?? 1
  for (let i = index - 1; i >= 0; i--) if ((rows[i]?.depth ?? depth) < depth) return i
  return null
}

/** Finds the next row after `index` whose name starts with the typed text, wrapping around. */
export function findTyped(rows: readonly TreeRow[], index: number, typed: string): number | null {
  const wanted = typed.toLowerCase()
  // The first letter moves to the next match. Further letters refine the search and may match the current row.
  const first = typed.length > 1 ? index : index + 1
  for (let i = 0; i < rows.length; i++) {
    const at = (first + i + rows.length) % rows.length
    const row = rows[at]
    if (row !== undefined && 'node' in row && row.node.label.text.toLowerCase().startsWith(wanted)) return at
  }
  return null
}
