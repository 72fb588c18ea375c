import { formatBytes } from '../../format/units'
import { linesIn, type TimelineLogLine } from './logLines'
import { type Signal, signals } from './signals'
import type { Timeline } from './timeline'

/** The settings, limits, version and addresses of a member over time, from its metrics and the line it logs at startup. */

export interface Reading {
  /** When the member was first seen with this value. */
  readonly atMs: number
  /** Set if `atMs` is the start of a step. It is the time of the log line or the sample that had the value. */
  readonly knownMs?: number
  readonly text: string
  /** Set for a measured number. */
  readonly value?: number
  /** Set for an address. */
  readonly urls?: { readonly advertised: string; readonly listened: string }
}

/** URLs are separate from the other settings, as not every viewer may see them. */
const addresses = {
  peerAddress: ['initial-advertise-peer-urls', 'listen-peer-urls'],
  clientAddress: ['advertise-client-urls', 'listen-client-urls'],
}

/** A change of an address is listed without its URLs. An address is compared only with the member's own past. */
export const isAddress = (name: string) => name in addresses || /(^|-)urls?$/.test(name)

/**
 * Every other field of the start line is a setting. These describe the build or the first start, repeat another field,
 * or have their own reading.
 */
const notASetting =
  /^(go-|member-(dir|initialized)$|initial-cluster|wal-dir-dedicated$|auto-compaction-interval$|name$|quota-(backend|size)-bytes$|(initial-advertise|listen)-peer-urls$|(advertise|listen)-client-urls$)/
const unset = 'not set'
/** A process is normally scraped within this time after its start. */
const startupMs = 30_000

/** A field that is empty is not stored. Another version can also lack a field, so only a directory then counts as unset. */
function settingsOfLine(lines: readonly TimelineLogLine[], { fields }: TimelineLogLine): [string, string][] {
  const { details = {}, version } = fields
  if (!('data-dir' in details)) return Object.entries(details).filter(([name]) => !notASetting.test(name))
  const names = lines.flatMap((other) =>
    Object.keys(other.fields.details ?? {})
      .filter((name) => other.fields.version === version || name.endsWith('-dir'))
      // These come from another line, which may not have been read.
      .filter((name) => name in details || !/^peer-.*-file$/.test(name)),
  )
  return [...new Set(names)].filter((name) => !notASetting.test(name)).map((name) => [name, details[name] ?? unset])
}

/** Returns each setting's successive values, oldest first. The name is a signal, an address or etcd's own name. */
export function settingsOf(timeline: Timeline, member: string): Map<string, Reading[]> {
  const settings = new Map<string, Reading[]>()
  const note = (name: string, reading: Reading) => {
    const known = settings.get(name) ?? []
    if (known.at(-1)?.text !== reading.text) settings.set(name, [...known, reading])
  }
  const limit = (
    name: 'quota' | 'maxFiles' | 'authRevision',
    time: Pick<Reading, 'atMs' | 'knownMs'>,
    value: number,
  ) => {
    if (value > 0) note(name, { ...time, value, text: name === 'quota' ? formatBytes(value) : String(value) })
  }
  const isScraped = timeline.within('quota', member, timeline.span).length > 0
  const starts = linesIn(timeline, { ...timeline.span, fromMs: 0, members: [member] }, 'starting')
  for (const line of starts) {
    const { atMs, fields } = line
    const { details = {}, version } = fields
    if (!isScraped || atMs < timeline.span.fromMs) limit('quota', { atMs }, Number(details['quota-backend-bytes']))
    // A version that fails to start is never scraped.
    if (version !== undefined) note('version', { atMs, text: version })
    for (const [name, text] of settingsOfLine(starts, line)) note(name, { atMs, text })
    for (const [name, flags] of Object.entries(addresses)) {
      const [advertised, listened] = flags.map((one) => details[one])
      if (advertised && listened)
        note(name, { atMs, text: `${advertised}, ${listened}`, urls: { advertised, listened } })
    }
  }
  /** A value that came with a start is dated by the line of that start. */
  const timeOf = (signal: Signal, step: number, hasValue: (line: TimelineLogLine) => boolean) => {
    const atMs = timeline.timeOf(step)
    const seenMs = timeline.seenAt(signal, atMs)
    const start = starts.findLast((line) => line.atMs <= seenMs)
    return { atMs, knownMs: start && start.atMs >= atMs - startupMs && hasValue(start) ? start.atMs : seenMs }
  }
  for (const name of ['quota', 'maxFiles', 'authRevision'] as const) {
    timeline.values(name, member).forEach((value, step, values) => {
      if (!(value > 0) || value === values[step - 1]) return
      const hasValue = ({ fields }: TimelineLogLine) =>
        name === 'quota' && Number(fields.details?.['quota-backend-bytes']) === value
      limit(name, timeOf(name, step, hasValue), value)
    })
  }
  const [versions, logged = []] = [timeline.namesOf('version', 'peer'), settings.get('version')]
  const scraped = Array.from({ length: timeline.length }, (_, step) => {
    const text = versions.find((one) => timeline.at('version', member, step, one) > 0)
    return text ? { ...timeOf('version', step, ({ fields }) => fields.version === text), text } : []
  }).flat()
  settings.delete('version')
  for (const one of [...logged, ...scraped].sort((a, b) => a.atMs - b.atMs)) note('version', one)
  return settings
}

const labels: Readonly<Record<string, string>> = {
  quota: signals.quota.label,
  maxFiles: signals.maxFiles.label,
  authRevision: signals.authRevision.label,
  version: 'The version',
  peerAddress: 'The peer address',
  clientAddress: 'The client address',
}

export const labelOf = (name: string) => labels[name] ?? `The setting ${name}`

export function changeText(name: string, member: string, from: Reading, to: Reading): string {
  if (name === 'version') return `${member} changed from etcd ${from.text} to ${to.text}.`
  if (!isAddress(name) && (from.text === unset || to.text === unset))
    return `${labelOf(name)} on ${member} was ${from.text === unset ? `set to ${to.text}` : `removed. It was ${from.text}`}.`
  return `${labelOf(name)} on ${member} changed${isAddress(name) ? '' : ` from ${from.text} to ${to.text}`}.`
}

export const versionsOf = (timeline: Timeline) =>
  timeline.members.map((member) => settingsOf(timeline, member).get('version')?.at(-1)?.text)
