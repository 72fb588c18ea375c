import type { LogParser } from '../logs/parse/logParser'

/**
 * Returns the origins whose lines must be read separately from a file that the parser has seen to its end. The list is
 * empty if the file is one log. A dump has other text around even a single log.
 */
export function logsIn({ origins }: Pick<LogParser, 'origins'>): string[] {
  return origins.size > 1 || origins.values().some((kind) => kind === 'section') ? [...origins.keys()] : []
}
