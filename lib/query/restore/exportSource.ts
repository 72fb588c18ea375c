import type { InputOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { keyIfGiven, keyRange, prefixOf, prefixRange, textOfBytes } from '../../core/text/keyBytes'
import { withNamespaceObjects } from '../../history/changes/findChanges'
import { scopeNotice } from '../../history/common/recordedScope'
import { resolveCoveredPoint, resolvePoint } from '../../history/common/resolvePoint'
import type { Scope } from '../../history/common/scope'
import { requireCertain, type Uncertainty } from '../../history/common/uncertainty'
import type { ClusterRow } from '../../store/store'
import { keysUnder } from '../caveats/askedKeys'
import { staleCaveats } from '../caveats/gapCaveats'
import { readsKeysAt, readsState } from '../caveats/reads'
import { versionAt } from '../values/value'
import { type ExportTarget, namespaceSelections } from './exportTarget'
import { planRollback } from './plainRollback'
import { discardedEdits, editsAfter } from './singleChange'

export interface Export<Piece = string> {
  readonly fileName: string
  readonly mediaType: string
  /** The file in chunks. YAML and NDJSON have at most one key per chunk, and read keys as chunks are consumed. */
  readonly pieces: AsyncGenerator<Piece>
}

type Selection = Omit<InputOf<'export'>, 'format' | 'owned' | 'pinned' | 'lost'>

/** A rollback leaves heartbeats alone, and a manifest has no status. */
const restored = { significances: ['spec', 'metadata', 'status'] } as const
const edits = { significances: ['spec', 'metadata'], routine: 'all' } as const

export interface Source extends ExportTarget {
  /** Set for a list of keys at a time among unobserved changes. */
  readonly uncertain?: Uncertainty | undefined
  /** A label for the file name. */
  readonly what: string
}

export async function planTransaction(scope: Scope, cluster: ClusterRow, input: Selection) {
  if (cluster.source !== 'etcd' || input.namespace !== undefined || input.app !== undefined) {
    throw badRequest('format', 'The txn formats are for plain keys. Use yaml for Kubernetes objects.')
  }
  const key = onlyKey(input)
  const range = key === null ? prefixRange(prefixOf(input)) : keyRange(key)
  const point = await resolvePoint(scope, cluster, input.at, { epoch: input.epoch, range })
  // A version that a read of all keys found has its revision in the gap before that read.
  const version = point.uncovered && key && (await scope.reader.valueAt(cluster, point.epoch, key, point.revision))
  if (point.uncovered && String(version?.revision) !== input.at) throw point.uncovered
  await requireCertain(scope, cluster, point, key === null ? { keyRange: range, ...restored } : { key })
  // The current state must be fully recorded too. Otherwise, keys that are not recorded yet would count as absent.
  await resolveCoveredPoint(scope, cluster, 'now', { range })
  await readsState(scope, cluster, key === null ? keysUnder(input) : { key })
  const stale = await staleCaveats(scope, cluster, key ?? undefined, point)
  scope.caveats?.push(...stale)
  const plan = await planRollback(scope, cluster, { range, to: point, isOneKey: key !== null })
  const [undone] = key === null || plan.writes.length === 0 ? [] : await editsAfter(scope, cluster, { key, ...point })
  const discarded = undone && (await discardedEdits(scope, cluster, undone))
  const heading = [
    `etcdscope ${scope.version} rollback of cluster ${cluster.name}: review it before use`,
    ...[scopeNotice(cluster, point.epoch) ?? [], discarded ?? [], stale.map(({ text }) => text)].flat(),
  ]
  return { plan, heading, what: nameOf(range.from), point }
}

const hasPrefixIn = (input: Selection) => input.prefix !== undefined || input.prefixBase64 !== undefined

function onlyKey(input: Selection): Uint8Array | null {
  const key = keyIfGiven(input)
  if (key !== null && hasPrefixIn(input)) throw badRequest('prefix', 'Specify either key or prefix, not both.')
  return key
}

/** What is applied to a cluster needs a certain point. A list marks its uncertain keys instead. */
export async function exportSourceOf(
  scope: Scope,
  cluster: ClusterRow,
  input: Selection,
  isApplied = true,
): Promise<Source> {
  const key = onlyKey(input)
  if (input.namespace !== undefined && (key !== null || hasPrefixIn(input))) {
    throw badRequest('namespace', 'namespace cannot be combined with key or prefix.')
  }
  if (input.app !== undefined && input.namespace === undefined) {
    throw badRequest('namespace', 'namespace is required when app is specified.')
  }
  if (key === null) {
    const prefix = prefixOf(input)
    // Without a prefix, as in a namespace export, the range covers all keys.
    const range = prefixRange(prefix)
    const point = await resolveCoveredPoint(scope, cluster, input.at, { epoch: input.epoch, range })
    await readsKeysAt(scope, cluster, keysUnder(input), [{ ...point, at: input.at }])
    if (input.namespace === undefined) {
      if (isApplied) await requireCertain(scope, cluster, point, { keyRange: range, ...edits })
      return {
        cluster,
        point,
        uncertain: point.uncertain,
        selections: [range],
        row: null,
        app: null,
        what: nameOf(prefix),
      }
    }
    const { namespace, app = null } = input
    const ofNamespace = withNamespaceObjects({ namespaces: [namespace], ...edits })
    if (isApplied) for (const filter of ofNamespace) await requireCertain(scope, cluster, point, filter)
    const selections = await namespaceSelections(scope, cluster, point, namespace)
    const what = [namespace, app].filter((one) => one !== null).join('-')
    return { cluster, point, uncertain: point.uncertain, selections, row: null, app, what }
  }
  const { row, epoch, revision } = await versionAt(scope, cluster, key, input.at, { epoch: input.epoch })
  if (!row || row.op === 'delete') {
    throw new AppError('NOT_FOUND', `The key does not exist at revision ${revision}.`, { subject: 'key' })
  }
  return { cluster, point: { epoch, revision }, selections: [], row, app: null, what: nameOf(key) }
}

function nameOf(bytes: Uint8Array): string {
  return textOfBytes(bytes) ?? Buffer.from(bytes).toString('hex')
}

/** Builds a name that is safe in any file system and shell, such as `prod-registry-configmaps-shop-r1234`. */
export function fileStem(cluster: string, { what, point }: Pick<Source, 'what' | 'point'>): string {
  const plain = what.replace(/[^A-Za-z0-9._]+/g, '-').replace(/^[-.]+|[-.]+$/g, '')
  const named = plain === '' ? 'all-keys' : plain.slice(0, 120)
  return `${cluster}-${named}-${point.epoch === 1 ? '' : `e${point.epoch}`}r${point.revision}`
}
