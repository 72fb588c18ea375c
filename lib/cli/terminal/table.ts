import stringWidth from 'string-width'
import type { Terminal, Tone } from './terminal'
import { visibleText } from './visibleText'

export interface TerminalColumn<Row> {
  readonly head: string
  /** The text may contain recorded data. The table escapes its control characters. */
  readonly text: (row: Row) => string
  readonly tone?: (row: Row) => Tone | null
  /** Explains a mark in the cell. `writeRows` prints each note once. */
  readonly note?: (row: Row) => string | null
  readonly align?: 'end'
  /** The width to which the column may be truncated on a narrow screen. Without it, the column is never truncated. */
  readonly minWidth?: number
  /** Keys differ at their end, so they lose their `start`. A `summary` of one field keeps the end of its new value. */
  readonly cut?: 'start' | 'summary'
  /** A part of the text that is never truncated, such as a namespace. */
  readonly keptPart?: (row: Row) => string
  /** Hides the column on screens narrower than 100 characters, to leave space for the others. */
  readonly wideOnly?: boolean
}

const columnGap = '  '
/** How much of the text remains around a `keptPart`. */
const minRestWidth = 10
const minWideColumns = 100
/** The maximum width to which a column is padded in a file or a pipe. */
const maxPaddedWidth = 50

/**
 * Prints one line per row. Cells are truncated only on a screen. Column widths are remembered between calls, so that
 * streamed output stays aligned.
 */
export class Table<Row> {
  readonly #columns: readonly TerminalColumn<Row>[]
  readonly #terminal: Pick<Terminal, 'columns' | 'paint'>
  readonly #widest: number[]
  readonly #narrowest: (number | undefined)[]
  readonly #notes = new Set<string>()
  #hasPrintedHeader = false

  constructor(columns: readonly TerminalColumn<Row>[], terminal: Pick<Terminal, 'columns' | 'paint'>) {
    const isWide = terminal.columns === null || terminal.columns >= minWideColumns
    this.#columns = columns.filter(({ wideOnly }) => isWide || wideOnly !== true)
    this.#terminal = terminal
    this.#widest = this.#columns.map(({ head }) => stringWidth(head))
    this.#narrowest = this.#columns.map(({ minWidth }) => minWidth)
  }

  /** Formats rows. The first output includes the header. */
  lines(rows: readonly Row[]): string {
    if (rows.length === 0) return ''
    const cells = rows.map((row) => this.#columns.map(({ text }) => visibleText(text(row))))
    for (const line of cells) {
      line.forEach((text, i) => {
        this.#widest[i] = Math.max(this.#widest[i] ?? 0, stringWidth(text))
      })
    }
    const kept = rows.map((row) => this.#columns.map(({ keptPart }) => visibleText(keptPart?.(row) ?? '')))
    for (const line of kept) {
      line.forEach((part, i) => {
        if (part !== '') this.#narrowest[i] = Math.max(this.#narrowest[i] ?? 0, stringWidth(part) + minRestWidth)
      })
    }
    const widths = fitWidths(this.#widest, this.#narrowest, this.#terminal.columns)
    const lines = rows.map((row, r) =>
      this.#line(cells[r] ?? [], widths, (column) => column.tone?.(row) ?? null, kept[r]),
    )
    if (!this.#hasPrintedHeader)
      lines.unshift(
        this.#line(
          this.#columns.map(({ head }) => head),
          widths,
          () => 'dim',
        ),
      )
    this.#hasPrintedHeader = true
    return `${lines.join('\n')}\n`
  }

  /** Returns the notes about these rows that no earlier call has returned. */
  newNotes(rows: readonly Row[]): string[] {
    const notes = new Set(rows.flatMap((row) => this.#columns.flatMap(({ note }) => note?.(row) ?? [])))
    const added = [...notes].filter((note) => !this.#notes.has(note))
    for (const note of added) this.#notes.add(note)
    return added
  }

  #line(
    cells: readonly string[],
    widths: readonly number[],
    toneOf: (column: TerminalColumn<Row>) => Tone | null,
    keptParts: readonly string[] = [],
  ): string {
    const last = this.#columns.length - 1
    return this.#columns
      .map((column, i) => {
        const isCut = this.#terminal.columns !== null
        const text = isCut
          ? cutAround(cells[i] ?? '', keptParts[i] ?? '', widths[i] ?? 0, column.cut)
          : (cells[i] ?? '')
        const spaces = ' '.repeat(Math.max(0, (widths[i] ?? 0) - stringWidth(text)))
        const painted = this.#terminal.paint(toneOf(column), text)
        if (column.align === 'end') return spaces + painted
        return i === last ? painted : painted + spaces
      })
      .join(columnGap)
  }
}

/** Prints rows, and explains their marks on standard error. */
export async function writeRows<Row>(
  table: Table<Row>,
  rows: readonly Row[],
  terminal: Pick<Terminal, 'write' | 'note'>,
): Promise<void> {
  await terminal.write(table.lines(rows))
  for (const note of table.newNotes(rows)) terminal.note(note)
}

/** Shrinks the truncatable columns to fit the screen, always starting with the one that has the most spare width. */
function fitWidths(
  widest: readonly number[],
  narrowest: readonly (number | undefined)[],
  screen: number | null,
): number[] {
  // In a file, one long name overflows its column instead of widening every line.
  if (screen === null) return widest.map((width) => Math.min(width, maxPaddedWidth))
  const widths = [...widest]
  const total = () => widths.reduce((sum, width) => sum + width, columnGap.length * (widths.length - 1))
  for (let excess = total() - screen; excess > 0; excess--) {
    const spare = widths.map((width, i) => width - Math.max(narrowest[i] ?? width, 1))
    const maxSpare = Math.max(...spare)
    if (maxSpare <= 0) return widths
    const at = spare.indexOf(maxSpare)
    widths[at] = (widths[at] ?? 0) - 1
  }
  return widths
}

/** Truncates the text before and after `kept`. The part after it gets two thirds of the room. */
function cutAround(text: string, kept: string, width: number, cut?: 'start' | 'summary'): string {
  const at = kept === '' ? -1 : text.indexOf(kept)
  if (at === -1) return cutTo(text, width, cut)
  const rest = text.slice(at + kept.length)
  const room = width - stringWidth(kept)
  const start = cutTo(text.slice(0, at), Math.max(Math.ceil(room / 3), room - stringWidth(rest)))
  return start + kept + cutTo(rest, room - stringWidth(start), cut)
}

const graphemes = new Intl.Segmenter()

/** Truncates text to a display width, with `…` in place of the removed part. */
export function cutTo(text: string, width: number, cut?: 'start' | 'summary'): string {
  if (stringWidth(text) <= width) return text
  // Without its middle, a list of changes would pair an old value with the wrong new one.
  if (cut === 'summary' && text.includes(' → ') && !text.includes(', ')) {
    const start = cutTo(text, Math.ceil(width / 3)).slice(0, -1)
    return start + cutTo(text, width - stringWidth(start), 'start')
  }
  const parts = [...graphemes.segment(text)].map(({ segment }) => segment)
  if (cut === 'start') parts.reverse()
  const kept: string[] = []
  let left = width - 1
  for (const part of parts) {
    left -= stringWidth(part)
    if (left < 0) break
    kept.push(part)
  }
  return cut === 'start' ? `…${kept.reverse().join('')}` : `${kept.join('')}…`
}
