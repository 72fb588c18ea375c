/** Numbers the placeholders of a statement. Other differences between the engines belong in `../dialect.ts`. */

export interface Translated {
  readonly sql: string
  /** The parameter names in the order of `$1`, `$2` and so on. Null if the statement uses `?`. */
  readonly names: readonly string[] | null
  readonly places: number
}

/** Matches placeholders. It also matches literals and quoted names, so that their content is skipped. */
const placeholders = /'[^']*'|"[^"]*"|\?|@\w+/g

export function translate(sourceSql: string): Translated {
  const names: string[] = []
  let places = 0
  const sql = sourceSql.replace(placeholders, (found) => {
    if (found === '?') return `$${++places}`
    if (!found.startsWith('@')) return found
    if (!names.includes(found.slice(1))) names.push(found.slice(1))
    return `$${names.indexOf(found.slice(1)) + 1}`
  })
  return { sql, names: names.length === 0 ? null : names, places: names.length === 0 ? places : names.length }
}
