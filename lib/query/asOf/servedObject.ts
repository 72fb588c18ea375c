import { timeOf } from '../../core/time/instant'
import { keptContentAt } from '../../history/common/keptValue'
import type { Scope } from '../../history/common/scope'
import { bufferOf, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { metadataOf } from '../../kubernetes/decode/identity'
import { recogniseValue } from '../../kubernetes/decode/recogniseValue'
import { objectIn } from '../../kubernetes/dependencies/paths'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { entryPlaceholders, hasPlaceholder } from '../../kubernetes/redact/placeholder'
import { inStableVersion } from '../../kubernetes/restore/toServedVersion'
import type { ClusterRow, ValueRow } from '../../store/store'
import { withTypedPlaceholders } from './typedPlaceholders'

/** Turns a stored version into the object that an API server returned for it, as far as that is known. */

export interface ServedObject {
  readonly object: JsonObject
  readonly incomplete: boolean
}

/** Returns null if the value is redacted as a whole, encrypted or not an object. */
export function decodedObject({ value, revision, isSealed }: ValueRow): ServedObject | null {
  if (value === null) return null
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes') return null
  const isRedacted = hasPlaceholderIn(bufferOf(value))
  const stable = inStableVersion(recognised.object)
  const object = withDefaults(isRedacted ? withTypedPlaceholders(stable) : stable)
  return {
    object: { ...object, metadata: { ...metadataOf(object), resourceVersion: String(revision) } },
    incomplete: recognised.note !== null || Boolean(isSealed) || isRedacted,
  }
}

/** The search for bytes saves most values their conversion to text. */
const hasPlaceholderIn = (value: Buffer) =>
  value.includes(' B, fingerprint ') && hasPlaceholder(value.toString('latin1'))

/** A new claim is stored without its status, which the API server fills in on each read. */
function withDefaults(object: JsonObject): JsonObject {
  if (object.kind !== 'PersistentVolumeClaim' || object.apiVersion !== 'v1') return object
  return { ...object, status: { phase: 'Pending', ...objectIn(object, 'status') } }
}

/** Builds an object whose value is not available from its key, and from what is kept of a Secret. */
export async function outlineOf(scope: Scope, cluster: ClusterRow, row: ValueRow): Promise<ServedObject> {
  const fingerprint = row.fingerprint && readFingerprint(row.fingerprint)
  const entries = Object.entries((fingerprint && entryPlaceholders(fingerprint)) ?? {})
  const first = await keptContentAt(scope.reader, cluster, row.epoch, row.key, row.createRevision)
  // A version that a read of all keys found can be older than its time.
  const isCreationSeen = first?.op === 'create' && first.origin === 'watch'
  const metadata = {
    name: row.name,
    ...(row.namespace !== null && { namespace: row.namespace }),
    resourceVersion: String(row.revision),
    ...(isCreationSeen && { creationTimestamp: timeOf(first.atMs).replace(/\.\d+/, '') }),
    ...fingerprint?.secret?.metadata,
  }
  const data = Object.fromEntries(entries.map(([name, text]) => [name, btoa(text)]))
  return { object: { ...fingerprint?.secret, metadata, ...(entries.length > 0 && { data }) }, incomplete: true }
}
