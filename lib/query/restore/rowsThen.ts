import { ScopeError } from '../../core/errors'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { parseKey } from '../../kubernetes/decode/parseKey'
import type { ClusterRow, KeyAtRow, ValueRow } from '../../store/store'
import { prefixRange } from '../common/keyBytes'
import type { Scope } from '../common/scope'
import { prefixOf } from '../workloads/events'
import { recordedObject } from './recordedObject'

/** What is asked for, and the moment that it is asked of. */
export interface Then {
  readonly cluster: ClusterRow
  readonly moment: { readonly epoch: number; readonly revision: bigint }
  /** Where the keys stand; none for one key. */
  readonly places: readonly Place[]
  /** The one key that was asked for. */
  readonly row: ValueRow | null
  /** Only what belongs to this app. */
  readonly app: string | null
}

export interface Place {
  readonly from: Uint8Array
  readonly to: Uint8Array
  /** Only keys that are recorded as of it. */
  readonly namespace?: string
  /** Only volumes that a claim of it holds. */
  readonly volumesOf?: string
}

/** Keys asked for at once; their values are read one at a time. */
const keysPerPage = 500

export async function* rowsIn(
  scope: Scope,
  { cluster, moment }: Pick<Then, 'cluster' | 'moment'>,
  { namespace, ...range }: Place,
): AsyncGenerator<KeyAtRow> {
  const only = namespace === undefined ? {} : { namespaces: [namespace] }
  for (let afterKey: Uint8Array | null = null; ; ) {
    const page = { limit: keysPerPage, afterKey, ...only }
    const keys: KeyAtRow[] = await scope.reader.keysAt(cluster, moment.epoch, moment.revision, range, page)
    yield* keys
    afterKey = keys.at(-1)?.key ?? null
    if (keys.length < keysPerPage || afterKey === null) return
  }
}

/** The version of a key that was listed; null where retention removed it. */
export async function readRow(
  scope: Scope,
  { cluster, moment }: Pick<Then, 'cluster' | 'moment'>,
  { key, modRevision, unknown }: KeyAtRow,
): Promise<ValueRow | null> {
  if (unknown) return null
  const row = await scope.reader.valueAt(cluster, moment.epoch, key, modRevision)
  if (row === null)
    throw new ScopeError(
      'INTERNAL',
      `A key modified at revision ${modRevision} has no stored version at that revision.`,
    )
  return row
}

/** The key as it is now, or was when the record ended. */
interface Live {
  readonly isThere: boolean
  readonly object: JsonObject | null
}

export async function liveOf(scope: Scope, { cluster }: Pick<Then, 'cluster'>, row: ValueRow): Promise<Live> {
  const now = cluster.epochs.at(-1)
  if (now === undefined) return { isThere: false, object: null }
  const newest = await scope.reader.valueAt(cluster, now.epoch, row.key, now.storedRevision)
  if (newest === null || newest.op === 'delete') return { isThere: false, object: null }
  return { isThere: true, object: recordedObject(newest) }
}

/** A namespace with all that stands in it, and the volumes that its claims hold. Rejects with NOT_FOUND. */
export async function placeOfNamespace(
  scope: Scope,
  cluster: ClusterRow,
  moment: Then['moment'],
  namespace: string,
): Promise<readonly Place[]> {
  const everywhere = prefixRange('')
  const [first] = await scope.reader.keysAt(cluster, moment.epoch, moment.revision, everywhere, {
    limit: 1,
    afterKey: null,
    namespaces: [namespace],
  })
  const parsed = first === undefined ? null : parseKey(first.key, [])
  const prefix = first === undefined || parsed === null ? null : prefixOf({ ...parsed, key: first.key })
  if (prefix === null) {
    throw new ScopeError(
      'NOT_FOUND',
      `No objects are recorded in namespace ${namespace} at revision ${moment.revision}.`,
      {
        subject: 'namespace',
      },
    )
  }
  const own = prefixRange(`${prefix}namespaces/${namespace}`)
  return [
    { from: own.from, to: new Uint8Array([...own.from, 0]) },
    { ...everywhere, namespace },
    { ...prefixRange(`${prefix}persistentvolumes/`), volumesOf: namespace },
  ]
}
