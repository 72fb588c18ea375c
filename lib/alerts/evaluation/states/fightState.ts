import { contestsWithin, turnsOf } from '@/lib/query/changes/fights'
import type { RecordedState } from './state'

const keptForMs = 60_000
type Contests = Awaited<ReturnType<typeof contestsWithin>>['contests']
const kept = new WeakMap<object, Map<string, { readonly atMs: number; readonly contests: Contests }>>()

/** Counts how often a field returned to an earlier value within the window. */
export const writersFight: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, { fromMs, toMs, windowMs, isNow }) {
    const own = kept.get(reader) ?? new Map<string, { atMs: number; contests: Contests }>()
    kept.set(reader, own)
    const id = `${cluster.id} ${windowMs}`
    const known = own.get(id)
    // In live mode, a result up to a minute old is accurate enough.
    const isFresh = isNow && known !== undefined && toMs >= known.atMs && toMs - known.atMs < keptForMs
    const contests = isFresh
      ? known.contests
      : (await contestsWithin(reader, cluster, { fromMs: fromMs - windowMs, toMs })).contests
    if (!isFresh) own.set(id, { atMs: toMs, contests })
    return ({ nowMs }) =>
      contests.flatMap(({ resource, namespace, name, field, writes }) => {
        const found = turnsOf(writes, { fromMs: nowMs - windowMs, toMs: nowMs })
        if (found === null) return []
        const labels = { resource, ...(namespace === null ? {} : { namespace }), name }
        return [
          { labels, value: found.turns, details: { field, managers: [...new Set(found.managers)].join(' and ') } },
        ]
      })
  },
}
