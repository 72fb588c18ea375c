/**
 * The store's SQL is SQLite's. This is how it reads in PostgreSQL: each difference between the two stands here, or is a
 * function that the migration makes (`instr`, `max` of two).
 */

export interface Translated {
  readonly sql: string
  /** In the order of `$1`, `$2` …; null where the statement counts its places by `?`. */
  readonly names: readonly string[] | null
  readonly places: number
}

/** What an insert needs to know of a table. */
export interface TableShape {
  readonly columns: readonly string[]
  /** Of each column. */
  readonly types: readonly string[]
  readonly primaryKey: readonly string[]
}

/** `text_of` is slow, and needed only for bytes that are no ASCII: those stand behind a backslash here. */
function textOf(bytes: string): string {
  const escaped = `encode(${bytes}, 'escape')`
  return `(CASE WHEN strpos(${escaped}, '\\') = 0 THEN ${escaped} ELSE text_of(${bytes}) END) COLLATE "C"`
}

/**
 * A search of many keys for a part of them: quicker than to make each a text. Bytes that are no ASCII stand as digits on both
 * sides, so what it finds may lack the part; who searches looks again.
 */
const literally = [
  ['\\', '\\\\'],
  ['%', '\\%'],
  ['_', '\\_'],
].reduce((sql, [from, to]) => `replace(${sql}, '${from}', '${to}')`, `encode(convert_to(?, 'UTF8'), 'escape')`)
const keyMayHold = `encode(k.key, 'escape') COLLATE "C" ILIKE (SELECT '%' || ${literally} || '%')`

const rules: readonly (readonly [from: RegExp, to: string])[] = [
  [/\binstr\(lower\(CAST\(k\.key AS TEXT\)\), \?\) > 0/g, keyMayHold],
  // PostgreSQL chooses its index by itself.
  [/\b(NOT INDEXED|INDEXED BY \w+)/g, ''],
  // As an array each item is looked up in the index, however few rows the planner expects.
  [/(?<!NOT )\bIN \(SELECT ((?:(?!SELECT).)+?) FROM json_each\(\?\)\)/g, '= ANY (ARRAY(SELECT $1 FROM json_items(?)))'],
  [/\bjson_each\(/g, 'json_items('],
  [/\bjson_extract\(/g, 'json_field('],
  [/\bAS INTEGER\)/g, 'AS BIGINT)'],
  // A key's bytes; whatever else becomes text is a number. Capitals are those of ASCII.
  [/\bCAST\(((?:k\.)?key|substr\(.+?\)) AS TEXT\)/g, textOf('$1')],
  [/\bIN \(\)/g, 'IN (NULL)'],
  // -1 is no limit.
  [/\bLIMIT \? OFFSET/g, 'LIMIT nullif(?, -1) OFFSET'],
  // As Prisma writes names.
  [/`main`\./g, ''],
  [/`/g, '"'],
]

/** Literals and quoted names, so that nothing in them counts, and placeholders. */
const placeholders = /'[^']*'|"[^"]*"|\?|@\w+/g

export function translate(written: string, shapeOf: (table: string) => TableShape): Translated {
  const plain = rules.reduce((sql, [from, to]) => sql.replace(from, to), written)
  const names: string[] = []
  let places = 0
  const sql = withConflicts(withLookups(plain), shapeOf).replace(placeholders, (found) => {
    if (found === '?') return `$${++places}`
    if (!found.startsWith('@')) return found
    if (!names.includes(found.slice(1))) names.push(found.slice(1))
    return `$${names.indexOf(found.slice(1)) + 1}`
  })
  return { sql, names: names.length === 0 ? null : names, places: names.length === 0 ? places : names.length }
}

/**
 * SQLite's `CROSS JOIN … ON` looks rows up for each row on its left, by that condition alone. PostgreSQL may turn a join
 * around, or try a subquery in its condition on each version of a key; a lateral subquery with an offset it leaves as it is.
 */
function withLookups(sql: string): string {
  const join = /\b(CROSS|LEFT) JOIN (\w+)(?: AS (\w+))?\s+ON\b/.exec(sql)
  if (join === null) return sql
  const [head, kind, table, alias = table] = join
  const rest = sql.slice(join.index + head.length)
  const condition = rest.slice(0, endOfCondition(rest))
  const lateral = `JOIN LATERAL (SELECT * FROM ${table} AS ${alias} WHERE${condition} OFFSET 0) AS ${alias} ON true `
  const left = condition.includes('SELECT') ? `LEFT ${lateral}` : head + condition
  return sql.slice(0, join.index) + (kind === 'CROSS' ? lateral : left) + withLookups(rest.slice(condition.length))
}

function endOfCondition(sql: string): number {
  let depth = 0
  for (const { 0: token, index } of sql.matchAll(/[()]|\b(?:CROSS|LEFT|JOIN|WHERE|GROUP|ORDER|LIMIT|UNION)\b/g)) {
    if (token === '(') depth++
    else if (depth === 0) return index
    else if (token === ')') depth--
  }
  return sql.length
}

/** PostgreSQL wants to know which columns a conflict is about: those of the primary key. */
function withConflicts(sql: string, shapeOf: (table: string) => TableShape): string {
  const insert = /\bINSERT (OR IGNORE |OR REPLACE )?INTO "?(\w+)"?\s*(\([^)]*\))?/.exec(sql)
  if (insert === null) return sql
  const [head, or = '', table = '', listed] = insert
  const plain = sql.replace(head, head.replace(or, ''))
  if (or === 'OR IGNORE ') return `${plain} ON CONFLICT DO NOTHING`
  const target = () => `ON CONFLICT (${shapeOf(table).primaryKey.map(quoted).join(', ')})`
  if (or === '') return plain.replace(/\bON CONFLICT DO UPDATE\b/, () => `${target()} DO UPDATE`)
  const { columns, primaryKey } = shapeOf(table)
  const written = listed === undefined ? columns : listed.slice(1, -1).split(',').map(unquoted)
  const moved = written.filter((column) => !primaryKey.includes(column)).map(quoted)
  return `${plain} ${target()} DO UPDATE SET ${moved.map((column) => `${column} = excluded.${column}`).join(', ')}`
}

const quoted = (name: string): string => `"${name}"`
const unquoted = (name: string): string => name.trim().replaceAll('"', '')
