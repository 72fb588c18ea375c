import { type AlertExpression, type AlertRuleInput, expressionDepthLimit } from '../../contract'
import { thresholdProblem } from '../../contract/alerts/thresholdProblem'
import { badRequest } from '../../core/errors'
import { regexError } from '../../core/parse/linearRegex'
import { metricKind } from '../../promql/exposedMetrics'
import { compileTemplate } from '../../promql/goTemplate'
import { PositionedError } from '../../promql/syntax'
import type { LabelledCluster } from '../evaluation/scrapeTarget'
import { checkPromql } from './checkPromql'
import { windowedStates } from './describeExpression'
import { jsonExpressionOf } from './expressionOf'
import { unknownPlaceholder } from './template'

/**
 * Performs the semantic checks that the schema cannot express. Throws BAD_REQUEST with the path of the invalid field as
 * its subject.
 */
export function checkRule(
  rule: AlertRuleInput,
  recorded: ReadonlySet<string> = new Set(),
  clusters: readonly LabelledCluster[] = [],
): void {
  const problem = thresholdProblem(rule)
  if (problem !== null) reject(problem.field, problem.reason)
  const { measure } = rule
  if (measure.kind === 'promql') {
    const own = clusters.filter(({ name }) => rule.clusters.length === 0 || rule.clusters.includes(name))
    checkText('measure.expr', measure.expr, (expr) => checkPromql(expr, own))
    for (const field of ['labels', 'annotations'] as const) {
      for (const [name, text] of Object.entries(rule[field]))
        checkText(`${field}.${name}`, text, () => compileTemplate(text, annotationPlaceholders))
    }
    return
  }
  checkAnnotations(rule)
  if (measure.kind === 'metric' && measure.across === 'each' && measure.by !== undefined && !isQuantile(measure.agg)) {
    reject('measure.by', 'grouping labels require an aggregation across members')
  }
  const path = measure.kind === 'expression' ? 'measure.expression' : 'measure'
  checkNode(jsonExpressionOf(measure), path, 1, recorded)
}

const isQuantile = (agg: string) => /^p\d\d$/.test(agg)

function reject(subject: string, reason: string): never {
  throw badRequest(subject, `${subject}: ${reason}.`)
}

function checkText(subject: string, text: string, check: (text: string) => unknown): void {
  try {
    check(text)
  } catch (error) {
    if (error instanceof PositionedError) reject(subject, error.within(text))
    throw error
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
  const kind = metricKind(metric)
  if (kind === undefined && !recorded.has(metric)) reject(`${path}.metric`, `${metric} is not a recorded metric`)
  for (const [at, { op, value }] of node.where.entries()) {
    const error = op === '=~' || op === '!~' ? regexError(value) : null
    if (error !== null) reject(`${path}.where.${at}.value`, error)
  }
  const field = path.endsWith('expression') || path.includes('expression.') ? 'fn' : 'agg'
  if (node.op === 'quantile') {
    if (kind !== undefined && kind !== 'histogram')
      reject(`${path}.metric`, `${metric} is a ${kind}, but quantiles require a histogram`)
    return
  }
  if (kind === undefined) return
  if (node.op === 'latest') {
    if (kind !== 'gauge')
      reject(
        `${path}.metric`,
        `${metric} is a ${kind}. Use rate or increase${kind === 'histogram' ? ', or a quantile' : ''}`,
      )
    return
  }
  const needsCounter = counterFunctions.includes(node.fn)
  if (kind === 'gauge' && needsCounter)
    reject(`${path}.${field}`, `${metric} is a gauge, but ${node.fn} requires a counter`)
  if (kind !== 'gauge' && !needsCounter) reject(`${path}.${field}`, `${metric} is a ${kind}. Use rate or increase`)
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
  if (where.key !== undefined && where.prefix !== undefined)
    reject(`${path}.where.prefix`, 'specify either key or prefix')
  for (const [name, value] of Object.entries(where)) {
    if (Array.isArray(value) && value.length === 0)
      reject(`${path}.where.${name}`, 'the list must not be empty. Omit it to match everything')
  }
}

function checkState({ state, windowMs }: Extract<AlertExpression, { op: 'state' }>, path: string): void {
  if (windowMs !== undefined && !windowedStates.has(state))
    reject(`${path}.windowMs`, `${state} does not take a window`)
}
