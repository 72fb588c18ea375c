import { type Difference, differences } from '../../kubernetes/describe/differences'
import type { ObjectHistory } from '../objectHistory'
import type { Projection, Suspect } from '../suspects'

const maxDifferences = 200

/** Returns those differences of an edit that the object has at a revision, because no later edit has overwritten them. */
export async function survivingAt(
  history: ObjectHistory,
  { change, found }: Suspect,
  project: Projection,
  revision: bigint,
): Promise<readonly Difference[]> {
  if (revision < change.revision) return []
  const version = await history.at(change.key, revision)
  if (version?.revision === change.after?.revision) return found
  const written = change.after === null ? undefined : project(change.after.object)
  const present = version === null ? undefined : project(version.object)
  const later = differences(written, present, [], maxDifferences)
  return found.filter((own) => !later.some((other) => overwrites(other, own)))
}

function overwrites(later: Difference, own: Difference): boolean {
  if (!later.path.every((segment, at) => segment === own.path[at])) return false
  if (later.path.length < own.path.length || typeof own.after !== 'string' || typeof later.after !== 'string')
    return true
  // One value can be a whole file or a list of options, in which the later edit changes another part.
  const separator = own.after.trimEnd().includes('\n') ? '\n' : /[\s,;]+/
  const partsOf = (value: unknown) => new Set(typeof value === 'string' ? value.split(separator) : [])
  const before = partsOf(own.before)
  const after = partsOf(own.after)
  const present = partsOf(later.after)
  const added = after.difference(before)
  return added.size > 0 ? added.isDisjointFrom(present) : before.difference(after).isSubsetOf(present)
}
