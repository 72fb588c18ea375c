import type { Change } from '../contract'

const maxPathLength = 32
const signs = { added: '+', removed: '−', changed: '~' }

/** The path is shortened from its start, because a narrow column cuts the end, where the value is. */
export function matchedLine({ line, was }: NonNullable<Change['match']>): string {
  const end = line.indexOf(': ')
  return `${signs[was]} ${end > maxPathLength ? `…${line.slice(end - maxPathLength + 1).toWellFormed()}` : line}`
}
