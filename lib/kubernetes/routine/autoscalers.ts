import type { JsonObject } from '../decode/decodeObject'
import { objectAt, textAt } from '../decode/fields'
import { metadataOf, type OwnerReference } from '../decode/identity'
import { managersOf } from '../describe/managedFields'

/** Tracks which workloads have an autoscaler. Any object with `spec.scaleTargetRef` counts as one. */
export class Autoscalers {
  /** Maps the key of an autoscaler to its target. */
  readonly #targets = new Map<string, string>()
  /** Maps a target and the key of an autoscaler to the field managers of the controllers that run it. */
  readonly #controllers = new Map<string, Map<string, readonly string[]>>()

  /** `object` is null if it is deleted or unreadable. */
  update(key: string, object: JsonObject | null): void {
    const previous = this.#targets.get(key)
    if (previous !== undefined) {
      this.#targets.delete(key)
      this.#controllers.get(previous)?.delete(key)
      if (this.#controllers.get(previous)?.size === 0) this.#controllers.delete(previous)
    }
    const reference = objectAt(objectAt(object ?? {}, 'spec'), 'scaleTargetRef')
    if (object === null || reference.name === undefined) return
    const target = targetId(key, object, textAt(reference, 'kind') ?? 'Deployment', reference.name)
    const controllers = managersOf(object)
      .filter(({ fields }) => fields.includes('"f:status"') || fields.includes('"f:ownerReferences"'))
      .map(({ manager }) => manager)
    this.#targets.set(key, target)
    this.#controllers.set(target, (this.#controllers.get(target) ?? new Map()).set(key, controllers))
  }

  /** Returns the field managers that run the autoscalers of a workload or of its owner. Null if there are none. */
  controllersOf(key: string, workload: JsonObject, owner?: OwnerReference): string[] | null {
    const { kind, name } = owner ?? { kind: workload.kind, name: metadataOf(workload).name }
    const found = this.#controllers.get(targetId(key, workload, kind, name))
    return found === undefined ? null : [...found.values()].flat()
  }
}

/** The start of the key separates the control planes that share one etcd. */
const targetId = (key: string, object: JsonObject, kind: unknown, name: unknown) =>
  `${key.slice(0, key.indexOf('/', 1))} ${metadataOf(object).namespace} ${kind} ${name}`
