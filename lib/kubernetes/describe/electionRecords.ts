import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import type { Difference } from './differences'
import type { ObjectDifferences } from './objectChange'

/**
 * Some controllers keep a lock or a heartbeat in a ConfigMap or a custom resource. Users give such names to real
 * configuration too, such as `deploy-lock`, so the name only selects the objects whose content is examined.
 */

export const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader'
const recordName = /-(lock|lease|leader-election|heartbeat)$/

export const mayBeElectionRecord = (resource: string, name: string): boolean =>
  (resource === 'configmaps' || resource.includes('.')) && recordName.test(name)

export const isHandWritten = (manager: string | null): boolean => /^(kubectl|helm)/.test(manager ?? '')

/** A record has nothing but its metadata, times and a holder. */
export function hasOnlyElectionState(object: JsonObject): boolean {
  const { apiVersion: _version, kind: _kind, metadata: _metadata, status: _status, ...content } = object
  const isState = (field: string, value: unknown): boolean =>
    isJsonObject(value)
      ? Object.entries(value).every(([name, inner]) => isState(name, inner))
      : isTime(value) || stateField.test(field)
  return isState('', content)
}

/** Whether an update only renewed a record or changed its holder. */
export function isRenewal(
  { desired, metadata }: ObjectDifferences,
  after: JsonObject,
  manager: string | null,
): boolean {
  if (isHandWritten(manager)) return false
  // Each library has its own annotation for the state of an election.
  if (hasOnlyElectionState(after) && desired.length === 0) return true
  const isState = ({ path, before, after }: Difference) =>
    path.includes(leaderAnnotation) || stateField.test(String(path.at(-1))) || (isTime(before) && isTime(after))
  return [...desired, ...metadata].every(isState)
}

/** Whether an update changed only the standard annotation of an election. It marks a lock under any name. */
export const renewsLeaderAnnotation = ({ desired, metadata }: ObjectDifferences, manager: string | null): boolean =>
  !isHandWritten(manager) && desired.length === 0 && metadata.length === 1 && metadata[0]?.path[2] === leaderAnnotation

const stateField = /^(holder|leader)(Identity|Transitions|Name)?$|^lease(Duration|Transitions)|^(acquire|renew)Time$/i

/** A date, also inside a JSON text, or Unix time in seconds or a finer unit. */
const isTime = (value: unknown) =>
  (typeof value === 'string' || typeof value === 'number') &&
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d|^[12]\d{9}(\d{3}|\d{6}|\d{9}|\.\d+)?$/.test(String(value))
