/**
 * Estimates when a version was written from the timestamps in the object. Only fields that their writer sets to the
 * current time count. The API server's metadata timestamps always qualify. Other fields are trusted only in built-in
 * kinds, because a custom resource can use a name such as `startTime` for a future date.
 */
import { builtInResources } from '../decode/builtInResources'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'

export interface WriteTime {
  readonly ms: number
  /** True if the API server set the time during this write. Other times may be from another clock or an older write. */
  readonly stamped: boolean
}

const currentTimeFields = new Set([
  'lastTransitionTime',
  'lastUpdateTime',
  'lastHeartbeatTime',
  'lastProbeTime',
  'lastTimestamp',
  'firstTimestamp',
  'lastObservedTime',
  'eventTime',
  'renewTime',
  'acquireTime',
  'startTime',
  'startedAt',
  'finishedAt',
  'completionTime',
  'lastScheduleTime',
  'lastSuccessfulTime',
  'lastScaleTime',
])

/** Enough for a complete node status, while limiting the work for a malicious value. */
const maxVisited = 5000

/** Returns null if this version has no new timestamp. `before` is null if the previous version is unknown. */
export function writeTimeOf(object: JsonObject, before: JsonObject | null, created: boolean): WriteTime | null {
  const known = before === null || created ? null : before
  const stampedMs = newest(stampsOf(object), known === null ? [] : stampsOf(known))
  const isCertain = created || known !== null
  if (stampedMs !== null && isCertain) return { ms: stampedMs, stamped: true }
  const componentMs = newest(componentTimesOf(object), known === null ? [] : componentTimesOf(known))
  const ms = Math.max(stampedMs ?? Number.NEGATIVE_INFINITY, componentMs ?? Number.NEGATIVE_INFINITY)
  return Number.isFinite(ms) ? { ms, stamped: false } : null
}

function newest(times: readonly string[], before: readonly string[]): number | null {
  const known = new Set(before)
  let newestMs = Number.NEGATIVE_INFINITY
  for (const time of times) {
    if (known.has(time)) continue
    const ms = Date.parse(time)
    if (ms > newestMs) newestMs = ms
  }
  return Number.isFinite(newestMs) ? newestMs : null
}

function isTime(value: unknown): value is string {
  return typeof value === 'string' && value.length >= 20 && value.length <= 35 && value[10] === 'T'
}

function stampsOf(object: JsonObject): string[] {
  const metadata = isJsonObject(object.metadata) ? object.metadata : {}
  const entries = Array.isArray(metadata.managedFields) ? metadata.managedFields : []
  const stamps = [metadata.creationTimestamp, deletionRequestTime(metadata), ...entries.map((entry) => entry?.time)]
  return stamps.filter(isTime)
}

/** The deletion timestamp is the request time plus the grace period. */
function deletionRequestTime(metadata: JsonObject): string | null {
  const { deletionTimestamp, deletionGracePeriodSeconds: graceSeconds } = metadata
  if (!isTime(deletionTimestamp)) return null
  const ms = Date.parse(deletionTimestamp) - (typeof graceSeconds === 'number' ? graceSeconds * 1000 : 0)
  return Math.abs(ms) <= 8.64e15 ? new Date(ms).toISOString() : null
}

const builtInGroups = new Set(Array.from(builtInResources.values(), ({ group }) => group))

function componentTimesOf(object: JsonObject): string[] {
  const { apiVersion, kind } = object
  if (typeof apiVersion !== 'string') return []
  const slash = apiVersion.indexOf('/')
  if (!builtInGroups.has(slash === -1 ? '' : apiVersion.slice(0, slash))) return []
  const times: string[] = []
  let visited = 0
  const walk = (value: unknown, depth: number) => {
    if (typeof value !== 'object' || value === null || depth > 8 || ++visited > maxVisited) return
    if (Array.isArray(value)) for (const element of value) walk(element, depth + 1)
    else {
      for (const [name, inner] of Object.entries(value)) {
        if (typeof inner === 'object') walk(inner, depth + 1)
        else if (currentTimeFields.has(name) && isTime(inner)) times.push(inner)
      }
    }
  }
  walk(object.status, 0)
  if (kind === 'Event') walk(object, 6)
  if (kind === 'Lease') walk(object.spec, 7)
  return times
}
