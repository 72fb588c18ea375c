import type { CodeLine, Token } from '@/lib/core/codeLine'

export function textLines(text: string): readonly CodeLine[] {
  return text.split('\n').map((line) => ({ indent: 0, tokens: line === '' ? [] : [['plain', line]] }))
}

/** Browsers cannot lay out a line of a megabyte, so longer lines are split into continuation lines. */
export const LONGEST_LINE = 1000

export function breakLong(lines: readonly CodeLine[], longest = LONGEST_LINE): readonly CodeLine[] {
  return lines.flatMap((line) => (isLong(line, longest) ? pieces(line, longest) : [line]))
}

const isLong = (line: CodeLine, longest: number) =>
  line.tokens.reduce((length, [, text]) => length + text.length, 0) > longest

function pieces(line: CodeLine, longest: number): CodeLine[] {
  const found: CodeLine[] = []
  let tokens: Token[] = []
  let room = longest
  const close = () => {
    found.push(found.length === 0 ? { indent: line.indent, tokens } : { indent: 0, tokens, isContinuation: true })
    tokens = []
    room = longest
  }
  for (const [kind, text] of line.tokens) {
    for (let at = 0; at < text.length; ) {
      if (room === 0) close()
      const piece = text.slice(at, at + cut(text, at, room))
      tokens.push([kind, piece])
      at += piece.length
      room = Math.max(0, room - piece.length)
    }
  }
  close()
  return found
}

/** Returns the length of the next piece, extended by one if it would split a surrogate pair. */
function cut(text: string, at: number, room: number): number {
  const last = text.charCodeAt(at + room - 1)
  return last >= 0xd800 && last <= 0xdbff && at + room < text.length ? room + 1 : room
}
