import type { ClusterRedaction } from '../../config/clusters/redactSettings'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { matchesResource } from '../../kubernetes/decode/typedResource'
import { rbacResources } from '../../kubernetes/dependencies/rbacObjects'
import { matchedPrefixes } from '../../kubernetes/redact/redactionRules'
import { segmentsOf } from '../../kubernetes/redact/redactPaths'

/** Whether a rule can redact the subjects or the permissions of any role or binding. */
export function coversRbac({ redact, kubernetesPrefixes }: ClusterRedaction): boolean {
  const folders = keyPrefixes(kubernetesPrefixes).flatMap((root) => rbacResources.map((name) => `${root}${name}/`))
  const overlaps = (prefix: string) => folders.some((folder) => folder.startsWith(prefix) || prefix.startsWith(folder))
  return (redact?.rules ?? []).some(({ resource, keyPrefix, path }) => {
    if (path !== null && !/^(subjects|rules|roleref|\*+)$/.test(segmentsOf(path)[0] ?? '*')) return false
    if (keyPrefix !== null) return matchedPrefixes(keyPrefix, kubernetesPrefixes).some(overlaps)
    return resource !== null && rbacResources.some((name) => matchesResource(resource, name))
  })
}
