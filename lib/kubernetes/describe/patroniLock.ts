import { interactiveMatcher } from '../../contract/history/authors'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { labelsIn, metadataOf } from '../decode/identity'
import type { Difference } from './differences'
import type { ObjectDifferences } from './objectChange'

/** Patroni keeps its leader lock in the annotations of an Endpoints object or a ConfigMap, and renews it in every loop. */

const lockAnnotations = ['leader', 'acquireTime', 'renewTime', 'ttl', 'transitions']
const isInteractive = interactiveMatcher({})

/** Whether an update only renewed the lock and reported WAL positions. */
export function renewsPatroniLock(
  resource: string,
  { desired, metadata }: ObjectDifferences,
  after: JsonObject,
  manager: string | null,
): boolean {
  if ((resource !== 'endpoints' && resource !== 'configmaps') || desired.length > 0) return false
  if (!metadata.some(({ path }) => path[2] === 'renewTime') || isInteractive(manager)) return false
  const annotations = labelsIn(metadataOf(after), 'annotations')
  return lockAnnotations.every((name) => annotations[name] !== undefined) && metadata.every(isProgress)
}

function isProgress({ path, before, after }: Difference): boolean {
  if (path[1] !== 'annotations' || typeof after !== 'string') return false
  if (path[2] === 'renewTime') return before !== undefined
  if (path[2] === 'optime') return /^\d+$/.test(after)
  // A slot that appears or disappears is a change of the configuration or of the members.
  return path[2] === 'slots' && slotNamesIn(after) !== null && slotNamesIn(after) === slotNamesIn(before)
}

/** Returns null unless the text is a JSON map of slots to their positions. */
function slotNamesIn(text: unknown): string | null {
  try {
    const slots: unknown = JSON.parse(String(text))
    const hasPositions = isJsonObject(slots) && Object.values(slots).every((position) => typeof position === 'number')
    return hasPositions ? JSON.stringify(Object.keys(slots).sort()) : null
  } catch {
    return null
  }
}
