import { createHash } from 'node:crypto'
import { type AlertRuleInput, type ChangeRecord, changeAnnotations } from '../../contract'
import type { AlertInput, AlertTransitionInput, ClusterRef, QueuedChanges } from '../../store'
import { builtInNamed } from '../builtin'
import { labelsKey } from '../evaluation/measured'
import type { AlertState, RuleState } from '../evaluation/ruleState'
import { alertTexts } from '../rules/alertTexts'
import { type EffectiveRule, isUsersRule } from '../rules/effectiveRules'
import { type Closure, withEndReason } from '../rules/endReasons'

/** The rule and cluster that an alert belongs to. Converting an `AlertState` to a database row requires them. */

export interface AlertSubject {
  readonly cluster: ClusterRef
  readonly effective: EffectiveRule
  /** The unit of the value and the thresholds. */
  readonly unit: string
}

/** Hashes the rule, cluster, severity and series labels. An alert that fires again later has the same fingerprint. */
export function alertFingerprintOf(subject: AlertSubject, state: Pick<AlertState, 'severity' | 'labels'>): string {
  const identity = [subject.effective.id, subject.cluster.name, state.severity, labelsKey(state.labels)]
  return createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 16)
}

/** Identifies one occurrence of an alert. The ID is deterministic, so a repeated evaluation gives the same one. */
export function alertIdOf(
  subject: AlertSubject,
  state: Pick<AlertState, 'severity' | 'labels' | 'activeMs'>,
  fingerprint: string = alertFingerprintOf(subject, state),
): string {
  return `${fingerprint}-${state.activeMs.toString(36)}`
}

export function openAlert(
  subject: AlertSubject,
  state: AlertState,
  all: readonly AlertState[],
  nowMs: number,
): AlertInput {
  const { rule } = subject.effective
  const { cluster, unit } = subject
  const fingerprint = alertFingerprintOf(subject, state)
  const { labels, summary, annotations, wordings } = alertTexts(rule, cluster.name, state, unit)
  // Alerts with the same `problem` share a notification. Custom rules omit it, to keep their author's grouping.
  const problem = subject.effective.source === 'builtin' ? state.details.problem : undefined
  if (problem !== undefined) annotations.problem = problem
  for (const name of ['run', 'reminders'] as const)
    if (state.details[name] !== undefined) annotations[name] = state.details[name]
  if (state.details.shownMember !== undefined) annotations.member_display_name = state.details.shownMember
  if (state.details.changeId !== undefined) annotations.change_id = state.details.changeId
  if (state.changes !== undefined)
    Object.assign(annotations, changeAnnotations(state.changes.recent, state.changes.counts !== undefined))
  // Failures that no change explains often share an outside cause, so those of one namespace are sent together.
  const group = problem?.startsWith('object/') ? problem.split('/')[2] : problem
  return {
    id: alertIdOf(subject, state, fingerprint),
    fingerprint,
    ruleId: subject.effective.id,
    rule: rule.name,
    cluster,
    severity: state.severity,
    phase: state.phase,
    activeMs: state.activeMs,
    startsMs: state.firedMs,
    endsMs: null,
    evaluatedMs: nowMs,
    value: state.value,
    peak: state.peak,
    threshold: state.threshold,
    comparison: rule.comparison,
    unit,
    labels,
    summary,
    annotations,
    wordings,
    runbookUrl: rule.runbookUrl,
    groupKey:
      problem === undefined || isUsersRule(subject.effective)
        ? groupKeyOf(subject, labels)
        : JSON.stringify(['problem', cluster.name, group]),
    supersededBy: inhibitingAlertId(subject, state, all),
    leaderChangeTerm: termOf(state),
    state: { ...state, condition: conditionOf(rule, state.severity) },
  }
}

const measureHashes = new WeakMap<AlertRuleInput, string>()

/** Identifies what makes a rule fire at one severity. It is stored, because a rule can be edited during a restart. */
function conditionOf(rule: AlertRuleInput, severity: AlertState['severity']): string {
  const { measure, comparison, missingData, thresholds } = rule
  const hash =
    measureHashes.get(rule) ?? createHash('sha256').update(JSON.stringify(measure)).digest('hex').slice(0, 12)
  measureHashes.set(rule, hash)
  return [hash, comparison, thresholds.find((threshold) => threshold.severity === severity)?.value, missingData].join()
}

/** Whether the rule had another condition when it last wrote this alert. Releases up to 1.5 stored no condition. */
export function wasRuleEdited(rule: AlertRuleInput, { state, severity, threshold, comparison }: AlertInput): boolean {
  const stored = typeof state === 'object' && state !== null && 'condition' in state ? state.condition : undefined
  if (stored !== undefined) return stored !== conditionOf(rule, severity)
  return (
    comparison !== rule.comparison ||
    !rule.thresholds.some((own) => own.severity === severity && own.value === threshold)
  )
}

/** Builds the final row of an alert: resolved if it was firing, cancelled if it was pending. */
export function endedAlert(last: AlertInput, atMs: number, reason: Closure | null = null): AlertInput {
  const phase = last.phase === 'firing' ? 'resolved' : 'cancelled'
  return { ...withEndReason(last, reason), phase, endsMs: atMs, evaluatedMs: atMs, supersededBy: null }
}

export function transitionRow(
  alert: AlertInput,
  kind: AlertTransitionInput['kind'],
  atMs: number,
): AlertTransitionInput {
  return { alertId: alert.id, kind, atMs, value: alert.value, summary: alert.summary, wording: alert.wordings?.summary }
}

/** Limits the size of a row in a flood. */
const changesPerRow = 500

export function queuedChanges(
  subject: AlertSubject,
  alert: AlertState,
  changes: readonly ChangeRecord[],
  atMs: number,
): QueuedChanges[] {
  const alertId = alertIdOf(subject, alert)
  return Array.from({ length: Math.ceil(changes.length / changesPerRow) }, (_, at) => ({
    alertId,
    kind: 'changes',
    atMs,
    changes: changes.slice(at * changesPerRow, (at + 1) * changesPerRow),
  }))
}

/** Restores a rule's state from its open alerts. Returns null if it has none. */
export function restoreRuleState(alerts: readonly AlertInput[]): RuleState | null {
  const states = alerts.flatMap((alert) => (isAlertState(alert.state) ? alert.state : []))
  if (states.length === 0) return null
  return { evaluatedMs: Math.max(...alerts.map((alert) => alert.evaluatedMs)), alerts: states, known: [] }
}

/** Another etcdscope release may have stored the state, so its shape is checked. An incompatible one is discarded. */
function isAlertState(state: unknown): state is AlertState {
  if (typeof state !== 'object' || state === null) return false
  const fields: Partial<Record<keyof AlertState, unknown>> = state
  const numbers = [fields.threshold, fields.heldMs, fields.activeMs]
  const objects = [fields.labels, fields.details]
  return (
    numbers.every((one) => typeof one === 'number') &&
    objects.every((one) => typeof one === 'object' && one !== null) &&
    (fields.phase === 'pending' || fields.phase === 'firing') &&
    (fields.severity === 'info' || fields.severity === 'warning' || fields.severity === 'critical')
  )
}

/** Alerts with the same key share a notification. The key is the rule, the cluster and the `groupBy` label values. */
function groupKeyOf({ effective, cluster }: AlertSubject, labels: AlertInput['labels']): string {
  const by = effective.rule.groupBy.map((name) => [name, labels[name] ?? ''])
  const { name } = effective.rule
  const shared = isUsersRule(effective) ? undefined : builtInNamed(name)?.notifiesWith
  return JSON.stringify([shared ?? name, cluster.name, ...by])
}

function inhibitingAlertId(subject: AlertSubject, state: AlertState, all: readonly AlertState[]): string | null {
  if (state.supersededBy === null) return null
  const key = labelsKey(state.labels)
  const inhibiting = all.find((one) => one.severity === state.supersededBy && labelsKey(one.labels) === key)
  return inhibiting === undefined ? null : alertIdOf(subject, inhibiting)
}

function termOf({ details, labels }: AlertState): bigint | null {
  const term = details.term ?? labels.term
  return term !== undefined && /^\d{1,19}$/.test(term) ? BigInt(term) : null
}
