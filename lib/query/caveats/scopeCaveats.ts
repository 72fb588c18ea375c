import { type Caveat, type FreshnessInput, outdatedParts } from '../../contract'
import { type RecordingScope, scopeText } from '../../core/cluster/recordingScope'
import type { TimeSpan } from '../../core/time/timeSpan'
import { formatUtc } from '../../format/units'
import { unreadableSummary } from '../../format/unreadable'
import { caveat } from '../../history/common/caveats'
import type { RecordedSnapshot } from '../../history/common/recordedSnapshot'
import { scopeFilter } from '../../kubernetes'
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
export function unreadableCaveats(snapshot: RecordedSnapshot | null, inputs: readonly FreshnessInput[]): Caveat[] {
  const { unreadable = [], outdatedResources = [] } = snapshot?.document ?? {}
  const missing = unreadable.filter(({ resource, reason, since }) => {
    if (reason !== 'forbidden' && reason !== 'other-etcd' && reason !== 'unsupported') return false
    if (outdatedResources.some((one) => one.resource === resource)) return false
    return outdatedParts({ resources: [{ resource, asOf: since, reason: 'unreadable' }] }, ...inputs).length > 0
  })
  const summary = unreadableSummary(missing)
  return summary === null ? [] : [caveat('scope', `${summary}.`)]
}
