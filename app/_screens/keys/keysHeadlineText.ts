import { formatBytes, plural } from '@/app/_client/format'
import type { Level } from './keysQueries'
import { levelTotals } from './prepareTree'

/** Formats the number and size of the keys. Starts with "More than" if the tree's top level is only partly loaded. */
export function keysHeadlineText(level: Level, prefix: string): string {
  const { keys, valueBytes, more } = levelTotals(level)
  const under = prefix === '' ? '' : ` under ${prefix}`
  if (keys === 0) return prefix === '' ? 'No keys' : `No key starts with ${prefix}`
  const bytes = `${formatBytes(valueBytes)} of values`
  return more ? `More than ${plural(keys, 'key')}, ${bytes}${under}` : `${plural(keys, 'key')}, ${bytes}${under}`
}
