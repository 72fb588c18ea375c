import { parseJson } from '../applications/plainSummary'
import { isGuarded } from '../contract/history/presets'
import { isKubernetesObject } from '../core/cluster/resourceLabel'
import { byteText } from '../core/text/byteText'
import { decodeStored } from '../kubernetes/decode/decodedObjectCache'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { differences } from '../kubernetes/describe/differences'
import { heartbeatResources } from '../kubernetes/describe/significance'
import { namePattern } from '../kubernetes/routine/namePattern'
import {
  fieldsOfCreation,
  fieldsOfDifferences,
  fieldsOfUpdate,
  followsWorkload,
  inputsOfCreation,
  isGeneratedByOwner,
  isOwnedRun,
  isShortLived,
  seriesOfObject,
} from '../kubernetes/routine/objectSeries'
import { type RoutineSetting, routineSettingOf } from '../kubernetes/routine/routineSetting'
import type { ExpiringWrite, SeriesOf, WriteSeries } from '../store'

/** Tells retention which writes repeat each other. Retention counts them, and keeps the rare ones (ADR 0005). */

const maxPlainDifferences = 60

export function createSeriesOf(routine: RoutineSetting | undefined): SeriesOf {
  const expiring = new Map<string, boolean>()
  // A value is read twice, as the result of one write and as the start of the next.
  const decoded = new WeakMap<Uint8Array, JsonObject | null>()

  function alwaysExpires(resource: string): boolean {
    if (!expiring.has(resource)) {
      const isNamed = routineSettingOf(routine, resource) === true && !isGuarded(resource)
      expiring.set(resource, isNamed || heartbeatResources.has(resource))
    }
    return expiring.get(resource) === true
  }

  function objectOf(value: Uint8Array | null): JsonObject | null {
    if (value === null) return null
    if (!decoded.has(value)) decoded.set(value, decodeStored(value).object)
    return decoded.get(value) ?? null
  }

  return (write) => {
    if (!isKubernetesObject(write)) return ofPlainKey(write)
    if (alwaysExpires(write.resource ?? '')) return 'expires'
    return ofObject(write, objectOf(write.before), objectOf(write.after))
  }
}

function ofObject(write: ExpiringWrite, before: JsonObject | null, after: JsonObject | null): WriteSeries {
  const { op, key, namespace } = write
  const resource = write.resource ?? ''
  const named = { resource, namespace, name: write.name ?? '', object: op === 'delete' ? before : after }
  if (write.history === 'found') return isOwnedRun(named) ? 'expires' : 'first'
  if (write.history === 'pruned') return isShortLived(named) || isGeneratedByOwner(named) ? 'expires' : 'first'
  // Retention removes the previous version only after it has judged this write. Version 1.5 removed the heartbeats of
  // Nodes without that, but they do not differ from the last kept version outside `status`.
  if (write.history === 'thinned' && resource !== 'nodes') return 'expires'
  // Every kubelet has its own user.
  const author = write.user?.replace(/^system:node:.*/, 'system:node')
  const amongObjects = (fields: string) => ({
    id: `${op} ${write.manager} ${seriesOfObject(named)} ${fields}`,
    author,
    mayBeBulk: op !== 'create' && !followsWorkload(named),
  })
  if (op === 'create') return { ...amongObjects(fieldsOfCreation(named)), inputs: inputsOfCreation(named) }
  if (op !== 'update') return amongObjects('')
  const isReadable = before !== null && after !== null
  const fields = isReadable ? fieldsOfUpdate(resource, before, after) : write.significance === 'none' ? '' : '?'
  if (fields === '') return 'expires'
  return isShortLived(named) ? amongObjects(fields) : { id: `${write.manager} ${byteText(key)} ${fields}`, author }
}

/** A profile declares which keys have status. That a write is a heartbeat is partly a guess. */
function ofPlainKey(write: ExpiringWrite): WriteSeries {
  const { op, key, history, isLeased, significance, before, after } = write
  if (history !== 'known') return history === 'found' && !isLeased ? 'first' : 'expires'
  const text = byteText(key)
  // Such a write is stored as an edit, unless its key was busy or release 2.0 recorded it.
  if (write.changesLease) return { id: `lease ${text}` }
  if (op !== 'update') return { id: `${op} ${namePattern(text.replace(/[^/]*$/, ''))}` }
  if (significance !== 'heartbeat') return 'expires'
  const old = before === null ? undefined : parseJson(before)
  const current = after === null ? undefined : parseJson(after)
  const fields = fieldsOfDifferences(differences(old, current, [], maxPlainDifferences), true)
  return { id: `${namePattern(text)} ${fields}` }
}
