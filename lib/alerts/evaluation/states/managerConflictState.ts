import { contestedFieldsWithin, summarizeReversions } from '@/lib/query/changes/managerConflicts'
import type { RecordedState } from './state'

const cacheTtlMs = 60_000
type Conflicts = Awaited<ReturnType<typeof contestedFieldsWithin>>['fields']
const cache = new WeakMap<object, Map<string, { readonly atMs: number; readonly fields: Conflicts }>>()

/** Counts how often a field returned to an earlier value within the window. */
export const managerConflictState: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, { fromMs, toMs, windowMs, isNow }) {
    const readerCache = cache.get(reader) ?? new Map<string, { atMs: number; fields: Conflicts }>()
    cache.set(reader, readerCache)
    const id = `${cluster.id} ${windowMs}`
    const cached = readerCache.get(id)
    // In live mode, a result up to a minute old is accurate enough.
    const isFresh = isNow && cached !== undefined && toMs >= cached.atMs && toMs - cached.atMs < cacheTtlMs
    const fields = isFresh
      ? cached.fields
      : (await contestedFieldsWithin(reader, cluster, { fromMs: fromMs - windowMs, toMs })).fields
    if (!isFresh) readerCache.set(id, { atMs: toMs, fields })
    return ({ nowMs }) =>
      fields.flatMap(({ resource, namespace, name, field, writes }) => {
        const found = summarizeReversions(writes, { fromMs: nowMs - windowMs, toMs: nowMs })
        if (found === null) return []
        const labels = { resource, ...(namespace === null ? {} : { namespace }), name }
        return [
          { labels, value: found.turns, details: { field, managers: [...new Set(found.managers)].join(' and ') } },
        ]
      })
  },
}
