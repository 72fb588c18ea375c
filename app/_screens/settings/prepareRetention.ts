import { formatBytes, formatCount } from '@/app/_client/format'
import type { StatusTone } from '@/app/_ui/StatusMark'
import type {
  RetentionClass,
  RetentionHorizon,
  RetentionPolicy,
  RetentionPreview,
  RetentionResponse,
} from '@/lib/contract'

type AgeField = Exclude<keyof RetentionPolicy, 'maxDatabaseBytes'>

export interface RetentionClassInfo {
  readonly class: RetentionClass
  readonly field: AgeField
  readonly title: string
  readonly what: string
}

export const retentionClassInfos: readonly RetentionClassInfo[] = [
  {
    class: 'heartbeats',
    field: 'heartbeatsMs',
    title: 'Heartbeats',
    what: 'leases, and rewrites that changed nothing',
  },
  { class: 'events', field: 'eventsMs', title: 'Events', what: 'Kubernetes Events' },
  { class: 'status', field: 'statusMs', title: 'Status', what: 'status and endpoints written by controllers' },
  {
    class: 'configuration',
    field: 'configurationMs',
    title: 'Configuration',
    what: 'specifications, labels, ConfigMaps, and every plain key',
  },
]

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const ages: readonly { readonly ms: number | null; readonly label: string }[] = [
  { ms: 6 * hourMs, label: '6 hours' },
  { ms: dayMs, label: '1 day' },
  { ms: 3 * dayMs, label: '3 days' },
  { ms: 7 * dayMs, label: '7 days' },
  { ms: 14 * dayMs, label: '14 days' },
  { ms: 30 * dayMs, label: '30 days' },
  { ms: 90 * dayMs, label: '90 days' },
  { ms: 180 * dayMs, label: '180 days' },
  { ms: 365 * dayMs, label: '1 year' },
  { ms: 2 * 365 * dayMs, label: '2 years' },
  { ms: 7 * 365 * dayMs, label: '7 years' },
  { ms: null, label: 'forever' },
]

const gib = 2 ** 30
const sizes: readonly (number | null)[] = [
  gib / 2,
  gib,
  5 * gib,
  10 * gib,
  20 * gib,
  50 * gib,
  100 * gib,
  500 * gib,
  null,
]

export interface Option {
  readonly value: string
  readonly label: string
}

/** Returns the standard periods, plus the current one if it is not among them. Values are in milliseconds. */
export function ageOptions(current: number | null): Option[] {
  const offered = ages.some(({ ms }) => ms === current)
    ? ages
    : [{ ms: current, label: formatRetentionAge(current) }, ...ages]
  return offered.map(({ ms, label }) => ({ value: optionValueOf(ms), label }))
}

export function sizeOptions(current: number | null): Option[] {
  const offered = sizes.includes(current) ? sizes : [current, ...sizes]
  return offered.map((bytes) => ({
    value: optionValueOf(bytes),
    label: bytes === null ? 'no limit' : formatBytes(bytes),
  }))
}

/** The option value for "no limit", because a select option cannot have an empty value. */
const unlimited = 'unlimited'

export function optionValueOf(limit: number | null): string {
  return limit === null ? unlimited : String(limit)
}

export function limitOf(value: string): number | null {
  return value === unlimited ? null : Number(value)
}

export function formatRetentionAge(ms: number | null): string {
  const known = ages.find((age) => age.ms === ms)
  if (known !== undefined) return known.label
  if (ms === null) return 'forever'
  const days = ms / dayMs
  if (days >= 36_500) return '100 years'
  if (days >= 1 && Number.isInteger(days)) return `${formatCount(days)} days`
  return `${formatCount(Math.round((ms / hourMs) * 10) / 10)} hours`
}

export function samePolicy(a: RetentionPolicy, b: RetentionPolicy): boolean {
  return a.maxDatabaseBytes === b.maxDatabaseBytes && retentionClassInfos.every(({ field }) => a[field] === b[field])
}

export const keepsAll = (policy: RetentionPolicy): boolean => Object.values(policy).every((limit) => limit === null)

export function retentionHeadline(
  retention: RetentionResponse,
  storageError: string | null = null,
): { tone: StatusTone; sentence: string } {
  const { policy, lastRun, usedBytes } = retention
  const size = `the database uses ${formatBytes(usedBytes)}`
  if (storageError !== null) return { tone: 'critical', sentence: `New changes cannot be stored; ${size}` }
  if (lastRun?.problem != null) return { tone: 'warn', sentence: `Retention is incomplete; ${size}` }
  if (keepsAll(policy)) return { tone: 'ok', sentence: `Everything is kept; ${size}` }
  const limited = retentionClassInfos.filter(({ field }) => policy[field] !== null)
  const parts = limited.map(({ title, field }) => `${title.toLowerCase()} ${formatRetentionAge(policy[field])}`)
  const ageSentence = parts.length === 0 ? 'Everything is kept, even above the size limit' : `Kept: ${parts.join(', ')}`
  const rest = limited.length > 0 && limited.length < retentionClassInfos.length ? ', the rest forever' : ''
  return { tone: 'ok', sentence: `${ageSentence}${rest}; ${size}` }
}

/** Formats "312,400 changes, about 24.1 MiB, would be removed." */
export function describeRetentionPreview(preview: RetentionPreview): string {
  if (preview.changes === 0) return 'Nothing would be removed now.'
  const changes = preview.changes === 1 ? '1 change' : `${formatCount(preview.changes)} changes`
  // The estimate does not decode values, so it cannot know which writes are rare.
  const hasRoutine = preview.classes.some((each) => ['status', 'heartbeats'].includes(each.class) && each.changes > 0)
  const exception = hasRoutine ? ' Rare writes among them are kept like configuration.' : ''
  return `${hasRoutine ? 'Up to ' : ''}${changes}, about ${formatBytes(preview.bytes)}, would be removed.${exception}`
}

/**
 * Returns the time up to which retention has pruned a class of changes, or null if the class was never pruned. If
 * several epochs were pruned, the time is from the newest of them.
 */
export function completeSince(horizons: readonly RetentionHorizon[], name: RetentionClass): string | null {
  return horizons.findLast((horizon) => horizon.class === name)?.at ?? null
}
