import { type ChangeMark, routineMarks } from '@/lib/contract/history/kindIds'
import { typeOfRoutineMark } from '@/lib/contract/history/routine'
import { isApplicationResource } from '@/lib/core/cluster/resourceLabel'
import { foldCase } from '../../../../core/text/foldCase'
import { codeOf, opCodes, significanceCodes } from '../../../codes'
import type { ChangeFilter, ChangeRow } from '../../../store'
import { matchingAuthorIdsSql } from '../../audit/pages'
import type { LabelReader } from '../../clusters/labels'
import { int } from '../../engine/columns'
import { type Dialect, foldedText } from '../../engine/dialect'
import type { Statements } from '../../engine/statements'
import { nameSql } from '../keys'
import { bitsOf } from '../markColumns'
import { authorFilterSql } from './authorFilterSql'

/** A filter as SQL over `change c JOIN key k`. It is `impossible` if it requires a label that was never stored. */
export interface FilterSql {
  /** Conditions on the key only. */
  readonly key: SqlCondition
  /** Conditions on the change, or on both. */
  readonly change: SqlCondition
  /** The search text in lower case. It is not part of the SQL, and {@link hasText} applies it. */
  readonly text: string | null
  readonly impossible: boolean
  /** Whether the partial index on spec and metadata changes covers the filter. */
  readonly specOrMetadataOnly: boolean
  /** A condition on `audit_match m` that `change` implies. A scan uses it to skip the status updates of automation. */
  readonly requiredMatch: string | null
  /** Set if every match has one of these indexed marks. */
  readonly markBits: number | null
  /** Conditions on `change_count s` that the filter implies. A scan uses them to skip revisions. */
  readonly kinds: string
  /** What the index of edits selects by itself. Looking up only these kinds would skip nothing more. */
  readonly kindsOfEdits?: string
  /** Whether `kinds` says all that `key` does, and all that `change` does. */
  readonly isKinds: { readonly key: boolean; readonly change: boolean }
  /** Set if each match has either one of some users or one of some managers. These are found through different indexes. */
  readonly either: { readonly user: string; readonly managers: string; readonly interactive?: string } | null
}

export interface SqlCondition {
  /** `AND …` terms, empty for none. */
  readonly sql: string
  readonly values: readonly unknown[]
}

const indexedSignificances: readonly string[] = ['spec', 'metadata']

/** This is not an EXISTS, for which SQLite would read the matches of a whole window for each change. */
const hasMatch = (condition: string) => `coalesce((SELECT ${condition} FROM audit_match AS m
  WHERE m.epoch_id = c.epoch_id AND m.revision = c.revision), false)`

const isOfApplication = `(SELECT text FROM label WHERE id = k.resource_id) LIKE '_%/%'`

/**
 * Builds the condition for a resource filter with key paths. `/apisix`, for example, selects the application keys below
 * `/apisix/`. Returns null if none of the paths has keys. The caller then uses a simpler condition that has an index.
 */
function withPaths(
  statements: Statements,
  clusterId: number,
  resources: readonly string[],
  labels: LabelReader,
): SqlCondition | null {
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

/** The result selects every significance. {@link withSignificances} completes it. */
export function filterSql(
  statements: Statements,
  clusterId: number,
  filter: ChangeFilter,
  labels: LabelReader,
): FilterSql {
  const { dialect } = statements
  const key = conditions(dialect)
  const change = conditions(dialect)
  let impossible = false
  const usersWith = (text: string) => {
    const ids = statements
      .select(int('id'))
      .from(`(${matchingAuthorIdsSql(text)}) AS found`)
      .all(text)
    return ids.length === 0 ? 'false' : `m.who_id ${dialect.inLiterals(ids)}`
  }

  const labelled = (target: Terms, column: string, texts: readonly string[] | undefined) => {
    if (texts === undefined || texts.length === 0) return
    const ids = labels.idsOf(texts.filter((value) => value !== ''))
    if (ids.length === 0) impossible = true
    target.in(column, ids)
  }

  if (filter.key !== undefined) key.add(dialect.keyEquals, filter.key)
  if (filter.keyPart !== undefined) key.add('instr(k.key, ?) > 0', filter.keyPart)
  if (filter.keyRange !== undefined) {
    key.add(dialect.keyAtLeast, filter.keyRange.from)
    if (filter.keyRange.to.byteLength > 0) key.add(dialect.keyBelow, filter.keyRange.to)
  }
  if (filter.orUnnamedWriter === true) {
    const ids = labels.idsOf(filter.resources ?? [])
    // Only Kubernetes objects have a name.
    const isObject = '(k.name_tail IS NOT NULL OR k.name IS NOT NULL)'
    const unnamed = `c.manager_id IS NULL AND c.op = ${codeOf(opCodes, 'update')} AND ${isObject}`
    change.add(`(k.resource_id ${dialect.inLiterals(ids)} OR (${unnamed}))`)
  } else {
    const wanted = withPaths(statements, clusterId, filter.resources ?? [], labels)
    if (wanted === null) labelled(key, 'k.resource_id', filter.resources)
    else key.add(wanted.sql, ...wanted.values)
  }
  const excluded = withPaths(statements, clusterId, filter.notResources ?? [], labels)
  const without = labels.idsOf(filter.notResources ?? [])
  if (excluded !== null) key.add(`(k.resource_id IS NULL OR NOT ${excluded.sql})`, ...excluded.values)
  else if (without.length > 0) key.notIn('k.resource_id', without)
  labelled(key, 'k.namespace_id', filter.namespaces)
  if (filter.name !== undefined) {
    // Comparing the lengths first saves building the name of most keys.
    const length = Buffer.byteLength(filter.name)
    key.add(`coalesce(k.name_tail, ?) = ? AND ${nameSql(dialect)} = ?`, length, length, filter.name)
  }

  if (filter.notUpdatesOf?.length) {
    const idOf = statements.select(int('k.id')).from(`key AS k WHERE k.cluster_id = ? AND ${dialect.keyEquals}`)
    const ids = statements.each(filter.notUpdatesOf, (one) => [idOf, clusterId, one]).flat()
    change.add(`NOT (c.op = ${codeOf(opCodes, 'update')} AND c.key_id + 0 ${dialect.inLiterals(ids)})`)
  }
  if (filter.revisions !== undefined)
    change.add(`c.revision ${dialect.inIntegers}`, JSON.stringify(filter.revisions.map(String)))
  labelled(change, 'c.manager_id', filter.managers)
  const user = filter.user === undefined ? null : usersWith(foldCase(filter.user))
  if (user !== null) change.add(hasMatch(user))
  const by = filter.by && authorFilterSql(statements, filter.by, filter.hasUser)
  if (by !== undefined) change.add(by.sql)
  let either: FilterSql['either'] = by ? { ...by, managers: by.managers('s.manager_id') } : null
  if (filter.author !== undefined) {
    const author = foldCase(filter.author)
    const managers = statements
      .select(int('id'))
      .from(`label WHERE instr(${foldedText('text', author)}, ?) > 0`)
      .all(author)
    const users = usersWith(author)
    if (users !== 'false') {
      change.add(`(c.manager_id ${dialect.inLiterals(managers)} OR ${hasMatch(users)})`)
      either = {
        user: users,
        managers: managers.length === 0 ? 'false' : `s.manager_id ${dialect.inLiterals(managers)}`,
      }
    } else if (managers.length > 0) change.in('c.manager_id', managers)
    else impossible = true
  }
  if (filter.mark !== undefined) change.add(`(c.marks & ${bitsOf([filter.mark])}) <> 0`)
  if (filter.withoutLease) change.add('c.lease_id IS NULL')
  if (filter.ops !== undefined && filter.ops.length > 0) {
    const codes = filter.ops.map((op) => codeOf(opCodes, op))
    change.in('c.op', codes)
  }
  const text = filter.text === undefined || filter.text === '' ? null : foldCase(filter.text)
  // If a user is required, that user also decides the filter by author.
  const users = [user, by && (user !== null || filter.hasUser) && by.user].filter((one) => typeof one === 'string')
  const requiredMatch = users.length === 0 ? null : users.join(' AND ')
  const { sql: ofKey, values } = key.done()
  return {
    key: { sql: `AND k.cluster_id = ? ${ofKey}`, values: [clusterId, ...values] },
    change: change.done(),
    text,
    impossible: impossible || users.includes('false'),
    specOrMetadataOnly: false,
    requiredMatch,
    markBits: filter.mark === undefined ? null : bitsOf([filter.mark]),
    kinds: [...key.kinds, ...change.kinds].join(' '),
    isKinds: { key: key.isKinds(), change: change.isKinds() },
    either: requiredMatch === null ? either : null,
  }
}

/** Divides the matches into parts that have no change in common, and of which each has an index. */
export function indexedParts({ either, ...sql }: FilterSql): FilterSql[] {
  const whole = { ...sql, either: null }
  if (either === null || sql.markBits !== null) return [whole]
  const { user, managers, interactive } = either
  const where = (term: string, kinds = 'true') => ({
    ...withCondition(whole, { sql: `AND ${term}`, values: [] }),
    kinds: kinds === 'true' ? sql.kinds : `${sql.kinds} AND ${kinds}`,
  })
  if (interactive !== undefined && !sql.specOrMetadataOnly) {
    const edits = where('c.significance IN (0, 2)', 's.significance IN (0, 2)')
    const others = where('c.significance NOT IN (0, 2)')
    const ofPeople =
      interactive === 'false' ? 'false' : `${managers} AND ${interactive} AND s.significance NOT IN (0, 2)`
    return [
      ...indexedParts({ ...edits, specOrMetadataOnly: true, either }),
      ...indexedParts({ ...others, either: { user, managers: ofPeople } }),
    ]
  }
  if (managers === 'true') return [whole]
  return [
    ...(user === 'false' ? [] : [withUser(whole, user)]),
    ...(managers === 'false' ? [] : [where(`NOT ${hasMatch(user)}`, managers)]),
  ]
}

/** Selects the changes that are stored with these significances, the routine work of those types, or both. */
export function withSignificances(
  sql: FilterSql,
  dialect: Dialect,
  { significances: wanted = [] }: ChangeFilter,
  part: 'stored' | 'routine' | 'both',
): FilterSql {
  if (wanted.length === 0) return sql
  const routineBits = bitsOf(routineMarks.filter((mark) => wanted.includes(typeOfRoutineMark(mark))))
  const routine = `(c.marks & ${routineBits}) <> 0`
  const codes = dialect.inLiterals(wanted.map((value) => codeOf(significanceCodes, value)))
  const stored = `c.significance ${codes}`
  const kinds = ` AND s.significance ${codes}`
  const term = { stored, routine, both: `(${stored} OR ${routine})` }[part]
  return {
    ...sql,
    change: { sql: `${sql.change.sql} AND ${term}`, values: sql.change.values },
    specOrMetadataOnly: part === 'stored' && wanted.every((value) => indexedSignificances.includes(value)),
    markBits: sql.markBits ?? (part === 'routine' ? routineBits : null),
    kinds: part === 'stored' ? `${sql.kinds}${kinds}` : sql.kinds,
    kindsOfEdits: kinds,
    isKinds: { ...sql.isKinds, change: sql.isKinds.change && part === 'stored' },
  }
}

/** The mark must be one of routine work, because only those changes are in the index of marks. */
export function withMark(sql: FilterSql, mark: ChangeMark): FilterSql {
  const markBits = bitsOf([mark])
  return { ...withCondition(sql, { sql: `AND (c.marks & ${markBits}) <> 0`, values: [] }), markBits }
}

/** `user` is a condition on `audit_match m`. A scan need not start from that table, so it is tested for each change too. */
export const withUser = (sql: FilterSql, user: string): FilterSql => ({
  ...withCondition(sql, { sql: `AND ${hasMatch(user)}`, values: [] }),
  requiredMatch: user,
})

/** Adds a condition on the change that the stored counts cannot answer. */
export function withCondition(sql: FilterSql, more: SqlCondition | undefined): FilterSql {
  if (more === undefined) return sql
  const change = { sql: `${sql.change.sql} ${more.sql}`, values: [...sql.change.values, ...more.values] }
  return { ...sql, change, isKinds: { ...sql.isKinds, change: false } }
}

type Terms = ReturnType<typeof conditions>

function conditions(dialect: Dialect) {
  const terms: string[] = []
  const bound: unknown[] = []
  const kinds: string[] = []
  const addKind = (column: string, test: (column: string) => string) => {
    terms.push(`AND ${test(column)}`)
    kinds.push(`AND ${test(column.replace(/^\w+/, 's'))}`)
  }
  return {
    kinds,
    add(sql: string, ...values: unknown[]): void {
      terms.push(`AND ${sql}`)
      bound.push(...values)
    },
    /** These two are for the columns that `change_count` has too. */
    in: (column: string, ids: readonly number[]) => addKind(column, (one) => `${one} ${dialect.inLiterals(ids)}`),
    notIn: (column: string, ids: readonly number[]) => addKind(column, (one) => `coalesce(${one}, 0) NOT IN (${ids})`),
    isKinds: () => kinds.length === terms.length,
    done: (): SqlCondition => ({ sql: terms.join(' '), values: bound }),
  }
}

export function hasText(change: ChangeRow, folded: string): boolean {
  if (change.summary !== null && foldCase(change.summary).includes(folded)) return true
  const { key } = change
  return foldCase(Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('utf8')).includes(folded)
}
