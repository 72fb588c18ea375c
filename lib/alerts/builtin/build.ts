import type {
  AlertExpression,
  AlertMeasure,
  AlertRuleInput,
  AlertStateName,
  LabelMatcher,
  Runbook,
  Severity,
} from '../../contract'
import { withVariableHint } from '../../format/commandVariables'

/** Constructors that keep the built-in rule definitions short. */

export const second = 1_000
export const minute = 60_000
export const hour = 3_600_000

export const latest = (metric: string): AlertExpression => ({ op: 'latest', metric, where: [] })
export const number = (value: number): AlertExpression => ({ op: 'number', value })
export const rate = (metric: string, windowMs: number, where: LabelMatcher[] = []): AlertExpression => {
  return { op: 'window', fn: 'rate', metric, where, windowMs }
}
export const aggregated = (
  fn: 'sum' | 'max' | 'count',
  of: AlertExpression,
  labels: { by?: string[]; without?: string[] } = {},
): AlertExpression => ({ op: 'aggregate', fn, ...labels, of })
export const compared = (
  left: AlertExpression,
  fn: '>' | '<' | '==',
  right: AlertExpression,
  bool = false,
): AlertExpression => {
  return { op: 'compare', fn, left, right, bool }
}
export const divided = (left: AlertExpression, right: AlertExpression): AlertExpression => {
  return { op: 'arithmetic', fn: 'divide', left, right }
}
export const both = (left: AlertExpression, right: AlertExpression, on?: string[]): AlertExpression => {
  return { op: 'and', left, right, ...(on === undefined ? {} : { on }) }
}
export const state = (name: AlertStateName, windowMs?: number): AlertExpression => {
  return { op: 'state', state: name, ...(windowMs === undefined ? {} : { windowMs }) }
}
export const expression = (of: AlertExpression): AlertMeasure => ({ kind: 'expression', expression: of })
export const stateMeasure = (name: AlertStateName, windowMs?: number): AlertMeasure => {
  return { kind: 'state', state: name, ...(windowMs === undefined ? {} : { windowMs }) }
}

type Threshold = readonly [severity: Severity, value: number, forMs: number, keepFiringForMs?: number]

/** Only `summary` and `description` may contain placeholders, because the runbook is also shown without an alert. */
interface Texts extends Runbook {
  readonly summary: string
  readonly description: string
  /** Set if the first mitigation is right only after a diagnosis. A message then advises the first diagnosis. */
  readonly checksFirst?: true
  /** Set if the step of a message defragments a member. It is then checked against the fault tolerance and the version. */
  readonly defragments?: true
  /** Another rule that measures the same. The alerts of both share a notification, so that they page once. */
  readonly notifiesWith?: string
}

export interface BuiltInRule {
  readonly rule: AlertRuleInput
  readonly runbook: Runbook
  readonly nextStep: string | undefined
  readonly defragments: boolean
  readonly notifiesWith: string | undefined
}

export function rule(
  name: string,
  measure: AlertMeasure,
  comparison: AlertRuleInput['comparison'],
  thresholds: readonly Threshold[],
  { summary, description, checksFirst, defragments, notifiesWith, ...texts }: Texts,
  overrides: Partial<Pick<AlertRuleInput, 'enabled' | 'missingData' | 'groupBy'>> = {},
): BuiltInRule {
  const runbook = {
    ...texts,
    diagnosis: texts.diagnosis.map(withVariableHint),
    mitigation: texts.mitigation.map(withVariableHint),
  }
  const input: AlertRuleInput = {
    name,
    enabled: true,
    measure,
    comparison,
    thresholds: thresholds.map(([severity, value, forMs, keepFiringForMs]) => ({
      severity,
      value,
      forMs,
      ...(keepFiringForMs && { keepFiringForMs }),
    })),
    groupBy: [],
    clusters: [],
    missingData: 'resolve',
    labels: {},
    // Copy the mitigation into an annotation for readers who cannot open etcdscope, as with exported Prometheus rules.
    annotations: { summary, description, runbook: runbook.mitigation.join(' ') },
    runbookUrl: null,
    ...overrides,
  }
  return {
    rule: input,
    runbook,
    nextStep: (checksFirst ? runbook.diagnosis : runbook.mitigation)[0],
    defragments: defragments === true,
    notifiesWith,
  }
}
