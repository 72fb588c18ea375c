import type { OperatorLogEntry } from '@/lib/contract'

export interface SettingChange {
  readonly field: string
  /** Null if the field was not set. */
  readonly from: string | null
  readonly to: string | null
}

/** Lists the fields that an entry changed. For a creation or deletion, that is every field that is set. */
export function changedFields({ before, after }: Pick<OperatorLogEntry, 'before' | 'after'>): readonly SettingChange[] {
  const names = new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})])
  return [...names]
    .map((field) => ({ field, from: textOf(before?.[field]), to: textOf(after?.[field]) }))
    .filter(({ from, to }) => from !== to)
}

function textOf(value: unknown): string | null {
  if (value === undefined || value === null) return null
  return typeof value === 'string' ? value : JSON.stringify(value)
}

export function verbOf({ kind, note, before, after }: OperatorLogEntry): string {
  if (kind === 'channel' && /^(a )?test /.test(note ?? '')) return 'tested'
  if (kind === 'unsealing') return 'requested'
  if (kind === 'repair') return 'completed'
  return before === null ? 'created' : after === null ? 'deleted' : 'changed'
}

/** Summarizes an entry in one line, such as "role viewer → editor; a new password". */
export function summarizeEntry(entry: OperatorLogEntry): string {
  const fields =
    entry.before === null || entry.after === null
      ? []
      : changedFields(entry).map(({ field, from, to }) => `${field} ${from ?? 'not set'} → ${to ?? 'not set'}`)
  return [...fields, ...(entry.note === null ? [] : [entry.note])].join('; ')
}
