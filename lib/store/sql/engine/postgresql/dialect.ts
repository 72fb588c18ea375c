/** Numbers the placeholders of a statement. Other differences between the engines belong in `../dialect.ts`. */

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

/** For the statements that do not use `Dialect` yet, and for Prisma's. */
const rules: readonly (readonly [from: RegExp, to: string])[] = [
  // As an array each item is looked up in the index, however few rows the planner expects.
  [/(?<!NOT )\bIN \(SELECT ((?:(?!SELECT).)+?) FROM json_each\(\?\)\)/g, '= ANY (ARRAY(SELECT $1 FROM json_items(?)))'],
  [/\bjson_each\(/g, 'json_items('],
  [/\bjson_extract\(/g, 'json_field('],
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
  const sql = withConflicts(plain, shapeOf).replace(placeholders, (found) => {
    if (found === '?') return `$${++places}`
    if (!found.startsWith('@')) return found
    if (!names.includes(found.slice(1))) names.push(found.slice(1))
    return `$${names.indexOf(found.slice(1)) + 1}`
  })
  return { sql, names: names.length === 0 ? null : names, places: names.length === 0 ? places : names.length }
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
