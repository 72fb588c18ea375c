import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { objectAt } from '../kubernetes/decode/fields'
import { metadataOf } from '../kubernetes/decode/identity'
import { withoutField } from '../kubernetes/restore/boundFields'

/** Argo CD, Helm and Flux write these on each object, to name the application or release that deploys it. */
const ownerMarks = [
  ['annotations', 'argocd.argoproj.io/tracking-id'],
  ['labels', 'argocd.argoproj.io/instance'],
  ['annotations', 'meta.helm.sh/release-name'],
  ['annotations', 'meta.helm.sh/release-namespace'],
  ['labels', 'kustomize.toolkit.fluxcd.io/name'],
  ['labels', 'kustomize.toolkit.fluxcd.io/namespace'],
  ['labels', 'helm.toolkit.fluxcd.io/name'],
  ['labels', 'helm.toolkit.fluxcd.io/namespace'],
] as const

/** Each environment has its own owner, so a mark that both objects have is removed. One that only one has stays. */
export function withoutOwnerMarks(first: JsonObject, second: JsonObject): [JsonObject, JsonObject] {
  const shared = ownerMarks.filter(([part, name]) =>
    [first, second].every((object) => Object.hasOwn(objectAt(metadataOf(object), part), name)),
  )
  const without = (object: JsonObject) => ({
    ...object,
    metadata: shared.reduce((metadata, path) => withoutField(metadata, path), metadataOf(object)),
  })
  return [without(first), without(second)]
}
