import { isMap, isScalar, isSeq, LineCounter, type ParsedNode, parseDocument } from 'yaml'
import { splitLines } from '../../core/text/splitLines'
import type { BlameNode, LineBlame } from './blameTree'

/** A printed line and the part of the value that it shows. */
export interface PrintedLine<Origin> {
  readonly text: string
  /** Null if the line cannot be mapped to one part. */
  readonly node: BlameNode<Origin> | null
  /** Set if this is one line of a multi-line string. */
  readonly line: LineBlame<Origin> | null
}

/** Longer texts are not parsed, so their lines get no field paths. Parsing is ten times slower than printing. */
const parsedLimitChars = 1024 * 1024

/**
 * Maps each line of a value printed as YAML or JSON to the part that it shows. The printed text is parsed to find the
 * positions, so nothing depends on how the printer formats it.
 */
export function printedLines<Origin>(
  text: string,
  language: 'yaml' | 'json',
  root: BlameNode<Origin>,
): PrintedLine<Origin>[] {
  const texts = splitLines(text)
  const found: Omit<PrintedLine<Origin>, 'text'>[] = texts.map(() => ({ node: null, line: null }))
  if (text.length <= parsedLimitChars) {
    const counter = new LineCounter()
    const document = parseDocument(text, {
      version: language === 'yaml' ? '1.1' : '1.2',
      lineCounter: counter,
      uniqueKeys: false,
      logLevel: 'silent',
    })
    if (document.contents !== null && document.errors.length === 0)
      assignLines(document.contents, root, 0, counter, found)
  }
  return texts.map((line, i) => ({ text: line, node: null, line: null, ...found[i] }))
}

/** Maps the lines of an unstructured value: plain text, a hex dump or a redacted value. */
export function plainLines<Origin>(text: string, root: BlameNode<Origin>): PrintedLine<Origin>[] {
  return splitLines(text).map((line, i) => ({ text: line, node: root, line: root.lines?.[i] ?? null }))
}

type LineAssignments<Origin> = { node: BlameNode<Origin> | null; line: LineBlame<Origin> | null }[]

/** Assigns lines to a node and then to its children, which override it. `from` is the line of the field's name. */
function assignLines<Origin>(
  parsed: ParsedNode,
  node: BlameNode<Origin>,
  from: number,
  counter: LineCounter,
  found: LineAssignments<Origin>,
): void {
  const [start, end] = parsed.range
  const last = counter.linePos(Math.max(start, end - 1)).line - 1
  for (let i = from; i <= last && i < found.length; i++) found[i] = { node, line: null }
  if (isMap(parsed)) {
    for (const { key, value } of parsed.items) {
      const child = isScalar(key) ? node.children.get(String(key.value)) : undefined
      if (child === undefined || value === null || !isScalar(key) || !key.range) continue
      assignLines(value, child, counter.linePos(key.range[0]).line - 1, counter, found)
    }
  } else if (isSeq(parsed)) {
    parsed.items.forEach((item, i) => {
      const child = node.children.get(i)
      if (child !== undefined) assignLines(item, child, counter.linePos(item.range[0]).line - 1, counter, found)
    })
  } else if (node.lines !== null) assignTextLines(node, node.lines, from, last, found)
}

/** Maps the lines of a block scalar, which follow the field's line. Quoted strings have no separate lines. */
function assignTextLines<Origin>(
  node: BlameNode<Origin>,
  lines: readonly LineBlame<Origin>[],
  from: number,
  last: number,
  found: LineAssignments<Origin>,
): void {
  if (last - from !== lines.length) return
  lines.forEach((line, i) => {
    found[from + 1 + i] = { node, line }
  })
}
