import { groupBy } from '../../core/groupBy'
import { hullOf, overlaps } from '../../core/time/timeSpan'
import type { VersionInContext } from './matchWeight'
import { type AuditedVersion, collectionOf, objectOf } from './versions'
import type { Write } from './writes'

/** `steps` are object versions in revision order. `writes` may have produced them, and are sorted by start time. */
export interface Sequence {
  readonly steps: readonly VersionInContext[]
  readonly writes: readonly Write[]
}

/** Longer sequences are split, because alignment needs time and memory for every pair of a version and a write. */
const maxSteps = 100

/**
 * Builds one sequence per object, plus one per resource and namespace for creations that no create request names. The
 * extra sequences are needed because the audit log has no object name for a `generateName` request.
 */
export function sequencesOf(versions: readonly AuditedVersion[], writes: readonly Write[]): Sequence[] {
  const sorted = writes.toSorted(
    (a, b) => a.during.fromMs - b.during.fromMs || a.request.id.localeCompare(b.request.id),
  )
  const byObject = groupBy(sorted, ({ request }) => objectOf(request))
  const unnamedOf = (collection: string, isCreate: boolean) =>
    (byObject.get(`${collection} `) ?? []).filter(({ effect }) => (effect === 'create') === isCreate)

  const generated: AuditedVersion[] = []
  const sequences = [...groupBy(versions, ({ change }) => objectOf(change))].flatMap(([object, groupVersions]) => {
    const named = byObject.get(object) ?? []
    const isNamed = named.some(({ effect }) => effect === 'create')
    if (!isNamed) generated.push(...groupVersions.filter(({ change }) => change.op === 'create'))
    const steps = groupVersions
      .map(
        (version, index): VersionInContext => ({
          version,
          previous: groupVersions[index - 1],
          next: groupVersions[index + 1],
          wasTerminating: undefined,
        }),
      )
      .filter(({ version }) => isNamed || version.change.op !== 'create')
    const isDeleted = groupVersions.some(({ change, startsDeletion: isMark }) => isMark || change.op === 'delete')
    const collectionDeletes =
      isDeleted && groupVersions[0] !== undefined ? unnamedOf(collectionOf(groupVersions[0].change), false) : []
    const sorted = [...named, ...collectionDeletes].sort((a, b) => a.during.fromMs - b.during.fromMs)
    return split(steps, sorted)
  })
  generated.sort((a, b) => Number(a.change.revision - b.change.revision))
  for (const [collection, groupVersions] of groupBy(generated, ({ change }) => collectionOf(change))) {
    const steps = groupVersions.map(
      (version): VersionInContext => ({ version, previous: undefined, next: undefined, wasTerminating: undefined }),
    )
    sequences.push(...split(steps, unnamedOf(collection, true)))
  }
  return sequences
}

/**
 * Splits a long sequence. Each part keeps every write that overlaps it in time. Extra writes can make a result
 * ambiguous, but not wrong.
 */
function split(steps: readonly VersionInContext[], writes: readonly Write[]): Sequence[] {
  const parts: Sequence[] = []
  for (let from = 0; from < steps.length; from += maxSteps) {
    const part = steps.slice(from, from + maxSteps)
    const span = hullOf(part.map(({ version }) => version.possible))
    parts.push({ steps: part, writes: writes.filter(({ during }) => overlaps(during, span)) })
  }
  return parts
}
