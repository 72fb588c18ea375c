import { kubectl, unknownContext } from '../../format/clusterCommands'
import { operands, sh } from '../../format/shellQuote'
import { parseKey } from '../../kubernetes/decode/parseKey'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import type { ValueRow } from '../../store/store'
import { recordedObject } from './recordedObject'

/** Returns the command that deletes an object, or a note if that needs a review. Null if a controller manages it. */
export function deleteCommandOf(row: ValueRow, prefixes: readonly string[], target = unknownContext) {
  const object = recordedObject(row)
  return object !== null && restorableObject(object, null)?.leftOut ? null : deletionOf(row.key, prefixes, target)
}

/** The same for any object, whoever manages it. Null if the key is not that of an object. */
export function deletionOf(key: Uint8Array, prefixes: readonly string[], target = unknownContext) {
  const parsed = parseKey(key, prefixes)
  if (parsed === null) return null
  const { resource, name, namespace } = parsed
  const [words, within] = [operands(resource, name), namespace === null ? [] : ['-n', namespace]]
  const named = words[0] === '--' ? sh`${within} ${words}`.text.trim() : sh`${words} ${within}`.text
  return containerResources.has(resource)
    ? { text: `${named}: review manually, deleting it also deletes everything it contains`, isCommand: false }
    : { text: `${kubectl(target)} delete ${named}`, isCommand: true }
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
