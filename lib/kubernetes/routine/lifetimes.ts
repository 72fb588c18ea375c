import { createBoundedCache } from '../../core/boundedCache'
import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { metadataOf } from '../decode/identity'
import { isHook } from '../dependencies/syncs'
import { kindOfResource } from '../kinds/kinds'
import { hasFinished, isGenerated, isLongLived } from '../kinds/run'
import { hasSerialName } from '../kinds/runNames'

/**
 * - `run`: a run that has a generated name or an owner.
 * - `new`: a custom resource that is probably such a run, but has no status yet.
 * - `dependent`: an object that a Pod or a run owns.
 */
export type Lifetime = 'run' | 'new' | 'dependent'

const maxRunBytes = 4 * 1024 * 1024

/** Finds the short-lived objects. An owner reference does not say that the owner is a run, so it remembers the runs. */
export class Lifetimes {
  readonly #isRunByUid = createBoundedCache<string, boolean>(maxRunBytes)
  readonly #hasRunsByResource = new Map<string, boolean>()

  /** Call this with every version of a custom resource. */
  update(resource: string, object: JsonObject): void {
    const uid = textAt(metadataOf(object), 'uid') ?? ''
    const lifetime = this.of(resource, object)
    const hasChosenName = () => !this.#hasRunsByResource.has(resource) && lifetime === null && !isGenerated(object)
    if (hasFinished(resource, object) !== null) this.#hasRunsByResource.set(resource, true)
    else if (isLongLived(object) || hasChosenName()) this.#hasRunsByResource.set(resource, false)
    if (lifetime !== null || this.#isRunByUid.get(uid)) this.#isRunByUid.set(uid, lifetime !== null, uid.length)
  }

  /** Returns null for an object that can be long-lived. */
  of(resource: string, object: JsonObject): Lifetime | null {
    const isCustom = resource.includes('.')
    const isService = isCustom ? isLongLived(object) : kindOfResource(resource)?.listing === 'always'
    // A hook is part of a release.
    if (isService || kindOfResource(resource)?.rollsOut || isHook(object)) return null
    if (hasFinished(resource, object) !== null && isGenerated(object)) return 'run'
    const metadata = metadataOf(object)
    // A StatefulSet hands a claim to its Pod in order to delete the data. A temporary claim is named after its Pod.
    const mayDependOn = (pod: unknown) =>
      resource !== 'persistentvolumeclaims' || String(metadata.name).startsWith(`${pod}-`)
    const isOwned = objectsAt(metadata, 'ownerReferences').some(
      ({ apiVersion, kind, name, uid }) =>
        (apiVersion === 'v1' && kind === 'Pod' && mayDependOn(name)) ||
        (apiVersion === 'batch/v1' && kind === 'Job') ||
        this.#isRunByUid.get(String(uid)),
    )
    if (isOwned) return 'dependent'
    if (!isCustom || metadata.namespace === undefined) return null
    const hasRuns = this.#hasRunsByResource.get(resource)
    if (hasRuns !== undefined) return hasRuns && isGenerated(object) ? 'new' : null
    return hasSerialName(object) && !Object.values(objectAt(object, 'status')).some(Boolean) ? 'new' : null
  }
}
