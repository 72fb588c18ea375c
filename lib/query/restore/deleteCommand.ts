import { parseKey } from '../../kubernetes/decode/parseKey'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import type { ValueRow } from '../../store/store'
import { recordedObject } from './recordedObject'

/** Returns the command that deletes an object, or a note if that needs a review. Null if a controller manages it. */
export function deleteCommandOf(row: ValueRow, prefixes: readonly string[]) {
  const parsed = parseKey(row.key, prefixes)
  if (parsed === null || ![parsed.resource, parsed.name, parsed.namespace ?? ''].every(isShellSafe)) return null
  const object = recordedObject(row)
  if (object !== null && restorableObject(object, null)?.leftOut !== null) return null
  const named = `${parsed.resource} ${parsed.name}${parsed.namespace === null ? '' : ` -n ${parsed.namespace}`}`
  return containerResources.has(parsed.resource)
    ? { text: `${named}: review manually, deleting it also deletes everything it contains`, isCommand: false }
    : { text: `kubectl delete ${named}`, isCommand: true }
}

/** Deleting these also deletes data or other objects, so a rollback never contains a command for them. */
const containerResources = new Set([
  'customresourcedefinitions',
  'namespaces',
  'persistentvolumeclaims',
  'persistentvolumes',
])

/** Whether a shell accepts the word without quoting, and kubectl cannot mistake it for a flag. */
export const isShellSafe = (word: string): boolean => /^[A-Za-z0-9.:_-]*$/.test(word) && !word.startsWith('-')
