import { foldedParts } from '../../../core/text/foldCase'

/** The SQL fragments that differ between the engines. All other SQL of the store is accepted by both. */
export interface Dialect {
  /** Follows a table name, and makes SQLite use that index. */
  indexedBy(index: string): string
  /** Likewise, for an integer primary key. */
  readonly byPrimaryKey: string
  /** Follows an expression, and tests it against a JSON array of integers. Binds the array. */
  readonly inIntegers: string
  /** Like {@link inIntegers}, for a JSON array of strings. */
  readonly inTexts: string
  /** Like {@link inIntegers}, but inlines the integers so that the planner sees them. The list can be empty. */
  inLiterals(integers: readonly number[]): string
  /** A table with one `value` for each item of a JSON array. Binds the array. */
  readonly jsonItems: string
  /** A top-level field of a JSON document. */
  jsonField(document: string, field: string): string
  /** Looks up rows of `table` for each row on the left. The planner cannot reverse the join. */
  lookupJoin(table: string, alias: string, on: string, index?: string): string
  /** Like {@link lookupJoin}, but keeps the rows that have no match. */
  leftLookupJoin(table: string, alias: string, on: string, index?: string): string
  /** Converts bytes to text. They need not be valid UTF-8. */
  textOf(bytes: string): string
  /** Like {@link foldedText}, from bytes to bytes. They need not be valid UTF-8. */
  foldedBytes(bytes: string, searched: string): string
  /** Searches bytes for a folded text, ignoring case. Binds that text. False positives are possible. */
  mayContain(bytes: string, searched: string): string
  /** Conditions on the column `key`, which each bind one key. A plain comparison cannot use PostgreSQL's index. */
  readonly keyEquals: string
  readonly keyAtLeast: string
  readonly keyBelow: string
  /** Sorts by `key`. Do not combine it with a limit: PostgreSQL may read and sort the whole range first. */
  readonly keyOrder: string
  /** Sorts as the key index does. On PostgreSQL, long keys with the same start are adjacent but not sorted. */
  readonly keyIndexOrder: string
  /** The ORDER BY and limit that select the `count` lowest keys, plus any that the index treats as equal. */
  firstKeys(count: number | '?'): string
  /** The condition and ORDER BY for a subquery that finds the `key` equal to `bytes`. */
  keyLookup(bytes: string): string
}

/** Replaces the other cases of the searched letters. They are inlined, which is safe because none of them is ASCII. */
function replaceCases(sql: string, searched: string, literal: (letter: string) => string): string {
  const pairs = foldedParts(searched).flatMap(({ folded, otherCases }) =>
    otherCases.map((one) => [one, folded] as const),
  )
  return [...new Map(pairs)].reduce((inner, [from, to]) => `replace(${inner}, ${literal(from)}, ${literal(to)})`, sql)
}

/**
 * Applies as much of `foldCase` to a column as a search for the folded text `searched` needs. `lower` converts only ASCII,
 * both in SQLite and with the collation "C" of our PostgreSQL columns.
 */
export const foldedText = (text: string, searched: string): string =>
  replaceCases(`lower(${text})`, searched, (letter) => `'${letter}'`)

const indexedBy = (index?: string) => (index === undefined ? '' : `INDEXED BY ${index}`)

export const sqliteDialect: Dialect = {
  indexedBy,
  byPrimaryKey: 'NOT INDEXED',
  inIntegers: 'IN (SELECT CAST(value AS BIGINT) FROM json_each(?))',
  inTexts: 'IN (SELECT value FROM json_each(?))',
  inLiterals: (integers) => `IN (${integers.join(', ')})`,
  jsonItems: 'json_each(?)',
  jsonField: (document, field) => `json_extract(${document}, '$.${field}')`,
  lookupJoin: (table, alias, on, index) => `CROSS JOIN ${table} AS ${alias} ${indexedBy(index)} ON ${on}`,
  leftLookupJoin: (table, alias, on, index) => `LEFT JOIN ${table} AS ${alias} ${indexedBy(index)} ON ${on}`,
  textOf: (bytes) => `CAST(${bytes} AS TEXT)`,
  foldedBytes: (bytes, searched) => `CAST(${foldedText(`CAST(${bytes} AS TEXT)`, searched)} AS BLOB)`,
  mayContain: (bytes, searched) => `instr(${foldedText(`CAST(${bytes} AS TEXT)`, searched)}, ?) > 0`,
  keyEquals: 'key = ?',
  keyAtLeast: 'key >= ?',
  keyBelow: 'key < ?',
  keyOrder: 'key',
  keyIndexOrder: 'key',
  firstKeys: (count) => `ORDER BY key LIMIT ${count}`,
  keyLookup: (bytes) => `key = ${bytes}`,
}

/** Without `OFFSET 0`, the planner may reverse the join, or run a subquery in `on` for every version of a key. */
const lateral = (table: string, alias: string, on: string) =>
  `JOIN LATERAL (SELECT * FROM ${table} AS ${alias} WHERE ${on} OFFSET 0) AS ${alias} ON true`
const escaped = (bytes: string) => `encode(${bytes}, 'escape')`
const escapedLetter = (letter: string) => escaped(`decode('${Buffer.from(letter).toString('hex')}', 'hex')`)
const escapedForSearch = (bytes: string, searched: string) =>
  `${replaceCases(escaped(bytes), searched, escapedLetter)} COLLATE "C"`
const likeLiteral = ['\\', '%', '_'].reduce(
  (sql, special) => `replace(${sql}, '${special}', '\\${special}')`,
  escaped("convert_to(?, 'UTF8')"),
)

/** Functions that PostgreSQL lacks, such as `json_items` and `key_head`, are created by the migrations. */
export const postgresDialect: Dialect = {
  indexedBy: () => '',
  byPrimaryKey: '',
  // With an array, each item is looked up in the index, however few rows the planner expects.
  inIntegers: '= ANY (ARRAY(SELECT CAST(value AS BIGINT) FROM json_items(?)))',
  inTexts: '= ANY (ARRAY(SELECT value FROM json_items(?)))',
  inLiterals: (integers) => `IN (${integers.join(', ') || 'NULL'})`,
  jsonItems: 'json_items(?)',
  jsonField: (document, field) => `json_field(${document}, '$.${field}')`,
  lookupJoin: lateral,
  leftLookupJoin: (table, alias, on) => `LEFT ${lateral(table, alias, on)}`,
  // `text_of` is slow, and only needed for bytes that are escaped with a backslash.
  textOf: (bytes) =>
    `(CASE WHEN strpos(${escaped(bytes)}, '\\') = 0 THEN ${escaped(bytes)} ELSE text_of(${bytes}) END) COLLATE "C"`,
  foldedBytes: (bytes, searched) => `decode(lower(${escapedForSearch(bytes, searched)}), 'escape')`,
  // Searching the escaped bytes is faster than converting each key to text. An escape such as `\303` can match "303".
  mayContain: (bytes, searched) => `${escapedForSearch(bytes, searched)} ILIKE (SELECT '%' || ${likeLiteral} || '%')`,
  keyEquals: 'key_equals(key, ?)',
  keyAtLeast: 'key_at_least(key, ?)',
  keyBelow: 'key_below(key, ?)',
  keyOrder: 'key_head(key), key',
  keyIndexOrder: 'key_head(key)',
  firstKeys: (count) => `ORDER BY key_head(key) FETCH FIRST (${count}) ROWS WITH TIES`,
  // ORDER BY forces the index. Otherwise a planner that thinks the table is small reads all keys of the cluster.
  keyLookup: (bytes) => `key_head(key) BETWEEN key_head(${bytes}) AND key_head(${bytes})
    AND key_digest(key) = key_digest(${bytes}) ORDER BY key_head(key) LIMIT 1`,
}
