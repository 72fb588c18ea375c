import type { AlertRuleInput, AlertStateName, Severity } from '../../contract'
import { isSameScope, mayRecordUnder } from '../../core/cluster/recordingScope'
import { AppError } from '../../core/errors'
import { timeOf } from '../../core/time/instant'
import { keyOfKind } from '../../explain/ownership'
import { historyFor } from '../../history/common/historyFor'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { resolveTimedPoint } from '../../history/workloads/span'
import { scopeFilter } from '../../kubernetes/decode/scopeFilter'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ClusterRow } from '../../store'
import { ruleDependencies } from '../evaluation/dependencies'
import type { Labels } from '../evaluation/measured'
import { ruleInputsOf } from '../evaluation/ruleInputs'
import type { EndReason } from '../rules/endReasons'
import { expressionOf } from '../rules/expressionOf'

export interface EndingAlert {
  readonly labels: Labels
  readonly severity: Severity
  /** The run that it named last. Its label `name` is then that of the series. */
  readonly run?: string | undefined
  /** The member that it was last measured on. Some alerts have the label `member_id` only while a name repeats. */
  readonly memberId?: string | undefined
  readonly activeMs: number
  readonly startsMs: number
  /** When its condition became false. */
  readonly endsMs: number
}

/** The labels of these states do not say which object they are about. */
const subjectLabels: Partial<Record<AlertStateName, (labels: Labels) => Labels>> = {
  'node-not-ready': () => ({ kind: 'Node' }),
  'secret-age-days': () => ({ kind: 'Secret' }),
  'controller-stopped-seconds': ({ component = '' }) => ({ kind: 'Lease', namespace: 'kube-system', name: component }),
}

/** Returns why an alert has ended, if the keys that it was about are deleted, unreadable or no longer in scope. */
export async function lostKeysOf(
  scope: Scope,
  row: ClusterRow,
  alert: EndingAlert,
  rule: AlertRuleInput,
): Promise<EndReason | null> {
  const { readsKeys, resources, labels } = keysReadBy(rule, alert.labels)
  const { object_kind: objectKind, kind = objectKind, resource, namespace = null, name, root } = labels
  if (!readsKeys && kind === undefined) return null
  const { unreadable = [] } = snapshotOf(row, scope.nowMs)?.document ?? {}
  if (isAnyUnreadable([...resources, kind ?? []].flat(), namespace, unreadable, alert)) return 'data-missing'

  const now = await pointAt(scope, row, 'now')
  // An alert can be older than the history that retention has kept.
  const start = await pointAt(scope, row, timeOf(alert.startsMs))
  const then = start ?? now
  if (then === null) return null
  const past = historyFor(scope, row, then, '')
  const keys: string[] = []
  // A key is tried without its namespace too, because a deleted object no longer shows whether it had one.
  for (const within of name === undefined ? [] : new Set([namespace, null])) {
    if (kind !== undefined) keys.push(await keyOfKind(past, { kind, group: '', name: name ?? '' }, within))
    else if (resource !== undefined) keys.push(past.keyOf(resource, within, name))
  }
  const versions = await Promise.all(keys.map((candidate) => past.at(candidate, then.revision)))
  const key = keys.find((_, index) => versions[index] !== null)

  const recorded = row.epochs.at(-1)?.scope ?? null
  if (!isSameScope(row.epochs.find(({ epoch }) => epoch === then.epoch)?.scope ?? null, recorded)) {
    const prefixes = [...resources.map((read) => past.keyOf(read, null)), root ?? []].flat()
    const hasSubject =
      key === undefined ? root !== undefined : scopeFilter(recorded, kubernetesPrefixesOf(scope, row))(Buffer.from(key))
    if (!hasSubject || !prefixes.every((prefix) => mayRecordUnder(recorded, prefix))) return 'scope-changed'
  }
  // The alerts that name a resource are about a deletion that hangs, or about writes. A deletion solves both.
  if (kind === undefined) return null
  if (key === undefined) return start === null && readsKeys && name !== undefined ? 'end-unseen' : null
  if (now === null) return 'end-unseen'
  return (await historyFor(scope, row, now, '').at(key, now.revision)) === null ? 'subject-gone' : null
}

/** Returns null if no key was recorded by that time. */
const pointAt = (scope: Scope, row: ClusterRow, at: string) =>
  resolveTimedPoint(scope, row, at, { uncovered: true }).catch((error: unknown) => {
    if (error instanceof AppError && error.code === 'NOT_COVERED') return null
    throw error
  })

function keysReadBy(rule: AlertRuleInput, labels: Labels) {
  const expression = expressionOf(rule.measure)
  const dependencies = ruleDependencies([expression])
  const parts = ruleInputsOf(rule, dependencies).inputs.map((input) => input.of(labels))
  return {
    readsKeys: parts.some((part) => part === 'keys' || typeof part !== 'string'),
    resources: [
      ...parts.flatMap((part) => (typeof part === 'string' ? [] : part.resources)),
      ...dependencies.changes.flatMap(({ where }) => where.resources ?? []),
    ],
    labels: { ...labels, ...(expression.op === 'state' && subjectLabels[expression.state]?.(labels)) },
  }
}

/** A resource that was unreadable all along cannot be the reason, and neither can one that failed after the end. */
function isAnyUnreadable(
  resources: readonly string[],
  namespace: string | null,
  unreadable: readonly { readonly resource: string; readonly since: string }[],
  { activeMs, endsMs }: EndingAlert,
): boolean {
  const names = unreadable
    .filter(({ since }) => Date.parse(since) >= activeMs && Date.parse(since) <= endsMs)
    .map(({ resource }) => resource.split('/').reverse())
    .flatMap(([name = '', within = namespace]) => (namespace === null || within === namespace ? name : []))
  return resources.some((typed) => resolveTypedResource(typed, names).some((name) => names.includes(name)))
}
