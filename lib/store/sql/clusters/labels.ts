import { type ColumnType, columnType, int, numberOrNull, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

export type LabelWriter = ReturnType<typeof createLabelWriter>

export interface LabelReader {
  textOf(id: number | null): string | null
  /** Reads a label ID as its text. */
  readonly column: ColumnType<string | null>
  /** The IDs of those labels that exist. */
  idsOf(texts: readonly string[]): number[]
}

/** Labels are normally few, but a hostile cluster must not be able to exhaust memory with them. */
const maxCachedLabels = 50_000
/** Labels are read in blocks, because one lookup is usually followed by more. */
const labelsPerBlock = 128

/** Only printable ASCII labels are looked up through a JSON list, because PostgreSQL's JSON cannot contain NUL. */
const isPlain = (text: string): boolean => /^[ -~]*$/.test(text)

/** Interns the names of resources, namespaces and field managers. A label's ID never changes. */
export function createLabelWriter(statements: Statements) {
  const ids = new Map<string, number>()
  statements.db.onRollback(() => ids.clear())
  const select = statements.select(int('id')).from('label WHERE text = ?')
  const insert = statements.run('INSERT INTO label (text) VALUES (?)')
  const among = statements.select({ id: int, text }).from(`label WHERE text ${statements.dialect.inTexts}`)
  /** Locks and looks again, because on PostgreSQL another cluster's transaction may be inserting the same label. */
  function addedMeanwhile(text: string): number | undefined {
    if (!statements.isRemote) return undefined
    statements.lock('words')
    return select.get(text)
  }

  return {
    idOf(text: string | null): number | null {
      if (text === null) return null
      const known = ids.get(text)
      if (known !== undefined) return known
      const id = select.get(text) ?? addedMeanwhile(text) ?? Number(insert.run(text).lastInsertRowid)
      if (ids.size >= maxCachedLabels) ids.clear()
      ids.set(text, id)
      return id
    },
    /** Prefetches the uncached labels in one statement. */
    fetch(texts: ReadonlySet<string | null>): void {
      const missing = [...texts].filter((text) => text !== null && !ids.has(text) && isPlain(text))
      if (missing.length < 2) return
      for (const row of among.all(JSON.stringify(missing))) ids.set(row.text, row.id)
    },
  }
}

export function createLabelReader(statements: Statements): LabelReader {
  const texts = new Map<number, string>()
  const select = statements.select({ id: int, text }).from('label WHERE id >= ? AND id < ?')
  const ids = new Map<string, number>()
  const byText = statements.select({ id: int, text }).from('label WHERE text = ?')
  const among = statements.select({ id: int, text }).from(`label WHERE text ${statements.dialect.inTexts}`)
  const reader: LabelReader = {
    column: columnType((cell) => reader.textOf(numberOrNull(cell))),
    textOf(id) {
      if (id === null) return null
      const known = texts.get(id)
      if (known !== undefined) return known
      if (texts.size >= maxCachedLabels) texts.clear()
      const from = id - (id % labelsPerBlock)
      for (const row of select.all(from, from + labelsPerBlock)) texts.set(row.id, row.text)
      return texts.get(id) ?? null
    },
    idsOf(wanted) {
      if (ids.size >= maxCachedLabels) ids.clear()
      const missing = wanted.filter((text) => !ids.has(text))
      const found =
        missing.length > 1 && missing.every(isPlain)
          ? among.all(JSON.stringify(missing))
          : statements.each(missing, (text) => [byText, text]).flat()
      for (const row of found) ids.set(row.text, row.id)
      return wanted.flatMap((text) => ids.get(text) ?? [])
    },
  }
  return reader
}
