import { numberOf, type Row, type Statements, textOf } from '../engine/statements'

/** Interned words: resources, namespaces, managers. A word's id never changes. */
export interface LabelWriter {
  idOf(text: string | null): number | null
  /** Asks for those that are not known in one statement. */
  fetch(texts: ReadonlySet<string | null>): void
  forgetAll(): void
}

export interface LabelReader {
  textOf(id: number | null): string | null
  /** Ids of those words that exist. */
  idsOf(texts: readonly string[]): number[]
}

/** Words are few; what a hostile cluster makes up must not fill the memory. */
const keptLabels = 50_000
/** Who asks for one word soon asks for others. */
const labelsAtOnce = 128

export function createLabelWriter(statements: Statements): LabelWriter {
  const ids = new Map<string, number>()
  const select = statements.raw('SELECT id FROM label WHERE text = ?')
  const insert = statements.run('INSERT INTO label (text) VALUES (?)')
  const among = statements.raw('SELECT id, text FROM label WHERE text IN (SELECT value FROM json_each(?))')
  /** A transaction of another cluster may be adding the same word. */
  function addedMeanwhile(text: string): Row | undefined {
    if (!statements.isRemote) return undefined
    statements.inTurn('words')
    return select.get(text)
  }

  return {
    idOf(text) {
      if (text === null) return null
      const known = ids.get(text)
      if (known !== undefined) return known
      const row = select.get(text) ?? addedMeanwhile(text)
      const id = row === undefined ? Number(insert.run(text).lastInsertRowid) : numberOf(row[0])
      if (ids.size >= keptLabels) ids.clear()
      ids.set(text, id)
      return id
    },
    fetch(texts) {
      const missing = [...texts].filter((text) => text !== null && !ids.has(text))
      if (missing.length < 2) return
      for (const row of among.all(JSON.stringify(missing))) ids.set(textOf(row[1]), numberOf(row[0]))
    },
    forgetAll: () => ids.clear(),
  }
}

export function createLabelReader(statements: Statements): LabelReader {
  const texts = new Map<number, string>()
  const select = statements.raw('SELECT id, text FROM label WHERE id >= ? AND id < ?')
  const byText = statements.raw('SELECT id FROM label WHERE text = ?')
  return {
    textOf(id) {
      if (id === null) return null
      const known = texts.get(id)
      if (known !== undefined) return known
      if (texts.size >= keptLabels) texts.clear()
      const from = id - (id % labelsAtOnce)
      for (const row of select.all(from, from + labelsAtOnce)) texts.set(numberOf(row[0]), textOf(row[1]))
      return texts.get(id) ?? null
    },
    idsOf: (wanted) =>
      statements
        .each(wanted, (text) => [byText, text])
        .flat()
        .map(([id]) => numberOf(id)),
  }
}
