import type { ChangeFilter, ClusterRef } from '../../../store'
import { int } from '../../engine/columns'
import { nextTurn } from '../../engine/readTurns'
import type { Statements } from '../../engine/statements'
import { type KeyRangeSql, keyBatches, NO_END } from '../keyRange'
import { selectWithResources } from '../keys'
import type { FilterSql } from './changeFilters'

/** If a filter matches at most this many keys, their histories are merged. With more, scanning revisions is faster. */
const maxMergedKeys = 200
/** Fewer changes than this are read in a few milliseconds. */
const busyChanges = 2_000
/** Beyond this, the changes with an author are taken to be the fewer, because heartbeats have none. */
const maxCompared = 200_000
/** The table also has the keys of other clusters, so a cluster with fewer keys than this uses its index. */
const manyKeys = 15_000
const idsPerBatch = 50_000

/** The IDs of the keys that match the filter. Null if too many match, or if the filter does not restrict keys. */
export async function fewKeys(
  statements: Statements,
  cluster: ClusterRef,
  filter: ChangeFilter,
  sql: FilterSql,
): Promise<number[] | null> {
  // This filter also matches changes outside its resources, so it cannot be reduced to a set of keys.
  if (filter.orUnnamedWriter === true) return null
  // A feed reads few revisions at a time, which costs less than a query for each key.
  if (filter.committed?.after || filter.revisions !== undefined) return null
  const isQuick = filter.name === undefined || filter.resources?.join() === 'namespaces'
  const isIndexed = filter.key !== undefined || (filter.resources?.[0] !== undefined && isQuick)
  if (isIndexed) return selectKeys(statements, sql, { sql: 'true', values: [] })
  if (filter.namespaces?.[0] !== undefined && filter.keyRange === undefined) {
    // The index has the resource before the namespace, so it is used only if the resources are listed.
    const resourceIds = statements.select(int('id'), selectWithResources).from('found WHERE id IS NOT NULL')
    const resources = statements.dialect.inLiterals(resourceIds.all(cluster.id, cluster.id))
    return selectKeys(statements, sql, { sql: `k.resource_id ${resources}`, values: [] })
  }
  const narrowed = [filter.keyRange, filter.keyPart, filter.name, filter.resources?.[0]]
  if (narrowed.every((one) => one === undefined)) return null
  const ids: number[] = []
  const { from, to } = filter.keyRange ?? { from: NO_END, to: NO_END }
  const isLarge =
    !filter.keyRange && countUpTo(statements, `key WHERE cluster_id = ${cluster.id}`, manyKeys) === manyKeys
  // Scans the keys in batches, so that a rarely matching name does not block the event loop.
  for await (const step of isLarge ? idBatches(statements) : keyBatches(statements, cluster.id, from, to)) {
    const found = selectKeys(statements, sql, step)
    ids.push(...(found ?? []))
    if (found === null || ids.length > maxMergedKeys) return null
  }
  return ids
}

/** Reading the table in its own order is much faster than looking up each row of an index. */
async function* idBatches(statements: Statements) {
  const endOf = statements.select(int('id')).from(`key WHERE id > ? ORDER BY id LIMIT 1 OFFSET ${idsPerBatch}`)
  for (let afterId: number | undefined = 0; afterId !== undefined; await nextTurn()) {
    const endId = endOf.get(afterId)
    yield {
      hint: statements.dialect.byPrimaryKey,
      sql: 'k.id > ? AND k.id <= ?',
      values: [afterId, endId ?? Number.MAX_SAFE_INTEGER],
    }
    afterId = endId
  }
}

function selectKeys(
  statements: Statements,
  sql: FilterSql,
  range: Pick<KeyRangeSql, 'sql' | 'values'> & { readonly hint?: string },
): number[] | null {
  const rows = statements
    .select(int('k.id'))
    .from(`key AS k ${range.hint ?? ''} WHERE ${range.sql} ${sql.key.sql} LIMIT ${maxMergedKeys + 1}`)
    .all(...range.values, ...sql.key.values)
  return rows.length > maxMergedKeys ? null : rows
}

/**
 * Adds the resources and namespaces of the selected keys to `kinds`, if the keys are known or lie in a range with at
 * most `maxKeys`. A prefix such as that of all Secrets is then as quick as a filter by resource.
 */
export function withKindsOfKeys(
  statements: Statements,
  cluster: ClusterRef,
  { keyRange }: ChangeFilter,
  sql: FilterSql,
  { keyIds, maxKeys }: { readonly keyIds: readonly number[] | null; readonly maxKeys: number },
): FilterSql {
  if (sql.isKinds.key || (keyIds ?? keyRange) === undefined) return sql
  const { dialect } = statements
  const selected = keyIds ? { sql: `AND k.id ${dialect.inLiterals(keyIds)}`, values: [] } : sql.key
  const groups = statements
    .select({ resourceId: int.orNull, namespaceId: int.orNull, keys: int('count(*)') })
    .from(`(SELECT resource_id, namespace_id FROM key AS k WHERE true ${selected.sql} LIMIT ?) AS found
      GROUP BY resource_id, namespace_id`)
    .all(...selected.values, maxKeys)
  const keys = groups.reduce((sum, group) => sum + group.keys, 0)
  if (keys >= maxKeys) return sql
  const idsOf = (field: 'resourceId' | 'namespaceId') =>
    dialect.inLiterals([...new Set(groups.map((one) => one[field] ?? 0))])
  const [resources, namespaces] = [idsOf('resourceId'), idsOf('namespaceId')]
  const ofKinds = statements.select(int('count(*)')).from(`(SELECT 1 FROM key
    WHERE cluster_id = ? AND resource_id ${resources} AND coalesce(namespace_id, 0) ${namespaces} LIMIT ?) AS found`)
  const hasAllKeys = groups.every(({ resourceId }) => resourceId !== null) && ofKinds.get(cluster.id, keys + 1) === keys
  return {
    ...sql,
    kinds: `${sql.kinds} AND s.resource_id ${resources} AND s.namespace_id ${namespaces}`,
    isKinds: { ...sql.isKinds, key: hasAllKeys },
  }
}

/** Counts the rows of a FROM clause, up to a limit. */
const countUpTo = (statements: Statements, from: string, limit: number) =>
  statements.select(int('count(*)')).from(`(SELECT 1 FROM ${from} LIMIT ?) AS found`).get(limit) ?? 0

const changesOf = ({ dialect }: Statements, keyIds: readonly number[]) =>
  `change ${dialect.indexedBy('change_key')} WHERE key_id ${dialect.inLiterals(keyIds)}`

export const areBusy = (statements: Statements, keyIds: readonly number[]): boolean =>
  countUpTo(statements, changesOf(statements, keyIds), busyChanges) === busyChanges

/** Returns the keys if a scan should go through their index, and null if the filter has a better one. */
export function indexedKeys(statements: Statements, sql: FilterSql, keyIds: readonly number[] | null) {
  if (keyIds === null || sql.requiredMatch === null) return sql.markBits === null ? keyIds : null
  for (let limit = busyChanges; limit <= maxCompared; limit *= 10) {
    const changes = countUpTo(statements, changesOf(statements, keyIds), limit)
    const matches = countUpTo(statements, `audit_match AS m WHERE ${sql.requiredMatch}`, limit)
    if (changes !== matches) return changes < matches ? keyIds : null
  }
  return null
}
