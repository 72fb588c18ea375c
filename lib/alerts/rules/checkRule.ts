import { type AlertExpression, type AlertRuleInput, expressionDepthLimit, metricCatalogue } from '../../contract'
import { ScopeError } from '../../core/errors'
import { regexError } from '../../core/parse/linearRegex'
import { severityRank } from '../../format/severity'
import { windowedStates } from './describeExpression'
import { expressionOf } from './expressionOf'
import { unknownPlaceholder } from './template'

/**
 * Performs the semantic checks that the schema cannot express. Throws BAD_REQUEST with the path of the invalid field as
 * its subject.
 */
export function checkRule(rule: AlertRuleInput, recorded: ReadonlySet<string> = new Set()): void {
  checkThresholds(rule)
  checkAnnotations(rule)
  const { measure } = rule
  if (measure.kind === 'metric' && measure.across === 'each' && measure.by !== undefined && !isQuantile(measure.agg)) {
    reject('measure.by', 'grouping labels require an aggregation across members')
  }
  const path = measure.kind === 'expression' ? 'measure.expression' : 'measure'
  checkNode(expressionOf(measure), path, 1, recorded)
}

const isQuantile = (agg: string) => /^p\d\d$/.test(agg)

function reject(subject: string, reason: string): never {
  throw new ScopeError('BAD_REQUEST', `${subject}: ${reason}.`, { subject })
}

function checkThresholds({ thresholds, comparison }: AlertRuleInput): void {
  for (const [at, { value }] of thresholds.entries()) {
    if (!Number.isFinite(value)) reject(`thresholds.${at}.value`, 'the threshold must be a finite number')
  }
  const bySeverity = thresholds
    .map((one, at) => ({ ...one, at }))
    .sort((a, b) => severityRank[a.severity] - severityRank[b.severity])
  for (const [index, next] of bySeverity.entries()) {
    const lower = bySeverity[index - 1]
    if (lower === undefined) continue
    if (lower.severity === next.severity)
      reject(`thresholds.${next.at}.severity`, `${next.severity} has two thresholds`)
    if (comparison === '==' || comparison === '!=') {
      if (lower.value !== next.value || lower.forMs !== next.forMs) continue
      reject(`thresholds.${next.at}.value`, `${next.severity} and ${lower.severity} would always fire together`)
    }
    const upward = comparison === '>' || comparison === '>='
    const isLooser = upward ? next.value < lower.value : next.value > lower.value
    if (isLooser) {
      reject(
        `thresholds.${next.at}.value`,
        `${next.severity} is more severe than ${lower.severity}, so its threshold must be ${upward ? 'above' : 'below'} ${lower.value}`,
      )
    }
    if (next.value === lower.value && next.forMs <= lower.forMs) {
      reject(
        `thresholds.${next.at}.value`,
        `${lower.severity} would never be sent, because ${next.severity} has the same threshold and fires at least as early`,
      )
    }
  }
}

/** The placeholders that annotations may use, in addition to labels. */
export const annotationPlaceholders = ['value', 'threshold', 'window', 'cluster', 'severity', 'rule'] as const

function checkAnnotations({ annotations }: AlertRuleInput): void {
  for (const [name, text] of Object.entries(annotations)) {
    const placeholder = unknownPlaceholder(text, annotationPlaceholders)
    if (placeholder !== null)
      reject(
        `annotations.${name}`,
        `${placeholder} is not a known placeholder. Use ${annotationPlaceholders.join(', ')} or labels.NAME`,
      )
  }
}

function checkNode(node: AlertExpression, path: string, depth: number, recorded: ReadonlySet<string>): void {
  if (depth > expressionDepthLimit) reject(path, `an expression can have at most ${expressionDepthLimit} levels`)
  const checkChild = (child: AlertExpression, name: string) => checkNode(child, `${path}.${name}`, depth + 1, recorded)
  switch (node.op) {
    case 'number':
      if (!Number.isFinite(node.value)) reject(`${path}.value`, 'not a finite number')
      return
    case 'latest':
    case 'window':
    case 'quantile':
      checkMetric(node, path, recorded)
      return
    case 'changes':
      checkChanges(node, path)
      return
    case 'state':
      checkState(node, path)
      return
    case 'aggregate':
      if (node.by !== undefined && node.without !== undefined)
        reject(`${path}.without`, 'set either by or without, not both')
      checkChild(node.of, 'of')
      return
    case 'and':
    case 'or':
    case 'unless':
      if (isScalar(node.left)) reject(`${path}.left`, `${node.op} requires series on both sides, not a number`)
      if (isScalar(node.right)) reject(`${path}.right`, `${node.op} requires series on both sides, not a number`)
      checkChild(node.left, 'left')
      checkChild(node.right, 'right')
      return
    default:
      if (isScalar(node.left) && isScalar(node.right))
        reject(path, 'at least one operand must be a metric, a state or a change count')
      checkChild(node.left, 'left')
      checkChild(node.right, 'right')
      return
  }
}

const isScalar = (node: AlertExpression): boolean => node.op === 'number'

const counterFunctions: readonly string[] = ['rate', 'increase']

function checkMetric(
  node: Extract<AlertExpression, { op: 'latest' | 'window' | 'quantile' }>,
  path: string,
  recorded: ReadonlySet<string>,
): void {
  const { metric } = node
  const known = metricCatalogue.get(metric)
  if (known === undefined && !recorded.has(metric)) reject(`${path}.metric`, `${metric} is not a recorded metric`)
  for (const [at, { op, value }] of node.where.entries()) {
    const error = op === '=~' || op === '!~' ? regexError(value) : null
    if (error !== null) reject(`${path}.where.${at}.value`, error)
  }
  const field = path.endsWith('expression') || path.includes('expression.') ? 'fn' : 'agg'
  if (node.op === 'quantile') {
    if (known !== undefined && known.kind !== 'histogram')
      reject(`${path}.metric`, `${metric} is a ${known.kind}, but quantiles require a histogram`)
    return
  }
  if (known === undefined) return
  if (node.op === 'latest') {
    if (known.kind !== 'gauge')
      reject(
        `${path}.metric`,
        `${metric} is a ${known.kind}. Use rate or increase${known.kind === 'histogram' ? ', or a quantile' : ''}`,
      )
    return
  }
  const needsCounter = counterFunctions.includes(node.fn)
  if (known.kind === 'gauge' && needsCounter)
    reject(`${path}.${field}`, `${metric} is a gauge, but ${node.fn} requires a counter`)
  if (known.kind !== 'gauge' && !needsCounter)
    reject(`${path}.${field}`, `${metric} is a ${known.kind}. Use rate or increase`)
  if (node.fn === 'predict-linear' && node.aheadMs === undefined)
    reject(`${path}.aheadMs`, 'predict-linear requires aheadMs')
  if (node.fn !== 'predict-linear' && node.aheadMs !== undefined)
    reject(`${path}.aheadMs`, 'aheadMs is only valid with predict-linear')
  if (node.windowMs < minWindowMs)
    reject(`${path}.windowMs`, `the window must be at least ${minWindowMs / 1000} s to contain two scrapes`)
}

/** The shortest allowed window. It contains two scrapes at the usual interval. */
const minWindowMs = 10_000

function checkChanges({ where }: Extract<AlertExpression, { op: 'changes' }>, path: string): void {
  for (const [name, value] of Object.entries(where)) {
    if (Array.isArray(value) && value.length === 0)
      reject(`${path}.where.${name}`, 'the list must not be empty. Omit it to match everything')
  }
}

function checkState({ state, windowMs }: Extract<AlertExpression, { op: 'state' }>, path: string): void {
  if (windowMs !== undefined && !windowedStates.has(state))
    reject(`${path}.windowMs`, `${state} does not take a window`)
}
