import type { RedactionRule } from '../../core/cluster/redactionRule'
import type { Scope } from '../../history/common/scope'
import { countPartsAt } from '../../kubernetes/redact/redactPaths'
import type { StoredValues } from '../../store/interfaces/redaction'
import type { ClusterRow } from '../../store/store'

/** Every checked version is decoded and masked, so the keys share this budget. */
const maxVersions = 300
/** With many keys, the first few get this many versions, and the rest get two, because the newest can be a deletion. */
const versionsOfFirstKeys = 20

interface PathMatches {
  checked: number
  /** The versions that contain the path. */
  matched: number
  /** Those among them that are redacted entirely, so that the path cannot be checked. */
  unreadable: number
  /** Those among them that are stored in clear text, or in a seal. */
  inClear: number
  isTruncated: boolean
}

/** Checks the newest versions of some keys. A value stays stored after its field or its key is deleted. */
export async function countPathMatches(
  { reader, signal, sealHasPath }: Scope,
  cluster: ClusterRow,
  path: NonNullable<RedactionRule['path']>,
  { examples, recordedKeys }: StoredValues,
): Promise<PathMatches> {
  const sum = { checked: 0, matched: 0, unreadable: 0, inClear: 0, isTruncated: recordedKeys > examples.length }
  const share = Math.max(versionsOfFirstKeys, Math.floor(maxVersions / examples.length))
  for (const [index, key] of examples.entries()) {
    const keysLeft = examples.length - index - 1
    const limit = Math.min(share, maxVersions - sum.checked - 2 * keysLeft)
    const changes = await reader.history(cluster, key, { limit, after: null })
    sum.isTruncated ||= changes.length === limit
    for (const { op, epoch, revision } of changes) {
      signal?.throwIfAborted()
      const row = op === 'delete' ? null : await reader.valueAt(cluster, epoch, key, revision)
      if (row === null) continue
      sum.checked++
      // A value that could not be parsed was redacted entirely and is stored as null. It always counts as a match.
      if (row.value !== null && countPartsAt(path, row.value) === 0) continue
      sum.matched++
      if (row.value === null) sum.unreadable++
      // Only a value that is stored in clear text has to be masked when it is read.
      if (row.isMasked) sum.inClear++
      // A seal that cannot be checked may have the field.
      else if (row.isSealed && ((await sealHasPath?.(cluster, row, path)) ?? true)) sum.inClear++
    }
  }
  return sum
}
