import { intersect, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { align } from './align'
import { type VersionInContext, weightOf } from './matchWeight'
import { succeeded, type Write } from './writes'

/** The writes that could have produced each version of one object. */

export interface Candidates {
  /** The total weight of the best alignment. A higher score means that the writes explain more of the versions. */
  readonly score: number
  /** For each version, every write that matches it. */
  readonly matching: readonly (readonly Write[])[]
  /** For each version, the writes that remain once the order of all versions and requests is considered. */
  readonly remaining: readonly (readonly Write[])[]
}

/** `writes` must be sorted by start time. `windows[i]` is when the version in `steps[i]` could have been written. */
export function candidatesOf(
  steps: readonly VersionInContext[],
  writes: readonly Write[],
  windows: readonly TimeSpan[],
): Candidates {
  const bounds = tightenWindows(steps, writes, windows)
  const outlived = outlivedWrites(writes)
  const weighted = steps.map((step, index) => {
    const weights = new Map<Write, number>()
    for (const write of writes) {
      if (!overlaps(write.during, bounds[index] ?? write.during)) continue
      const weight = step.version.change.op === 'delete' && outlived.has(write) ? 0 : weightOf(step, write)
      if (weight > 0) weights.set(write, weight)
    }
    return weights
  })
  const useful = new Set(weighted.flatMap((weights) => [...weights.keys()]))
  // A slot is a position in the commit order. Concurrent writes can commit in any order, so a group of three gets three
  // slots, and any of the three writes can fill each slot.
  const slots = concurrentGroups(writes.filter((write) => useful.has(write))).flatMap((group) => group.map(() => group))
  const bestIn = (group: readonly Write[], weights: ReadonlyMap<Write, number>) =>
    group.reduce((best, write) => Math.max(best, weights.get(write) ?? 0), 0)
  const slotWeights = weighted.map((weights) => slots.map((group) => bestIn(group, weights)))
  const { score, slotsOf } = align(slotWeights, slots.length)
  const aligned = weighted.map((weights, index) =>
    [...new Set(slotsOf[index]?.map((slot) => slots[slot] ?? []))].flatMap((group) => {
      const best = bestIn(group, weights)
      return group.filter((write) => weights.get(write) === best)
    }),
  )
  return { score, matching: weighted.map((weights) => [...weights.keys()]), remaining: eliminate(aligned) }
}

/**
 * Narrows the time window of each version. If an update's audit event names a version, that version was current during
 * the request. So that version was written before the request ended, and the next one after the request began.
 */
function tightenWindows(
  steps: readonly VersionInContext[],
  writes: readonly Write[],
  windows: readonly TimeSpan[],
): TimeSpan[] {
  const indexOf = new Map(steps.map(({ version }, index) => [version.change.revision, index]))
  const bounds = [...windows]
  const limit = (index: number, { fromMs = -Infinity, toMs = Infinity }: Partial<TimeSpan>) => {
    const bound = bounds[index]
    if (bound !== undefined) bounds[index] = intersect(bound, { fromMs, toMs })
  }
  for (const { claim, during, effect } of writes.filter(succeeded)) {
    const index = claim !== null && 'revision' in claim && effect === 'update' ? indexOf.get(claim.revision) : undefined
    if (index === undefined) continue
    limit(index, { toMs: during.toMs })
    limit(index + 1, { fromMs: during.fromMs })
  }
  for (let index = 1; index < bounds.length; index++) limit(index, { fromMs: bounds[index - 1]?.fromMs ?? -Infinity })
  for (let index = bounds.length - 2; index >= 0; index--) limit(index, { toMs: bounds[index + 1]?.toMs ?? Infinity })
  return bounds
}

/** Returns the writes that cannot have removed the object, because a later request still found the object. */
function outlivedWrites(writes: readonly Write[]): ReadonlySet<Write> {
  const outlived = new Set<Write>()
  let [existedMs, createdMs] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY]
  for (const write of writes.toReversed()) {
    if (write.during.toMs < existedMs) outlived.add(write)
    if (write.effect === 'create') [existedMs, createdMs] = [Number.NEGATIVE_INFINITY, write.during.fromMs]
    else if (succeeded(write) && write.request.name !== '' && write.during.toMs < createdMs) {
      existedMs = Math.max(existedMs, write.during.fromMs)
    }
  }
  return outlived
}

function concurrentGroups(writes: readonly Write[]): Write[][] {
  const groups: Write[][] = []
  let endMs = Number.NEGATIVE_INFINITY
  for (const write of writes) {
    if (write.during.fromMs > endMs) groups.push([])
    groups.at(-1)?.push(write)
    endMs = Math.max(endMs, write.during.toMs)
  }
  return groups
}

/**
 * If a version has only one candidate write, removes that write from the candidates of the other versions. If a write
 * is the only candidate of two versions, both versions lose that write.
 */
function eliminate(candidates: readonly (readonly Write[])[]): (readonly Write[])[] {
  const needed = new Map<Write, number>()
  for (const [only, ...others] of candidates) {
    if (only !== undefined && others.length === 0) needed.set(only, (needed.get(only) ?? 0) + 1)
  }
  const next = candidates.map((writes) =>
    writes.filter((write) => (needed.get(write) ?? 0) < (writes.length === 1 ? 2 : 1)),
  )
  return next.some((writes, index) => writes.length !== candidates[index]?.length) ? eliminate(next) : next
}
