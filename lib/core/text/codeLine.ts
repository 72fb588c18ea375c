/** Printers return lines of typed tokens, so that syntax highlighting does not have to parse their output. */

export type TokenKind = 'plain' | 'key' | 'string' | 'number' | 'word' | 'mark'
export type Token = readonly [kind: TokenKind, text: string]

export interface CodeLine {
  /** Spaces before the first token. */
  readonly indent: number
  readonly tokens: readonly Token[]
  /** This line continues the previous one, which was wrapped. */
  readonly isContinuation?: boolean
}

export function lineText(line: CodeLine): string {
  let text = ' '.repeat(line.indent)
  for (const token of line.tokens) text += token[1]
  return text
}

/** Returns the text for the clipboard, with wrapped lines joined again. */
export function codeText(lines: readonly CodeLine[]): string {
  const parts: string[] = []
  lines.forEach((line, index) => {
    if (index > 0 && line.isContinuation !== true) parts.push('\n')
    parts.push(lineText(line))
  })
  return parts.join('')
}
