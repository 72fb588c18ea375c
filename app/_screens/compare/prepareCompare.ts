import { formatCount } from '@/app/_client/format'
import type { CompareItem } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

const defaultOpLabels = { create: 'created', update: 'changed', delete: 'deleted' } as const

/** Labels for the three kinds of difference when two environments are compared. */
export const environmentOpLabels = ([from, to]: readonly string[]) => ({
  create: `only in ${to}`,
  update: 'different',
  delete: `only in ${from}`,
})

/** Formats "14 created, 3 changed, 2 deleted", omitting zero counts. `more` means that not all pages are loaded. */
export function formatCounts(
  items: readonly CompareItem[],
  more: boolean,
  labels: Readonly<Record<'create' | 'update' | 'delete', string>> = defaultOpLabels,
): string {
  const parts = (['create', 'update', 'delete'] as const).flatMap((op) => {
    const count = items.filter((item) => item.op === op).length
    return count === 0 ? [] : [`${formatCount(count)} ${labels[op]}`]
  })
  const unknown = items.filter(({ op }) => op === 'unknown').length
  if (unknown > 0) parts.push(`${formatCount(unknown)} unknown`)
  if (parts.length === 0) return more ? 'No difference so far' : 'No difference'
  return `${more ? 'At least ' : ''}${parts.join(', ')}`
}

/** Returns an ID that is unique within one comparison. */
export const itemId = (item: CompareItem): string => item.key ?? `base64 ${item.keyBase64}`

/** A row of the comparison of two environments. */
export interface FieldRow {
  /** The first row of an item has the item's ID. */
  readonly id: string
  readonly item: CompareItem
  readonly label: string
  /** The value in each environment, or null where it is absent. Empty for a row that is only a remark. */
  readonly values: readonly (string | null)[]
}

/** Gives each differing field a row. An item without fields has one row, with its summary. */
export function fieldRowsOf(item: CompareItem): FieldRow[] {
  const presence = { create: [null, 'present'], delete: ['present', null], update: [], unknown: [] }[item.op]
  const fields = (item.fields ?? []).map(({ path, from, to }) => ({ label: path, values: [from, to] }))
  const rows = fields.length === 0 ? [{ label: item.summary, values: presence }] : fields
  const more = item.hasMoreFields ? [{ label: 'and more fields', values: [] }] : []
  return [...rows, ...more].map((row, at) => ({ ...row, item, id: at === 0 ? itemId(item) : `${itemId(item)}\n${at}` }))
}

/**
 * Links to the key's history page, with its two versions selected and the older version as "From". If the key exists on
 * only one side of the comparison, only that version is selected.
 */
export function itemHref(
  cluster: string,
  item: CompareItem,
  epochs: { readonly from: number; readonly to: number; readonly newest: number },
  shared: string,
): string {
  const ends = [
    { epoch: epochs.from, revision: item.fromRevision },
    { epoch: epochs.to, revision: item.toRevision },
  ].flatMap(({ epoch, revision }) => (revision === null ? [] : [{ epoch, revision }]))
  const [older, newer] = ends.sort((a, b) => a.epoch - b.epoch || Number(BigInt(a.revision) - BigInt(b.revision)))
  const text = (end: { epoch: number; revision: string }) =>
    end.epoch === epochs.newest ? end.revision : `e${end.epoch}-${end.revision}`
  return objectHref(
    cluster,
    item,
    newer === undefined ? { to: older && text(older) } : { from: older && text(older), to: text(newer) },
    shared,
  )
}
