import type { ObjectType } from '../decode/objectType'

/** What a rule is matched against. */
export interface RedactionSubject {
  /** The key as text. If the key is too long or is not printable UTF-8, this is its first 1,024 bytes in Latin-1. */
  readonly text: string
  /** The resource name that changes are stored with. */
  readonly resource: string | null
  /** The apiVersion and kind of the value, or null if it is not a Kubernetes object. */
  readonly type: ObjectType | null
  readonly isKubernetesKey: boolean
}
