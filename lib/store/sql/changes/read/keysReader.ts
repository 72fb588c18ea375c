import { minBigInt } from '@/lib/core/int64'
import { OP_DELETE } from '../../../codes'
import type { ClusterRef, FoundKey, KeyAtRow, StoreReader } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import { blob, columnOf, flag, int, int64, mapped, type SqlColumn } from '../../engine/columns'
import { unknownSql } from '../../retention/prunedState'
import type { ReadParts } from '../changeColumns'
import { changeOfKeyAt, leaseColumn } from '../changeColumns'
import { type ExistingKeys, existingKeys } from '../existingKeys'
import { byKey, justAfter, type KeyRangeSql, keyBatches, keysWithin, NO_END, prefixEnd } from '../keyRange'
import { describeKey, keyColumns } from '../keys'
import { NO_LABEL } from '../write/activityWriter'

/** Reads the keyspace at a revision, with one index seek per key for its newest change at or below that revision. */
export type KeysReader = Pick<StoreReader, 'findKeys' | 'growth' | 'keysAt' | 'namedKeys' | 'treeAt'>

type TreeItem = Awaited<ReturnType<StoreReader['treeAt']>>[number]

interface Branch {
  readonly prefix: Uint8Array
  count: number
  valueBytes: number
}

/** Keeps both engines from inlining a subquery, which would repeat its lookups for each aggregate. */
const evaluatedOnce = 'LIMIT 2147483647'

/** `lost` counts the keys whose version at one of the revisions was pruned. */
const growthFields = ['keys', 'bytes', 'keysBefore', 'bytesBefore', 'lost'] as const

export function createKeysReader({ statements, epochs, labels, pruned }: ReadParts): KeysReader {
  const { dialect } = statements

  /** A key's value size at a revision, or null if it does not exist then. Binds: epoch, revision. */
  const sizeSql = `(SELECT CASE WHEN op <> ${OP_DELETE} THEN value_bytes END FROM change ${dialect.indexedBy('change_key')}
  WHERE key_id = id AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1)`

  const ofNamespaces = (names: readonly string[] | undefined): string =>
    names === undefined ? '' : `AND namespace_id ${dialect.inLiterals(labels.idsOf(names))}`

  const boundsOf = (cluster: ClusterRef, epoch: number, revision: bigint) => {
    const bounds = epochs.find(cluster.id, epoch)
    return bounds === null ? null : { bounds, revision: minBigInt(revision, bounds.cursor) }
  }

  const keysOf = (
    cluster: ClusterRef,
    { id: epochId }: EpochBounds,
    revisions: bigint[],
    range?: Parameters<typeof existingKeys>[3],
  ) =>
    existingKeys(
      statements,
      cluster.id,
      revisions.map((revision) => ({ epochId, revision })),
      range,
    )

  /** Returns up to `limit` live keys from the start of each range. Either all ranges have an end, or none has. */
  function liveRows(
    { bounds, revision }: { bounds: EpochBounds; revision: bigint },
    ranges: readonly KeyRangeSql[],
    limit: number,
    namespaceSql: string,
    keys: Pick<ExistingKeys, 'table' | 'values'> = { table: 'key', values: [] },
    withUnknown = false,
  ): KeyAtRow[][] {
    const [first] = ranges
    if (first === undefined) return []
    const isPruned = revision <= pruned.horizonOf(bounds.id)
    const hasUnknown = isPruned && withUnknown
    const orZero = (column: string) => (hasUnknown ? `coalesce(c.${column}, 0)` : `c.${column}`)
    const columns = {
      key: blob('k.key'),
      modRevision: int64(orZero('revision')),
      createRevision: int64(orZero('create_revision')),
      version: int64(orZero('version')),
      leaseId: leaseColumn,
      valueBytes: int(orZero('value_bytes')),
    }
    const flagged = mapped({ row: columns, unknown: flag(unknownSql) }, ({ row, unknown }) =>
      unknown ? { ...row, unknown } : row,
    )
    const newestPerKey = `${keys.table} AS k ${keys.table === 'key' ? dialect.indexedBy('key_cluster_id_key_key') : ''}
      ${dialect[hasUnknown ? 'leftLookupJoin' : 'lookupJoin']('change', 'c', changeOfKeyAt(dialect))}`
    const isListed = `(c.op <> ${OP_DELETE} ${hasUnknown ? `OR ${unknownSql}` : ''})`
    const select = statements
      .select<SqlColumn<KeyAtRow>>(isPruned ? flagged : columnOf(columns))
      .from(`${newestPerKey} WHERE ${isListed} AND ${first.sql} ${namespaceSql} ${dialect.firstKeys('?')}`)
    const unknownValues = [bounds.id, revision, revision]
    const values = [
      ...(isPruned ? unknownValues : []),
      ...keys.values,
      bounds.id,
      bounds.id,
      revision,
      ...(hasUnknown ? unknownValues : []),
    ]
    const found = statements.each(ranges, (range) => [select, ...values, ...range.values, limit])
    return found.map((rows) => rows.sort(byKey).slice(0, limit))
  }

  /** Groups the live keys of one batch by their prefix up to the next delimiter. Each leaf is its own group. */
  function groupedRows(
    { bounds, revision }: { bounds: EpochBounds; revision: bigint },
    keys: ExistingKeys,
    batch: KeyRangeSql,
    skipped: number,
    delimiter: number,
    namespaceSql: string,
  ) {
    // `size` is null if the key does not exist at the revision. A subquery needs half the index seeks of a join.
    return statements
      .select({
        prefix: blob('branch'),
        isLeaf: flag('max(cut) = 0'),
        count: int('count(size)'),
        valueBytes: int('sum(size)'),
      })
      .from(`(SELECT CASE WHEN cut = 0 THEN key ELSE substr(key, 1, ${skipped} + cut) END AS branch, cut,
              ${sizeSql} AS size
            FROM (SELECT id, key, instr(substr(key, ${skipped + 1}), ?) AS cut FROM ${keys.table} AS k
                  WHERE ${batch.sql} ${namespaceSql}) AS cuts ${evaluatedOnce}) AS sized
         GROUP BY branch HAVING count(size) > 0 ORDER BY branch`)
      .all(bounds.id, revision, Buffer.of(delimiter), ...keys.values, ...batch.values)
  }

  return {
    async keysAt(cluster, epoch, atRevision, range, { limit, afterKey, namespaces, withUnknown }) {
      const namespaceSql = ofNamespaces(namespaces)
      const found: KeyAtRow[] = []
      const at = boundsOf(cluster, epoch, atRevision)
      if (at === null || limit <= 0) return found
      const from = afterKey === null ? range.from : justAfter(afterKey)
      const keys = keysOf(cluster, at.bounds, [at.revision], { from, to: range.to })
      for await (const batch of keys.batches()) {
        found.push(...liveRows(at, [batch], limit - found.length, namespaceSql, keys, withUnknown).flat())
        if (found.length >= limit) break
      }
      return found
    },

    async findKeys(cluster, terms, { namespaces }) {
      const epoch = epochs.all(cluster.id).at(-1)
      if (epoch === undefined || terms.length === 0) return []
      const wanted = terms.map(
        ({ bytes, resources }) =>
          `(instr(text, ?) > 0 ${bytes ? 'OR instr(key, ?) > 0' : ''} OR resource_id ${dialect.inLiterals(labels.idsOf(resources))})`,
      )
      const folded = dialect.foldedBytes('key', terms.map(({ text }) => text).join(' '))
      const found: FoundKey[] = []
      for await (const batch of keyBatches(statements, cluster.id, NO_END, NO_END)) {
        const rows = statements
          .select({
            ...keyColumns,
            // Most matches are deleted keys. The index of live keys saves reading their rows and their last changes.
            isLive: flag(`CASE WHEN id NOT IN (SELECT id FROM key ${dialect.indexedBy('key_live')}
                WHERE ended_epoch_id IS NULL AND ${batch.sql}) THEN false
              ELSE coalesce((SELECT op <> ${OP_DELETE} FROM change ${dialect.indexedBy('change_key')}
                WHERE key_id = id AND epoch_id = ? ORDER BY revision DESC LIMIT 1), false) END AS lives`),
          })
          .from(`(SELECT *, ${folded} AS text FROM key
                   WHERE ${batch.sql} ${ofNamespaces(namespaces)}) AS k
             WHERE ${wanted.join(' AND ')} ORDER BY lives DESC, length(key) LIMIT ${maxMatchesPerBatch}`)
          .all(
            ...batch.values,
            epoch.id,
            ...batch.values,
            ...terms.flatMap(({ text, bytes }) => [Buffer.from(text), ...(bytes ? [bytes] : [])]),
          )
        for (const row of rows) found.push({ ...describeKey(row, labels), isLive: row.isLive })
      }
      return found
    },

    async namedKeys(cluster, resources, { limit, liveAt }) {
      const at = liveAt && boundsOf(cluster, liveAt.epoch, liveAt.revision)
      if (at === null) return []
      const named = 'cluster_id = ? AND resource_id = ? AND (name_tail IS NOT NULL OR name IS NOT NULL)'
      // Checks only the newest keys, because there can be very many: applications create a key each time they acquire a
      // lock. Keys with a namespace are Kubernetes objects and are skipped.
      const live = `(SELECT id, key, resource_id FROM key WHERE ${named} AND namespace_id IS NULL
        ORDER BY id DESC LIMIT 20000) AS newest WHERE ${sizeSql} IS NOT NULL`
      const select = statements
        .select({ key: blob, resource: labels.column('resource_id') })
        .from(`${at ? live : `key WHERE ${named}`} LIMIT ?`)
      const revisionParameters = at ? [at.bounds.id, at.revision] : []
      return statements
        .each(labels.idsOf(resources), (id) => [select, cluster.id, id, ...revisionParameters, limit])
        .flat()
    },

    async growth(cluster, { by, epoch, from, to }) {
      const at = boundsOf(cluster, epoch, to)
      if (at === null) return []
      const sums = new Map<number, Record<(typeof growthFields)[number], number>>()
      const label = by === 'resource' ? 'resource_id' : 'namespace_id'
      const keys = keysOf(cluster, at.bounds, [from, at.revision])
      const horizon = pruned.horizonOf(at.bounds.id)
      const revisions = [at.revision, from]
      const prunable = revisions.filter((revision) => revision <= horizon)
      const lost =
        prunable.length === 0 ? '0' : `CASE WHEN ${prunable.map(() => unknownSql).join(' OR ')} THEN 1 ELSE 0 END`
      const values = [
        ...revisions.flatMap((revision) => [at.bounds.id, revision]),
        ...prunable.flatMap((revision) => [at.bounds.id, revision, revision]),
        ...keys.values,
      ]
      for await (const batch of keys.batches()) {
        const rows = statements
          .select({
            id: int('label'),
            keys: int('count(size)'),
            bytes: int('coalesce(sum(size), 0)'),
            keysBefore: int('count(before)'),
            bytesBefore: int('coalesce(sum(before), 0)'),
            lost: int('sum(lost)'),
          })
          .from(`(SELECT coalesce(${label}, ${NO_LABEL}) AS label, ${sizeSql} AS size, ${sizeSql} AS before,
                  ${lost} AS lost
                FROM ${keys.table} AS k WHERE ${batch.sql} ${evaluatedOnce}) AS sized
             GROUP BY label`)
          .all(...values, ...batch.values)
        for (const { id, ...totals } of rows) {
          const sum = sums.get(id)
          if (sum === undefined) sums.set(id, totals)
          else for (const field of growthFields) sum[field] += totals[field]
        }
      }
      return [...sums]
        .filter(([, sum]) => growthFields.some((field) => sum[field] > 0))
        .map(([id, { lost: lostKeys, ...sum }]) => ({
          label: id === NO_LABEL ? '' : (labels.textOf(id) ?? ''),
          ...sum,
          ...(lostKeys > 0 && { isPruned: true as const }),
        }))
    },

    async treeAt(cluster, epoch, atRevision, prefix, delimiter, { limit, afterKey, namespaces }) {
      const namespaceSql = ofNamespaces(namespaces)
      const at = boundsOf(cluster, epoch, atRevision)
      if (at === null || limit <= 0) return []
      const items: TreeItem[] = []
      let open: Branch | null = null
      const from = afterKey === null ? prefix : nextPageStart(afterKey, prefix, delimiter)
      if (from.byteLength === 0 && afterKey !== null) return items
      const keys = keysOf(cluster, at.bounds, [at.revision], { from, to: prefixEnd(prefix) })
      for await (const batch of keys.batches()) {
        const groups = groupedRows(at, keys, batch, prefix.byteLength, delimiter, namespaceSql)
        const leaves = groups.filter(({ isLeaf }) => isLeaf).slice(0, limit - items.length)
        const ranges = leaves.map(({ prefix: key }) => keysWithin(statements, cluster.id, key, justAfter(key)))
        const leafRows = liveRows(at, ranges, 1, namespaceSql)
        for (const { isLeaf, ...group } of groups) {
          const branch = isLeaf ? null : group
          // The keys of one branch (a folder of the key tree) can span batches, so the parts are added up.
          if (open !== null && branch !== null && Buffer.compare(open.prefix, branch.prefix) === 0) {
            open.count += branch.count
            open.valueBytes += branch.valueBytes
            continue
          }
          if (items.length >= limit) return items
          const details = branch === null ? leafRows.shift()?.[0] : undefined
          if (branch !== null) items.push(branch)
          else if (details !== undefined) items.push(details)
          open = branch
        }
      }
      return items
    },
  }
}

/** Limits the matches per key batch, so that a term that matches most keys does not exhaust memory. */
const maxMatchesPerBatch = 50

/** The key at which the next page starts. If the last item was a branch, this skips the entire branch. */
function nextPageStart(afterKey: Uint8Array, prefix: Uint8Array, delimiter: number): Uint8Array {
  const isBranch = afterKey.byteLength > prefix.byteLength && afterKey.at(-1) === delimiter
  return isBranch ? prefixEnd(afterKey) : justAfter(afterKey)
}
