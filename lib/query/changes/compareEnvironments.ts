import { z } from 'zod'
import { describeBetween } from '../../applications/betweenEnvironments'
import type { AnswerOf, CompareItem, InputOf } from '../../contract'
import { keyFieldsOf, prefixRange } from '../../core/text/keyBytes'
import { timeOrNull } from '../../core/time/instant'
import { releasePrefix } from '../../explain/rules/release'
import { addCaveat, ofCluster } from '../../history/common/caveats'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { digits, readCursor, writeCursor } from '../../history/common/pageCursor'
import { isOfApp, recordedObject } from '../../history/common/recordedObject'
import { recordedIn } from '../../history/common/recordedScope'
import { type ResolvedPoint, resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { requireCertain } from '../../history/common/uncertainty'
import { notComparedOf } from '../../history/values/redactedCopies'
import { parseKey } from '../../kubernetes/decode/parseKey'
import { isShortLivedResource } from '../../kubernetes/restore/restoreOrder'
import type { ClusterRow, KeyAtRow, ValueRow } from '../../store/store'
import { readsKeysAt } from '../caveats/reads'
import { readRow } from '../restore/exportTarget'
import type { Environment } from '../values/counterparts'
import { userSpecifiedFields } from '../values/withoutServerFields'
import { isSession } from './isSession'

/**
 * Compares two environments, each at its own point in history, by merging their keys in key order. UIDs, addresses and
 * timestamps differ in every object, so only the user-specified fields of Kubernetes objects are compared. Objects
 * created by an owner or the control plane are omitted.
 */

const epochShape = z.number().int().min(0)
const cursorShape = z.tuple([epochShape, digits, epochShape, digits, z.string().regex(/^[A-Za-z0-9_-]*$/)])
/** A page ends after this many keys, even if none of them differs. */
const keysPerPage = 4_000
const batchSize = 500

interface Side extends Environment {
  readonly cluster: ClusterRow
  readonly point: { readonly epoch: number; readonly revision: bigint }
}

export async function compareEnvironments(
  scope: Scope,
  input: InputOf<'compare'>,
  [first, second]: readonly [Environment, Environment],
): Promise<AnswerOf<'compare'>> {
  const cursor = readCursor(input.cursor, 'compare-clusters', cursorShape)
  const resolveSide = async (environment: Environment, name: string, parameter: 'from' | 'to', at: number) => {
    const cluster = await clusterOf(scope, name)
    const pinned = cursor && { epoch: Number(cursor[at]), revision: BigInt(cursor[at + 1] ?? 0) }
    const epoch = parameter === 'from' ? input.epoch : undefined
    const range = prefixRange(environment.prefix)
    const keys = { ...(environment.prefix.length > 0 && { keyRange: range }), ...namespaceOf(environment) }
    const point: ResolvedPoint | Side['point'] =
      pinned ?? (await resolveCoveredPoint(scope, cluster, input[parameter], { parameter, epoch, range }))
    if ('uncertain' in point)
      await requireCertain(scope, cluster, point, { ...keys, significances: ['spec', 'metadata'] }, parameter)
    await ofCluster(scope, name, (own) =>
      readsKeysAt(own, cluster, keys, [{ epoch: point.epoch, revision: point.revision, at: input[parameter] }]),
    )
    return { ...environment, cluster, point }
  }
  const from: Side = await resolveSide(first, input.cluster, 'from', 0)
  const to: Side = await resolveSide(second, input.with ?? input.cluster, 'to', 2)
  const inScope = [from, to].map(({ cluster, point }) => recordedIn(scope, cluster, [point.epoch]))
  const items: CompareItem[] = []
  const notCompared = new Set<string>()
  let afterKey: Uint8Array | null = cursor === null ? null : Buffer.from(cursor[4], 'base64url')
  let examined = 0
  let ended = false
  while (!ended && items.length < input.limit && examined < keysPerPage) {
    const here = await keysOf(scope, from, afterKey)
    const there = await keysOf(scope, to, afterKey && to.keyFor(afterKey))
    if (afterKey === null && (input.withNamespace ?? input.withPrefix) !== undefined) {
      const empty = here.length === 0 ? from : there.length === 0 ? to : null
      if (empty !== null) addCaveat(scope, 'scope', `No key is recorded in ${empty.name}. Check its spelling.`)
    }
    const batch = pairByKey(here, there, from.keyFor)
    ended = batch.isLastBatch
    for (const pair of batch.pairs) {
      if (items.length >= input.limit) {
        ended = false
        break
      }
      const keys = [pair.key, to.keyFor(pair.key)] as const
      const isRecorded = keys.every((key, side) => inScope[side]?.(key))
      const item = isRecorded ? await itemOf(scope, [from, to], keys, pair, input.app, notCompared) : null
      if (item !== null) items.push(item)
      afterKey = pair.key
      examined++
    }
    scope.signal?.throwIfAborted()
    await new Promise(setImmediate)
  }
  return {
    from: await pointItem(scope, from),
    to: await pointItem(scope, to),
    names: [from.name, to.name],
    items,
    ...(notCompared.size > 0 && { notCompared: [...notCompared] }),
    nextCursor:
      ended || afterKey === null
        ? null
        : writeCursor('compare-clusters', [
            ...[from, to].flatMap(({ point }) => [point.epoch, String(point.revision)]),
            Buffer.from(afterKey).toString('base64url'),
          ]),
  }
}

const namespaceOf = ({ namespace }: Environment) => (namespace === undefined ? {} : { namespaces: [namespace] })

/** The next batch of an environment's keys. A namespace's own object is not in the namespace, but belongs to it. */
async function keysOf({ reader }: Scope, side: Side, afterKey: Uint8Array | null): Promise<readonly KeyAtRow[]> {
  const {
    cluster,
    namespace,
    point: { epoch, revision },
  } = side
  const range = prefixRange(side.prefix)
  const page = { limit: batchSize, afterKey, withUnknown: true, ...namespaceOf(side) }
  const rows = await reader.keysAt(cluster, epoch, revision, range, page)
  if (namespace === undefined) return rows
  const filter = { epoch, keyRange: range, resources: ['namespaces'], name: namespace }
  const [own] = await reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
  if (own === undefined || (afterKey !== null && Buffer.compare(own.key, afterKey) <= 0)) return rows
  const ownRange = { from: own.key, to: new Uint8Array([...own.key, 0]) }
  const ownRows = await reader.keysAt(cluster, epoch, revision, ownRange, {
    limit: 1,
    afterKey: null,
    withUnknown: true,
  })
  return [...rows, ...ownRows].sort((a, b) => Buffer.compare(a.key, b.key)).slice(0, batchSize)
}

async function pointItem(scope: Scope, { cluster, point }: Side) {
  const atMs = await scope.reader.timeOf(cluster, point.epoch, point.revision)
  return { epoch: point.epoch, revision: String(point.revision), at: timeOrNull(atMs) }
}

interface Pair {
  /** As the first environment has it, or would have it. */
  readonly key: Uint8Array
  readonly from: KeyAtRow | undefined
  readonly to: KeyAtRow | undefined
}

/**
 * Pairs two sorted batches by key. Keys beyond the last key of a full batch are left for the next call, because their
 * counterparts may be in the next batch.
 */
export function pairByKey(
  from: readonly KeyAtRow[],
  to: readonly KeyAtRow[],
  keyInFrom = (key: Uint8Array) => key,
): { readonly pairs: readonly Pair[]; readonly isLastBatch: boolean } {
  const keyed = {
    from: from.map((row) => ({ key: row.key, row })),
    to: to.map((row) => ({ key: keyInFrom(row.key), row })),
  }
  const ends = Object.values(keyed).flatMap((rows) => (rows.length < batchSize ? [] : (rows.at(-1)?.key ?? [])))
  const bound = ends.length === 0 ? null : ends.reduce((a, b) => (Buffer.compare(a, b) < 0 ? a : b))
  const pairs = new Map<string, Pair>()
  for (const side of ['from', 'to'] as const) {
    for (const { key, row } of keyed[side]) {
      if (bound !== null && Buffer.compare(key, bound) > 0) break
      const name = Buffer.from(key).toString('latin1')
      pairs.set(name, { from: undefined, to: undefined, ...pairs.get(name), key, [side]: row })
    }
  }
  return { pairs: [...pairs.values()].sort((a, b) => Buffer.compare(a.key, b.key)), isLastBatch: bound === null }
}

/** Adds to `notCompared` what it cannot know about the pair. */
async function itemOf(
  scope: Scope,
  sides: readonly [Side, Side],
  keys: readonly [Uint8Array, Uint8Array],
  pair: Pair,
  app: string | undefined,
  notCompared: Set<string>,
): Promise<CompareItem | null> {
  if (sides.some(({ cluster }) => isShortLivedResource(pair.key, kubernetesPrefixesOf(scope, cluster)))) return null
  const [before, after] = await Promise.all(
    ([pair.from, pair.to] as const).map((row, i) =>
      row === undefined ? null : readRow(scope, sides[i as 0 | 1], row),
    ),
  )
  const isUnknown = (pair.from !== undefined && before === null) || (pair.to !== undefined && after === null)
  const known = after ?? before ?? null
  if (known === null && !isUnknown) return null
  if (app !== undefined && !isUnknown && ![before, after].some((row) => row && isOfApp(row, app))) return null
  const key = keys[pair.from === undefined ? 1 : 0]
  const named = before ?? after ?? parseKey(key, kubernetesPrefixesOf(scope, sides[0].cluster))
  const unseen = notComparedOf(before, after)
  if (unseen !== null) notCompared.add(unseen)
  const isInBoth = before !== null && after !== null
  const described = isUnknown
    ? unknownDifference
    : describeBetween(sides, sideOf(sides[0], before, isInBoth), sideOf(sides[1], after, isInBoth))
  if (described === null) return null
  return {
    ...keyFieldsOf(key),
    keys: keys.map(keyFieldsOf),
    op: isUnknown ? 'unknown' : before === null ? 'create' : after === null ? 'delete' : 'update',
    fromRevision: pair.from?.modRevision ? String(pair.from.modRevision) : null,
    toRevision: pair.to?.modRevision ? String(pair.to.modRevision) : null,
    resource: named?.resource ?? null,
    namespace: named?.namespace ?? null,
    name: named?.name ?? null,
    redacted: [before, after].some((row) => row != null && row.fingerprint !== null),
    ...((before?.isApproximate || after?.isApproximate) && { approximate: true }),
    ...described,
  }
}

/** It counts as configuration, so that it is never hidden as noise. */
export const unknownDifference = {
  summary: "unknown: retention removed the key's state at one of the compared times",
  significance: 'spec',
} as const

function sideOf({ cluster }: Side, row: ValueRow | null | undefined, isInBoth: boolean) {
  if (row == null) return null
  const object = recordedObject(row)
  return {
    value: row.value,
    fingerprint: row.value === null ? row.fingerprint : null,
    object: object && userSpecifiedFields(object),
    isObject: object !== null,
    isLeased: row.leaseId !== 0n,
    isSession: isSession(cluster, row, isInBoth),
    isHelmRecord: row.resource === 'secrets' && (row.name?.startsWith(releasePrefix) ?? false),
  }
}
