import { type ColumnType, columnType, int, numberOrNull, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Interned words: resources, namespaces, managers. A word's id never changes. */
export interface LabelWriter {
  idOf(text: string | null): number | null
  /** Asks for those that are not known in one statement. */
  fetch(texts: ReadonlySet<string | null>): void
  forgetAll(): void
}

export interface LabelReader {
  textOf(id: number | null): string | null
  /** Reads a label ID as its text. */
  readonly column: ColumnType<string | null>
  /** Ids of those words that exist. */
  idsOf(texts: readonly string[]): number[]
}

/** Words are few; what a hostile cluster makes up must not fill the memory. */
const keptLabels = 50_000
/** Who asks for one word soon asks for others. */
const labelsAtOnce = 128

export function createLabelWriter(statements: Statements): LabelWriter {
  const ids = new Map<string, number>()
  const select = statements.select(int('id')).from('label WHERE text = ?')
  const insert = statements.run('INSERT INTO label (text) VALUES (?)')
  const among = statements.select({ id: int, text }).from(`label WHERE text ${statements.dialect.inTexts}`)
  /** A transaction of another cluster may be adding the same word. */
  function addedMeanwhile(text: string): number | undefined {
    if (!statements.isRemote) return undefined
    statements.inTurn('words')
    return select.get(text)
  }

  return {
    idOf(text) {
      if (text === null) return null
      const known = ids.get(text)
      if (known !== undefined) return known
      const id = select.get(text) ?? addedMeanwhile(text) ?? Number(insert.run(text).lastInsertRowid)
      if (ids.size >= keptLabels) ids.clear()
      ids.set(text, id)
      return id
    },
    fetch(texts) {
      const missing = [...texts].filter((text) => text !== null && !ids.has(text))
      if (missing.length < 2) return
      for (const row of among.all(JSON.stringify(missing))) ids.set(row.text, row.id)
    },
    forgetAll: () => ids.clear(),
  }
}

export function createLabelReader(statements: Statements): LabelReader {
  const texts = new Map<number, string>()
  const select = statements.select({ id: int, text }).from('label WHERE id >= ? AND id < ?')
  const byText = statements.select(int('id')).from('label WHERE text = ?')
  const reader: LabelReader = {
    column: columnType((cell) => reader.textOf(numberOrNull(cell))),
    textOf(id) {
      if (id === null) return null
      const known = texts.get(id)
      if (known !== undefined) return known
      if (texts.size >= keptLabels) texts.clear()
      const from = id - (id % labelsAtOnce)
      for (const row of select.all(from, from + labelsAtOnce)) texts.set(row.id, row.text)
      return texts.get(id) ?? null
    },
    idsOf: (wanted) => statements.each(wanted, (text) => [byText, text]).flat(),
  }
  return reader
}
