import type { RedactionRule } from '../../core/cluster/redactionRule'
import { countPartsAt } from '../../kubernetes/redact/redactPaths'
import type { StoredValues } from '../../store/interfaces/redaction'
import type { ClusterRow } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import type { Scope } from '../common/scope'

/** Every checked version is decoded and masked, so the keys share this budget. */
const maxVersions = 500
const minVersionsPerKey = 10

interface PathMatches {
  checked: number
  /** The versions that contain the path. */
  matched: number
  /** Those among them that are stored in clear text. */
  inClear: number
  isTruncated: boolean
}

/** Checks the newest versions of some keys. A value stays stored after its field or its key is deleted. */
export async function countPathMatches(
  { reader, signal }: Scope,
  cluster: ClusterRow,
  path: NonNullable<RedactionRule['path']>,
  { examples, recordedKeys }: StoredValues,
): Promise<PathMatches> {
  const sum = { checked: 0, matched: 0, inClear: 0, isTruncated: recordedKeys > examples.length }
  const limit = Math.max(minVersionsPerKey, Math.floor(maxVersions / examples.length))
  for (const key of examples) {
    signal?.throwIfAborted()
    const changes = await reader.history(cluster, key, { limit: limit + 1, after: null })
    sum.isTruncated ||= changes.length > limit
    const writes = changes.slice(0, limit).filter(({ op }) => op !== 'delete')
    await mapInBatches(writes, async ({ epoch, revision }) => {
      const row = await reader.valueAt(cluster, epoch, key, revision)
      if (row === null) return
      sum.checked++
      // A value that could not be parsed was redacted entirely and is stored as null. It always counts as a match.
      if (row.value !== null && countPartsAt(path, row.value) === 0) return
      sum.matched++
      // Only a value that is stored in clear text has to be masked when it is read.
      if (row.isMasked) sum.inClear++
    })
    await new Promise(setImmediate)
  }
  return sum
}
