import { type AlertRuleInput, type AlertStateName, knownUntilMs } from '../../contract'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import { freshnessOf } from '../../query/common/freshness'
import { snapshotOf } from '../../query/common/recordedSnapshot'
import type { Scope } from '../../query/common/scope'
import type { ClusterRow } from '../../store'
import { ruleDependencies } from '../evaluation/dependencies'
import { ruleInputsOf } from '../evaluation/ruleInputs'
import { membersInput } from '../evaluation/states/stateInputs'
import { expressionOf } from './expressionOf'

const auditStates: readonly AlertStateName[] = ['requests-refused', 'sessions-opened', 'secrets-read']
const directStates: readonly AlertStateName[] = ['certificate-days-left', 'hash-divergence']

/** Returns a function that names the input of a rule that a cluster does not record. Such a rule's silence proves nothing. */
export async function missingInputsOf({ reader, nowMs }: Scope, cluster: ClusterRow) {
  const [names, lastAuditMs] = await Promise.all([reader.metricNames(cluster), reader.lastAuditMs(cluster)])
  const recorded = new Set(names.map(({ metric }) => metric))
  const { members = [], unreadable = [], state } = snapshotOf(cluster, nowMs)?.document ?? {}
  const freshness = state === undefined || state === 'archived' ? {} : freshnessOf(cluster, nowMs)
  const isDirect = cluster.source === 'etcd'
  const unread = unreadable.map(({ resource }) => resource).filter((name) => !name.includes('/'))

  return (rule: AlertRuleInput): string | undefined => {
    const dependencies = ruleDependencies([expressionOf(rule.measure)])
    const { inputs, metrics } = ruleInputsOf(rule, dependencies)
    const reads = (wanted: readonly AlertStateName[]) => dependencies.states.some((one) => wanted.includes(one.state))
    if (reads(auditStates) && lastAuditMs === null) return 'This cluster has no audit log.'
    if (reads(directStates) && !isDirect) return 'This rule needs a direct connection to etcd.'
    const needsSamples = inputs.some(({ kind }) => kind === 'samples')
    if (needsSamples && !isDirect && members.length === 0 && !metrics.some((name) => recorded.has(name))) {
      return inputs.includes(membersInput)
        ? 'The members and leader changes of this cluster are not recorded.'
        : 'The metrics of this rule are not recorded for this cluster.'
    }
    const parts = inputs.map((input) => input.of({}))
    const [resource] = [
      ...parts.flatMap((part) => (typeof part === 'string' ? [] : part.resources)),
      ...dependencies.changes.flatMap(({ where }) => where.resources ?? []),
    ].filter((typed) => resolveTypedResource(typed, unread).some((name) => unread.includes(name)))
    if (resource !== undefined) return `The resource ${resource} cannot be read, so it is not recorded.`
    return knownUntilMs(freshness, ...parts) === null ? undefined : 'The input of this rule is not being recorded now.'
  }
}
