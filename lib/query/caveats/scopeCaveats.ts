import { anyResourceOf, type Caveat, type FreshnessInput, isLeftOut, outdatedParts } from '../../contract'
import { type RecordingScope, scopeText } from '../../core/cluster/recordingScope'
import type { TimeSpan } from '../../core/time/timeSpan'
import { formatUtc } from '../../format/units'
import { unreadableSummary } from '../../format/unreadable'
import { caveat } from '../../history/common/caveats'
import type { RecordedSnapshot } from '../../history/common/recordedSnapshot'
import { groupPrefix, scopeFilter, storagePrefix } from '../../kubernetes'
import type { ClusterRow } from '../../store/store'
import { type AskedKeys, namedByPrefix } from './askedKeys'

/** Names the scope of each epoch in the span that leaves out some of the asked keys. */
export function scopeCaveats({ epochs }: ClusterRow, asked: AskedKeys, span: TimeSpan): Caveat[] {
  return epochs.flatMap(({ scope, startedMs }, at) => {
    const endMs = epochs[at + 1]?.startedMs ?? null
    const isInSpan = (at === 0 || startedMs <= span.toMs) && (endMs === null || endMs > span.fromMs)
    if (scope === undefined || !isInSpan || recordsAll(scope, asked)) return []
    const text =
      endMs === null
        ? `Only part of the cluster is recorded: ${scopeText(scope)}.`
        : `Until ${formatUtc(endMs)}, only part of the cluster was recorded: ${scopeText(scope)}.`
    return caveat('scope', text, null, endMs)
  })
}

function recordsAll(scope: RecordingScope, asked: AskedKeys): boolean {
  const { key, prefix, roots, resources, namespaces, arePlain } = asked
  if (key !== undefined) return scopeFilter(scope, roots)(key)
  const includes = (resource: string) => (included: string) => {
    const named = included.endsWith('/') ? namedByPrefix(included, roots) : null
    return roots.includes(included) || (named?.resource === resource && named.namespace === null)
  }
  const isIncluded =
    scope.include.length === 0 ||
    scope.include.some((included) => prefix.startsWith(included)) ||
    resources?.every((resource) => scope.include.some(includes(resource))) === true
  const hasNamespaces = scope.namespaces.length === 0 || namespaces?.every((name) => scope.namespaces.includes(name))
  const lacksNamespace = !arePlain && scope.excludeNamespaces.some((name) => namespaces?.includes(name) ?? true)
  return isIncluded && hasNamespaces === true && !lacksNamespace && !scope.exclude.some(asked.mayBeUnder)
}

/** Names the resources that were never recorded. Those that once were are outdated instead. */
export function unreadableCaveats(
  snapshot: RecordedSnapshot | null,
  inputs: readonly FreshnessInput[],
  asked?: AskedKeys,
): Caveat[] {
  const { unreadable = [], outdatedResources = [] } = snapshot?.document ?? {}
  const missing = unreadable.filter(({ resource, reason, since }) => {
    if (!isLeftOut({ reason }) || (asked !== undefined && !mayHaveKeysOf(resource, asked))) return false
    if (outdatedResources.some((one) => one.resource === resource)) return false
    return outdatedParts({ resources: [{ resource, asOf: since, reason: 'unreadable' }] }, ...inputs).length > 0
  })
  const summary = unreadableSummary(missing)
  return summary === null ? [] : [caveat('scope', `${summary}.`)]
}

/** A prefix can exclude a resource although it names no other one, as the prefix of an API group does. */
function mayHaveKeysOf(resource: string, { roots, mayBeUnder }: AskedKeys): boolean {
  const [, plural = '', group = ''] = /([^/.]+)\.?([^/]*)$/.exec(resource) ?? []
  const isGroup = resource === anyResourceOf(group)
  return roots.some((root) => mayBeUnder(isGroup ? groupPrefix(root, group) : storagePrefix(root, { group, plural })))
}
