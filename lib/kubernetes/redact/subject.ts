import type { ObjectType } from '../decode/objectType'

/** What a rule is matched against. */
export interface Subject {
  /** The key, in latin1 when it is not UTF-8. */
  readonly text: string
  /** The resource name that changes are stored with. */
  readonly resource: string | null
  /** The apiVersion and kind of the value, or null if it is not a Kubernetes object. */
  readonly type: ObjectType | null
  readonly isKubernetesKey: boolean
}
