import type { Field } from './field'
import { isCollection, mentioningName, Suspicion, suspicionOf } from './names'

/** Finds the name under which a field is judged. Health and causes follow the references, so those have none. */

/** The values in these fields select or name other objects. */
const selects = /^(?:labels|selector|taints|tolerations|match\w+|secretKeys)$|(?:Labels|Selector|Refs?)$/
/** In these, only `key` does. */
const hasNamingKey = /^(?:items|taint|topology|requirements|auditAnnotations)$/
/** Built-in kinds have these fields. */
const fixedField =
  /^(?:secret(?:Name|Namespace|File)|(?:topology|matchLabel|mismatchLabel|capacity|kubeletConfig)Keys?|key(?:ring|Type|Path)|credentialBundlePath|gmsaCredentialSpec\w*|sessionAffinity)$/
/** The fields of a reference, whatever contains it. */
const identifies = /^(?:name|id|namespace|kind|uid|apiVersion|resourceVersion|fieldPath|path|audience)$/

/** Whether a schema can have given the name. In these maps, the user has. */
export const isOfSchema = ({ name, parent, isLabelled }: Field): boolean =>
  !isLabelled &&
  /^[a-z][A-Za-z]*$/.test(name) &&
  !/^(?:annotations|options|parameters|volumeAttributes|binaryData)$/.test(parent)

export const groupsCredentials = (name: string): boolean =>
  /(?:s|auth)$/i.test(name) && suspicionOf(name) >= Suspicion.doubtful

/** Returns an empty name if the field is not suspect. In a Kubernetes object, a bare `key` usually names an entry. */
export function judgedName(field: Field, isObject: boolean): string {
  const { name, parent, outer = '', isInElement } = field
  if (name === '' || selects.test(parent)) return ''
  if (isOfSchema(field)) {
    // An ExternalSecret lists the entries of its Secret under `data`.
    const isEntry =
      (name === 'secretKey' && parent === 'data' && isInElement) || (name === 'key' && hasNamingKey.test(parent))
    if (isEntry || fixedField.test(name) || identifies.test(name)) return ''
  }
  if (suspicionOf(name) >= Suspicion.credential) return name
  // An element of `secrets` usually describes a Secret.
  const isNamedByParent = isInElement
    ? isCollection(parent) && !/secrets$/i.test(parent)
    : isCollection(parent) || (name === 'key' && !isObject)
  if (isNamedByParent) return `${parent}.${name}`
  if (suspicionOf(name) !== Suspicion.none) return name
  const isBelowKey = (one: string) =>
    one === mentioningName || (one.includes('.') && suspicionOf(one) >= Suspicion.qualified)
  return [parent, outer].some((one) => groupsCredentials(one) || isBelowKey(one)) ? mentioningName : ''
}
