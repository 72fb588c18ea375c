import { createBoundedCache } from '../../core/boundedCache'
import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { controllerOf, metadataOf } from '../decode/identity'
import { isHook } from '../dependencies/syncs'
import { kindOfResource } from '../kinds/kinds'
import { hasFinished, hasGeneratedName, hasSerialName, isLongLived } from '../kinds/run'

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
    if (lifetime === 'run') this.#hasRunsByResource.set(resource, true)
    else if (isLongLived(object)) this.#hasRunsByResource.set(resource, false)
    if (lifetime !== null || this.#isRunByUid.get(uid)) this.#isRunByUid.set(uid, lifetime !== null, uid.length)
  }

  /** Returns null for an object that can be long-lived. */
  of(resource: string, object: JsonObject): Lifetime | null {
    const isCustom = resource.includes('.')
    const isService = isCustom ? isLongLived(object) : kindOfResource(resource)?.listing === 'always'
    // A hook is part of a release.
    if (isService || kindOfResource(resource)?.rollsOut || isHook(object)) return null
    const isGenerated = () => controllerOf(object) !== null || hasGeneratedName(object)
    if (hasFinished(resource, object) !== null && isGenerated()) return 'run'
    const metadata = metadataOf(object)
    const isOwned = objectsAt(metadata, 'ownerReferences').some(
      ({ apiVersion, kind, uid }) =>
        (apiVersion === 'v1' && kind === 'Pod') ||
        (apiVersion === 'batch/v1' && kind === 'Job') ||
        this.#isRunByUid.get(String(uid)),
    )
    if (isOwned) return 'dependent'
    if (!isCustom || metadata.namespace === undefined) return null
    const hasRuns = this.#hasRunsByResource.get(resource)
    if (hasRuns !== undefined) return hasRuns && isGenerated() ? 'new' : null
    return hasSerialName(object) && !Object.values(objectAt(object, 'status')).some(Boolean) ? 'new' : null
  }
}
