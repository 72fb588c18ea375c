import { type AlertRuleInput, type AlertStateName, coversResource, knownUntilMs } from '../../contract'
import { AppError } from '../../core/errors'
import { dayMs } from '../../core/time/lengths'
import { freshnessOf } from '../../history/common/freshness'
import { ifAllowed } from '../../history/common/ifAllowed'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { backupChecksUntil, lastGoodOf } from '../../history/members/reportedBackups'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ClusterRow } from '../../store'
import { ruleDependencies } from '../evaluation/dependencies'
import { ruleInputsOf } from '../evaluation/ruleInputs'
import { membersInput, metricsInput } from '../evaluation/states/stateInputs'
import { expressionOf } from './expressionOf'
import { hiddenInputsOf } from './hiddenInput'
import { detectsAbsence, isWithoutSource } from './withoutSource'

const auditStates: readonly AlertStateName[] = [
  'requests-refused',
  'sessions-opened',
  'secrets-read',
  'audit-silent-seconds',
]
const directStates: readonly AlertStateName[] = ['certificate-days-left', 'hash-divergence', 'etcd-access-widened']

/** Returns a function that names the input of a rule that a cluster does not record. Such a rule's silence proves nothing. */
export async function missingInputsOf(scope: Scope, cluster: ClusterRow) {
  const { reader, nowMs } = scope
  const [names, lastAuditMs, backupChecks] = await Promise.all([
    reader.metricNames(cluster),
    reader.lastAuditMs(cluster),
    backupChecksUntil(reader, cluster, Number.MAX_SAFE_INTEGER, 1).catch((error: unknown) => {
      // A viewer who is limited to namespaces may not read about backups.
      if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return null
      throw error
    }),
  ])
  const recorded = new Set(names.map(({ metric }) => metric))
  const { members = [], unreadable = [], state } = snapshotOf(cluster, nowMs)?.document ?? {}
  const freshness = state === undefined || state === 'archived' ? {} : freshnessOf(cluster, nowMs)
  const isDirect = cluster.source === 'etcd'
  // Every scrape has this metric. Others appear only after their first event, or once a rule reads them.
  const isScraped = recorded.has('etcd_disk_wal_fsync_duration_seconds')
  const unread = unreadable.filter(({ resource }) => !resource.includes('/'))
  const knownResources = unread.flatMap(({ resource, except = [] }) => [resource, ...except])
  const isUnread = (typed: string) =>
    resolveTypedResource(typed, knownResources).some((name) =>
      unread.some(({ resource, except }) => coversResource(resource, name) && !except?.includes(name)),
    )

  const hiddenInputOf = hiddenInputsOf(scope, cluster)

  return async (rule: AlertRuleInput): Promise<string | undefined> => {
    const dependencies = ruleDependencies([expressionOf(rule.measure)])
    const { inputs, metrics } = ruleInputsOf(rule, dependencies)
    const reads = (wanted: readonly AlertStateName[]) => dependencies.states.some((one) => wanted.includes(one.state))
    if (reads(auditStates) && lastAuditMs === null) return 'This cluster has no audit log.'
    if (reads(directStates) && !isDirect) return 'This rule needs a direct connection to etcd.'
    if (reads(auditStates) && nowMs - (lastAuditMs ?? 0) > dayMs) return 'No audit event has arrived for over a day.'
    if (reads(['backup-check-failed']) && backupChecks?.length === 0) return 'No check of a backup has been reported.'
    if (reads(['backup-data-age-hours']) && backupChecks !== null && lastGoodOf(backupChecks) === null)
      return 'No good backup has been reported.'
    if (reads(['etcd-access-widened']) && (await ifAllowed(reader.authState(cluster)))?.deniedSinceMs != null)
      return "etcd's users and roles may not be read, so this rule sees only whether authentication is disabled."
    if (detectsAbsence(rule) && isWithoutSource(rule, cluster, recorded, nowMs))
      return 'This rule skips this cluster, which has no source for its metrics.'
    const hasSamples = metrics.some((name) => recorded.has(name))
    if (inputs.includes(membersInput) && !hasSamples && !isDirect && members.length === 0)
      return 'The members and leader changes of this cluster are not recorded.'
    if ((inputs.includes(metricsInput) || reads(['backup-age-hours'])) && !hasSamples && !isScraped)
      return 'The metrics of this rule are not recorded for this cluster.'
    const parts = inputs.map((input) => input.of({}))
    const [resource] = [
      ...parts.flatMap((part) => (typeof part === 'string' ? [] : part.resources)),
      ...dependencies.changes.flatMap(({ where }) => where.resources ?? []),
    ].filter(isUnread)
    if (resource !== undefined) return `The resource ${resource} cannot be read, so it is not recorded.`
    if (knownUntilMs(freshness, ...parts) !== null) return 'The input of this rule is not being recorded now.'
    return hiddenInputOf(dependencies)
  }
}
