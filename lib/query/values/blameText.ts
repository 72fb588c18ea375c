/** Blame shows this many lines of a value. Each takes a few hundred bytes in the response. */
export const lineLimit = 50_000

export function firstLines(text: string): string {
  let end = 0
  for (let line = 0; line < lineLimit; line++) {
    end = text.indexOf('\n', end) + 1
    if (end === 0) return text
  }
  return text.slice(0, end)
}
