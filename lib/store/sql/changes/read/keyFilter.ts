import { isApplicationResource } from '@/lib/core/cluster/resourceLabel'
import { codeOf, opCodes } from '../../../codes'
import type { ChangeFilter, ClusterRef } from '../../../store'
import { int, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { allOf, noCondition, type SqlCondition } from '../blocks/buildBlock'
import type { ReadParts } from '../changeColumns'
import { nameSql, selectWithResources } from '../keys'

/** The part of a filter that only the key of a change decides. */

/** The histories of up to this many keys are merged. With more, reading blocks is faster. */
const maxFewKeys = 200
/** A filter reads up to this many keys in advance, and tests the others in each block. In a long range, a name reads all. */
const maxKeysRead = 20_000
/** The keys of a block have few ranges of IDs, so one statement tests a whole range. */
export const idsPerRange = 4_096

const allOps = 0b111
const update = codeOf(opCodes, 'update')
const isOfApplication = `(SELECT text FROM label WHERE id = k.resource_id) LIKE '_%/%'`
const term = (sql: string, ...values: unknown[]): SqlCondition => ({ sql: `AND ${sql}`, values })

type Parts = Pick<ReadParts, 'statements' | 'labels'>

/**
 * Builds the condition for resources with key paths. `/apisix`, for example, selects the application keys below
 * `/apisix/`. Returns null if none of the paths has keys, because the kind of a change decides then.
 */
function withPaths({ statements, labels }: Parts, clusterId: number, resources: readonly string[] = []) {
  if (resources.length === 0) return null
  const range = `${statements.dialect.keyAtLeast} AND ${statements.dialect.keyBelow}`
  const anyKey = statements.select(int('k.id')).from(`key AS k WHERE k.cluster_id = ? AND ${range} LIMIT 1`)
  const paths = resources
    .filter((resource) => !isApplicationResource(resource))
    .map((path) => [Buffer.from(`${path}/`), Buffer.from(`${path}0`)])
  // Most filters name Kubernetes resources, and one statement shows that no key lies between those names.
  const ends = paths.flat().sort(Buffer.compare)
  if (paths.length > 2 && anyKey.get(clusterId, ends[0], ends.at(-1)) === undefined) return null
  const found = statements.each(paths, (values) => [anyKey, clusterId, ...values])
  const bounds = paths.filter((_, index) => found[index]?.length)
  if (bounds.length === 0) return null
  const named = `k.resource_id ${statements.dialect.inLiterals(labels.idsOf(resources))}`
  const below = bounds.map(() => `(${range} AND ${isOfApplication})`)
  return { sql: `(${[named, ...below].join(' OR ')})`, values: bounds.flat() }
}

export type KeyFilter = ReturnType<typeof compileKeyFilter>

export function compileKeyFilter(parts: Parts, cluster: ClusterRef, filter: ChangeFilter, isLong: () => boolean) {
  const { statements, labels } = parts
  const { dialect } = statements
  const { key, keyRange, keyPart, name, orUnnamedWriter } = filter
  const paths = orUnnamedWriter ? null : withPaths(parts, cluster.id, filter.resources)
  const notPaths = withPaths(parts, cluster.id, filter.notResources)
  const indexed = allOf(
    key && term(dialect.keyEquals, key),
    keyRange && term(dialect.keyAtLeast, keyRange.from),
    keyRange?.to.byteLength ? term(dialect.keyBelow, keyRange.to) : undefined,
    paths ? term(paths.sql, ...paths.values) : undefined,
    notPaths ? term(`(k.resource_id IS NULL OR NOT ${notPaths.sql})`, ...notPaths.values) : undefined,
  )
  // Comparing the lengths first saves building the name of most keys.
  const length = Buffer.byteLength(name ?? '')
  const unindexed = allOf(
    keyPart && term('instr(k.key, ?) > 0', keyPart),
    name === undefined
      ? undefined
      : term(`coalesce(k.name_tail, ?) = ? AND ${nameSql(dialect)} = ?`, length, length, name),
  )
  const ofKey = allOf(indexed, unindexed)
  const hasCondition = ofKey.values.length > 0
  const idOf = () => statements.select(int('k.id')).from(`key AS k WHERE k.cluster_id = ? AND ${dialect.keyEquals}`)
  const withoutUpdates = new Set(statements.each(filter.notUpdatesOf ?? [], (one) => [idOf(), cluster.id, one]).flat())
  const ofChange =
    withoutUpdates.size === 0
      ? noCondition
      : term(`NOT (c.op = ${update} AND c.key_id + 0 ${dialect.inLiterals([...withoutUpdates])})`)
  /** What is left for the kinds to decide. */
  const rest: ChangeFilter = { ...filter, ...(paths && { resources: [] }), ...(notPaths && { notResources: [] }) }

  /** The IDs of the matching keys. Null if too many match, or if finding them would cost more than it saves. */
  function fewKeys(): number[] | null {
    // A feed reads few revisions at a time, which costs less than a query for each key.
    if (orUnnamedWriter || filter.committed?.after || filter.revisions !== undefined) return null
    const { resources = [], namespaces = [], notResources = [] } = rest
    if ((key ?? keyRange ?? keyPart ?? name ?? paths ?? resources[0] ?? namespaces[0]) === undefined) return null
    const among = (column: string, texts: readonly string[]) =>
      texts.length === 0 ? '' : `AND ${column} ${dialect.inLiterals(labels.idsOf(texts.filter((one) => one !== '')))}`
    // The index has the resource before the namespace, so it is used only if the resources are listed.
    const needsResources = namespaces.length > 0 && (key ?? keyRange ?? paths ?? resources[0]) === undefined
    const excluded = labels.idsOf(notResources)
    // The excluded resources have most of the keys, which the index would otherwise read.
    const others = () =>
      statements
        .select(int('id'), selectWithResources)
        .from('found WHERE id IS NOT NULL')
        .all(cluster.id, cluster.id)
        .filter((id) => !excluded.includes(id))
    const hasIndex = (key ?? keyRange ?? paths ?? resources[0] ?? namespaces[0]) !== undefined
    const candidates = ` k.cluster_id = ? ${indexed.sql}
      ${needsResources ? `AND k.resource_id ${dialect.inLiterals(others())}` : ''}
      ${among('k.resource_id', resources)} ${among('k.namespace_id', namespaces)}
      ${excluded.length === 0 ? '' : `AND coalesce(k.resource_id, 0) NOT IN (${excluded})`}`
    const values = [cluster.id, ...indexed.values]
    const isMany = () => countUpTo(statements, `key AS k WHERE ${candidates}`, values, maxKeysRead) === maxKeysRead
    // Reading the table in its own order is much faster than looking up each row of an index.
    const isScanned = unindexed.values.length > 0 && isMany()
    if (isScanned && !isLong()) return null
    const ids = statements
      .select(int('k.id'))
      .from(
        `key AS k ${isScanned && !hasIndex ? dialect.byPrimaryKey : ''} WHERE ${candidates} ${unindexed.sql} LIMIT ${maxFewKeys + 1}`,
      )
      .all(...values, ...unindexed.values)
    return ids.length > maxFewKeys ? null : ids
  }

  const ids = fewKeys()
  const ranges = new Map<number, Uint8Array>()
  function matchesOfRange(range: number): Uint8Array {
    const first = range * idsPerRange
    const listed = () =>
      statements
        .select(text.orNull("string_agg(CAST(k.id AS TEXT), ',')"))
        .from(`key AS k ${dialect.byPrimaryKey} WHERE k.id >= ? AND k.id < ? ${ofKey.sql}`)
        .get(first, first + idsPerRange, ...ofKey.values)
    const matches = new Uint8Array(idsPerRange)
    const found: readonly number[] = ids ?? JSON.parse(`[${listed() ?? ''}]`)
    for (const id of found) if (id >= first && id < first + idsPerRange) matches[id - first] = allOps
    return matches
  }

  /** Returns, for each key, a bit for each operation that matches. */
  function verdictsOf(keyIds: ArrayLike<number>): Uint8Array {
    const verdicts = new Uint8Array(keyIds.length).fill(allOps)
    let range = -1
    let matches: Uint8Array | null = null
    for (let at = 0; at < keyIds.length; at++) {
      const id = keyIds[at] ?? 0
      if (hasCondition && Math.floor(id / idsPerRange) !== range) {
        range = Math.floor(id / idsPerRange)
        matches = ranges.getOrInsertComputed(range, matchesOfRange)
      }
      const ops = matches?.[id % idsPerRange] ?? allOps
      verdicts[at] = withoutUpdates.has(id) ? ops & ~(1 << update) : ops
    }
    return verdicts
  }

  /** The kinds that the matching keys have. `isAll` is set if no other key has one of them. */
  function kindsOfKeys() {
    const selected = ids
      ? term(`k.id ${dialect.inIntegers}`, JSON.stringify(ids))
      : allOf(term('k.cluster_id = ?', cluster.id), ofKey)
    if (ids === null && (keyRange === undefined || unindexed.values.length > 0)) return null
    const groups = statements
      .select({
        resourceId: int('coalesce(resource_id, 0)'),
        namespaceId: int('coalesce(namespace_id, 0)'),
        keys: int('count(*)'),
      })
      .from(`(SELECT resource_id, namespace_id FROM key AS k WHERE true ${selected.sql} LIMIT ${maxKeysRead}) AS found
        GROUP BY resource_id, namespace_id`)
      .all(...selected.values)
    const keys = groups.reduce((sum, group) => sum + group.keys, 0)
    if (keys === maxKeysRead) return null
    const resources = new Set(groups.map(({ resourceId }) => resourceId))
    const namespaces = new Set(groups.map(({ namespaceId }) => namespaceId))
    const ofKinds = `key WHERE cluster_id = ? AND resource_id ${dialect.inLiterals([...resources])}
      AND coalesce(namespace_id, 0) ${dialect.inLiterals([...namespaces])}`
    const isAll = !resources.has(0) && countUpTo(statements, ofKinds, [cluster.id], keys + 1) === keys
    return { resources, namespaces, isAll: isAll && withoutUpdates.size === 0 }
  }

  return {
    rest,
    kindsOfKeys: () => (hasCondition ? kindsOfKeys() : null),
    ids,
    ofKey,
    ofChange,
    verdictsOf: hasCondition || withoutUpdates.size > 0 ? verdictsOf : null,
  }
}

/** Counts the rows of a FROM clause, up to a limit. */
const countUpTo = (statements: Statements, from: string, values: readonly unknown[], limit: number) =>
  statements
    .select(int('count(*)'))
    .from(`(SELECT 1 FROM ${from} LIMIT ${limit}) AS found`)
    .get(...values) ?? 0

export const changesOfKeys = (statements: Statements, keyIds: readonly number[], limit: number): number =>
  countUpTo(
    statements,
    `change ${statements.dialect.indexedBy('change_key')} WHERE key_id ${statements.dialect.inIntegers}`,
    [JSON.stringify(keyIds)],
    limit,
  )
