import type { ObjectType } from '../decode/objectType'

/** What a rule is matched against. */
export interface Subject {
  /** The key, in latin1 when it is not UTF-8. */
  readonly text: string
  /** As changes carry it. */
  readonly resource: string | null
  /** What the value says that it is; null when it is no object of Kubernetes. */
  readonly type: ObjectType | null
  readonly isKubernetesKey: boolean
}
