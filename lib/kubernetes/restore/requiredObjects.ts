/** Finds the objects in the same namespace that an object references and needs in order to run. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'

/** Maps fields that contain one or more object references to the referenced resource. */
const references: ReadonlyMap<string, string> = new Map([
  ['configMap', 'configmaps'],
  ['configMapKeyRef', 'configmaps'],
  ['configMapRef', 'configmaps'],
  ['imagePullSecrets', 'secrets'],
  ['nodePublishSecretRef', 'secrets'],
  ['secret', 'secrets'],
  ['secretKeyRef', 'secrets'],
  ['secretRef', 'secrets'],
])
/** Maps fields that contain only a name to the referenced resource. */
const names: ReadonlyMap<string, string> = new Map([
  ['claimName', 'persistentvolumeclaims'],
  ['secretName', 'secrets'],
  ['serviceAccountName', 'serviceaccounts'],
])

/** Returns entries such as `secrets/name`. In the names of StatefulSet claims, `#` replaces the ordinal. */
export function requiredObjectsOf(object: JsonObject): ReadonlySet<string> {
  const { kind, spec, template, imagePullSecrets } = object
  const found = new Set<string>()
  collect({ spec, template, imagePullSecrets }, found)
  const claims = kind === 'StatefulSet' && isJsonObject(spec) ? spec.volumeClaimTemplates : undefined
  for (const claim of Array.isArray(claims) ? claims : []) {
    found.add(`persistentvolumeclaims/${nameOf(claim)}-${nameOf(object)}-#`)
  }
  return found
}

function nameOf(object: unknown): unknown {
  return isJsonObject(object) && isJsonObject(object.metadata) ? object.metadata.name : undefined
}

function collect(value: unknown, found: Set<string>): void {
  if (Array.isArray(value)) for (const one of value) collect(one, found)
  if (!isJsonObject(value)) return
  for (const [field, inner] of Object.entries(value)) {
    const resource = references.get(field)
    if (resource !== undefined) {
      for (const { name } of [inner].flat().filter(isJsonObject)) {
        if (typeof name === 'string') found.add(`${resource}/${name}`)
      }
    }
    const named = names.get(field)
    if (named !== undefined && typeof inner === 'string') found.add(`${named}/${inner}`)
    collect(inner, found)
  }
}
