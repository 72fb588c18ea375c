import { type ContextTarget, kubectl, unknownContext } from '../../format/clusterCommands'
import { operands, sh } from '../../format/shellQuote'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { type ParsedKey, parseKey } from '../../kubernetes/decode/parseKey'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { toServedVersion } from '../../kubernetes/restore/toServedVersion'
import type { ValueRow } from '../../store/store'
import { recordedObject } from '../common/recordedObject'

/** Either a command, or the reason why the user must review the object and delete it by hand. */
type Deletion = { readonly command: string } | { readonly command: null; readonly reason: string }

/** Returns null if a controller manages the object. */
export function deleteCommandOf(row: ValueRow, prefixes: readonly string[], target = unknownContext): Deletion | null {
  const object = recordedObject(row)
  return object !== null && restorableObject(object, null)?.leftOut ? null : deletionOf(row, prefixes, target)
}

/** The same for any object, whoever manages it. Null if the key is not that of an object. */
export function deletionOf(row: ValueRow, prefixes: readonly string[], target = unknownContext): Deletion | null {
  const parsed = parseKey(row.key, prefixes)
  if (parsed === null) return null
  if (containerResources.has(parsed.resource))
    return { command: null, reason: 'deleting it also deletes everything it contains' }
  const command = commandOf(row, parsed, target)
  return command === null ? { command, reason: 'its value is not stored, so no command can identify it' } : { command }
}

export function uidOf(row: ValueRow): string | null {
  return textAt(metadataOf(recordedObject(row) ?? {}), 'uid')
}

/**
 * Returns a command that deletes the object of this version, and fails for another object of that name. Without a
 * recorded UID, as for a Secret, it also fails after any later write. Null if the object's URL is unknown.
 */
function commandOf(row: ValueRow, parsed: ParsedKey, target: ContextTarget): string | null {
  const { resource, group, namespace, name } = parsed
  const object = recordedObject(row)
  // A key does not show the version. The built-in resources whose values can be withheld are all served as v1.
  const builtInVersion = resource.includes('.') ? null : [group, 'v1'].filter(Boolean).join('/')
  const apiVersion = object === null ? builtInVersion : textAt(toServedVersion(object).object, 'apiVersion')
  if (apiVersion === null) return null
  const segments = [
    apiVersion.includes('/') ? 'apis' : 'api',
    ...apiVersion.split('/'),
    ...(namespace === null ? [] : ['namespaces', namespace]),
    resource.replace(/\..*/, ''),
    name,
  ]
  const uid = uidOf(row)
  // Like `kubectl delete`, it also deletes dependents. The API would leave the Pods of a Job running.
  const query = new URLSearchParams({
    ...(uid === null ? { resourceVersion: String(row.revision) } : { uid }),
    propagationPolicy: 'Background',
  })
  const path = `/${segments.map(encodeURIComponent).join('/')}?${query}`
  if (uid !== null) return sh`${rawDelete(target)} ${path}`.text
  // For --raw, older versions of kubectl drop the path of the server's URL, and can reach another cluster. A resource
  // version can match there, but not a UID that is read without --raw. The API server would ignore an empty one.
  const flags = [namespace === null ? [] : ['-n', namespace], '-o', 'jsonpath={.metadata.uid}']
  const readUid = sh`${kubectl(target)} get ${flags} ${operands(resource, name)} || echo unknown`
  return sh`${rawDelete(target)} ${`${path}&uid=`}"$(${readUid})"`.text
}

/**
 * kubectl has no flag for a precondition, so the URL has it. The kuberc that Kubernetes suggests makes every deletion
 * interactive, which `--raw` rejects. KUBERC=off would also suspend the kuberc's policy for credential plugins.
 */
const rawDelete = (target: ContextTarget) => sh`${kubectl(target)} delete --interactive=false --raw`

/** Deletes exactly this version of a ConfigMap, and only if the file that creates it again can be read. */
export function deleteBeforeCreationOf(configMap: JsonObject, fileName: string, target: ContextTarget): string {
  const field = (name: string) => encodeURIComponent(textAt(metadataOf(configMap), name) ?? 'unknown')
  const path = `/api/v1/namespaces/${field('namespace')}/configmaps/${field('name')}`
  const url = `${path}?uid=${field('uid')}&resourceVersion=${field('resourceVersion')}`
  return sh`${kubectl(target)} create --dry-run=client -o name -f ${fileName} && ${rawDelete(target)} ${url}`.text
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
