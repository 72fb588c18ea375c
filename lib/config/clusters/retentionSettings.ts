import {
  defaultPeriodsText,
  maxRetentionMs,
  minDatabaseBytes,
  minRetentionMs,
  recommendedRetention,
  routineClasses,
} from '../../contract'
import { readAge, readSize } from '../../core/parse/quantity'
import { badSetting } from '../badSetting'
import type { ConfigRetention } from '../schema/clusterSchema'
import type { RetentionSettings } from '../settings'

/** Parses a retention policy from the configuration file. It has the same limits as a policy set in the UI. */

/** A class without a setting has its default period. `where` returns a setting's location for errors. */
export function retentionOf(
  written: ConfigRetention | undefined,
  where: (...path: string[]) => string,
): RetentionSettings | null {
  if (written === undefined) return null
  const age = (name: 'heartbeats' | 'events' | 'status' | 'configuration') => {
    const text = written[name]
    if (text === undefined) return recommendedRetention[`${name}Ms`]
    const read = readAge(text)
    if ('fault' in read) throw badSetting(where(name), `${where(name)} ${read.fault}, or forever.`)
    if (read.value === null) return null
    if (read.value >= minRetentionMs && read.value <= maxRetentionMs) return Math.round(read.value)
    throw badSetting(
      where(name),
      `${where(name)} must be a duration from 1h to 100y, such as 12h, 7d, 4w or 2y, or forever.`,
    )
  }
  const omitted = omittedIn(written)
  return {
    ...(omitted.length > 0 && { omitted }),
    heartbeatsMs: age('heartbeats'),
    eventsMs: age('events'),
    statusMs: age('status'),
    configurationMs: age('configuration'),
    maxDatabaseBytes: sizeOf(written.maxDatabaseSize, () => where('maxDatabaseSize')),
  }
}

const omittedIn = (written: ConfigRetention) => routineClasses.filter((name) => written[name] === undefined)

/** Only the database shows which clusters get the defaults, so the note describes both cases. */
export function omittedClassNotes(written: ConfigRetention | undefined, where: () => string): string[] {
  const omitted = written === undefined ? [] : omittedIn(written)
  if (omitted.length === 0) return []
  return [
    `${where()} uses the default of ${defaultPeriodsText(omitted)}. A cluster that has kept such changes for longer keeps them until you name their period.`,
  ]
}

function sizeOf(text: string | undefined, where: () => string): number | null {
  if (text === undefined) return null
  const read = readSize(text)
  if ('fault' in read) throw badSetting(where(), `${where()} ${read.fault}.`)
  if (read.value >= minDatabaseBytes && read.value <= Number.MAX_SAFE_INTEGER) return read.value
  throw badSetting(where(), `${where()} must be a size of at least 16MiB, such as 500MiB or 20GiB.`)
}
