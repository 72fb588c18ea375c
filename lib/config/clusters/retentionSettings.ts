import { maxRetentionMs, minDatabaseBytes, minRetentionMs, recommendedRetention } from '../../contract'
import { readAge, readSize } from '../../core/parse/quantity'
import { dayMs } from '../../core/time/lengths'
import { badSetting } from '../badSetting'
import type { ConfigRetention } from '../schema/clusterSchema'
import type { RetentionSettings } from '../settings'

/** Parses a retention policy from the configuration file. It has the same limits as a policy set in the UI. */

/**
 * A class without a setting does not expire. The size limit spares what is kept forever, so it gives an omitted routine
 * class the longest period instead. `where` returns a setting's location for errors.
 */
export function retentionOf(
  written: ConfigRetention | undefined,
  where: (...path: string[]) => string,
): RetentionSettings | null {
  if (written === undefined) return null
  const age = (name: 'heartbeats' | 'events' | 'status' | 'configuration') => {
    if (written[name] === undefined && written.maxDatabaseSize !== undefined && name !== 'configuration')
      return maxRetentionMs
    const read = readAge(written[name] ?? 'forever')
    if ('fault' in read) throw badSetting(where(name), `${where(name)} ${read.fault}, or forever.`)
    if (read.value === null) return null
    if (read.value >= minRetentionMs && read.value <= maxRetentionMs) return Math.round(read.value)
    throw badSetting(
      where(name),
      `${where(name)} must be a duration from 1h to 100y, such as 12h, 7d, 4w or 2y, or forever.`,
    )
  }
  return {
    heartbeatsMs: age('heartbeats'),
    eventsMs: age('events'),
    statusMs: age('status'),
    configurationMs: age('configuration'),
    maxDatabaseBytes: sizeOf(written.maxDatabaseSize, () => where('maxDatabaseSize')),
  }
}

const routineClasses = ['heartbeats', 'events', 'status'] as const

/** An omitted class cannot get its default period, because that would delete what an existing file has kept. */
export function omittedClassNotes(written: ConfigRetention | undefined, where: () => string): string[] {
  const omitted = written === undefined ? [] : routineClasses.filter((name) => written[name] === undefined)
  if (omitted.length === 0) return []
  const kept = written?.maxDatabaseSize === undefined ? 'forever' : 'until the size limit needs their space'
  const defaults = omitted.map((name) => `${name}: ${(recommendedRetention[`${name}Ms`] ?? 0) / dayMs}d`).join(', ')
  const names = new Intl.ListFormat('en-GB').format(omitted)
  return [`${where()} omits ${names}, which are therefore kept ${kept}. For the default periods, add ${defaults}.`]
}

function sizeOf(text: string | undefined, where: () => string): number | null {
  if (text === undefined) return null
  const read = readSize(text)
  if ('fault' in read) throw badSetting(where(), `${where()} ${read.fault}.`)
  if (read.value >= minDatabaseBytes && read.value <= Number.MAX_SAFE_INTEGER) return read.value
  throw badSetting(where(), `${where()} must be a size of at least 16MiB, such as 500MiB or 20GiB.`)
}
