import { type ApiResource, namespacedPrefix } from '../../apiserver'
import type { ClusterSettings } from '../../config/settings'
import { mayRecordUnder } from '../../core/cluster/recordingScope'
import { storagePrefix } from '../../kubernetes'

export function prefixOf(
  { kubernetesPrefixes }: ClusterSettings,
  resource: Pick<ApiResource, 'group' | 'plural'>,
): string {
  return storagePrefix(kubernetesPrefixes[0] ?? '/registry', resource)
}

/** Maps a resource to what is watched: the whole resource, one part per included namespace, or nothing. */
export function inScope(settings: ClusterSettings): (resource: ApiResource) => ApiResource[] {
  const { scope = null } = settings
  const namespaces = scope?.namespaces ?? []
  return (resource) =>
    (namespaces.length === 0
      ? [resource]
      : resource.namespaced
        ? namespaces.map((namespace) => ({ ...resource, namespace }))
        : []
    ).filter((part) => mayRecordUnder(scope, namespacedPrefix(prefixOf(settings, part), part)))
}

/** The inverse of `resourceName`. A plural contains no dot, so the group starts after the first dot. */
function partsOf(name: string): Pick<ApiResource, 'plural' | 'group' | 'namespace'> {
  const [, namespace, plural = '', group = ''] = /^(?:(.*)\/)?([^.]*)\.?(.*)$/.exec(name) ?? []
  return { plural, group, namespace }
}

/** Builds a placeholder for a resource that is no longer served. Only the name of such a resource is known. */
export function resourceNamed(name: string): ApiResource {
  return { ...partsOf(name), version: '', kind: '', namespaced: false, shortNames: [] }
}

export const groupOf = (name: string) => partsOf(name).group
