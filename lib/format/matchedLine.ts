const maxPathLength = 32

/** Shortens the path of a matched line from its start, because a narrow column cuts the end, where the value is. */
export function matchFirst(line: string): string {
  const end = line.indexOf(': ')
  return end > maxPathLength ? `…${line.slice(end - maxPathLength + 1).toWellFormed()}` : line
}
