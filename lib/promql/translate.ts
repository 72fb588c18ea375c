import { type Comparison, comparisons } from '../contract'
import { dayMs } from '../core/time/lengths'
import { otherMemberLabels } from './exposedMetrics'
import {
  aggregateOperators,
  type BinaryOperation,
  type Expression,
  type RangeFunction,
  type VectorMatching,
} from './expression'
import {
  type ArithmeticOperator,
  arithmeticOperators,
  comparisonOperators,
  dateFunctions,
  type ValueFunction,
  valueFunctions,
} from './operators'
import { checkRegex, labelNameOf, type PlacedSelector, selectorOf } from './selectors'
import {
  childNamed,
  childOf,
  numberOf,
  PositionedError,
  parsePromql,
  type Syntax,
  stringOf,
  withoutParentheses,
} from './syntax'

/** Translates PromQL to the evaluator's tree. Throws a `PositionedError` if an exact translation is impossible. */

export interface Translation {
  readonly expression: Expression
  readonly selectors: readonly PlacedSelector[]
  /** Set if the expression compares series with a constant, as in `x > 5`. `expr` is the text of the left side. */
  readonly threshold: { readonly expr: string; readonly comparison: Comparison; readonly value: number } | null
}

export function translatePromql(text: string): Translation {
  const syntax = withoutParentheses(parsePromql(text))
  const translator = new Translator(text)
  const root = translator.operand(syntax)
  const { selectors } = translator
  const expression = { op: 'promql' as const, of: root, selectors }
  // `!=` cannot become a threshold, because Prometheus also fires for NaN and a threshold never does.
  const isThreshold = root.op === 'compare' && !root.bool && root.fn !== '!=' && syntax.name === 'BinaryExpr'
  if (!isThreshold || root.right.op !== 'number' || !Number.isFinite(root.right.value)) {
    return { expression, selectors, threshold: null }
  }
  const threshold = { expr: childOf(syntax, 0).text, comparison: root.fn, value: root.right.value }
  return { expression, selectors, threshold }
}

const arithmeticBySyntax: Readonly<Record<string, ArithmeticOperator>> = {
  Add: 'add',
  Sub: 'subtract',
  Mul: 'multiply',
  Div: 'divide',
  Mod: 'modulo',
  Pow: 'power',
  Atan2: 'atan2',
}

const rangeFunctions = new Map<string, RangeFunction>([
  ...(['rate', 'irate', 'increase', 'delta', 'idelta', 'deriv', 'changes', 'resets'] as const).map(
    (fn) => [fn, fn] as const,
  ),
  ...(['avg', 'min', 'max', 'sum', 'count', 'last', 'present', 'quantile', 'stddev', 'stdvar'] as const).map(
    (fn) => [`${fn}_over_time`, fn] as const,
  ),
  ['predict_linear', 'predict-linear'],
])

/** The smallest and largest number of arguments of the functions that do not take exactly one. */
const argumentCounts: Readonly<Record<string, readonly [number, number]>> = {
  ...Object.fromEntries(Object.keys(dateFunctions).map((name) => [name, [0, 1]])),
  time: [0, 0],
  round: [1, 2],
  clamp: [3, 3],
  clamp_min: [2, 2],
  clamp_max: [2, 2],
  label_replace: [5, 5],
  label_join: [3, 20],
  histogram_quantile: [2, 2],
  predict_linear: [2, 2],
  quantile_over_time: [2, 2],
  quantile: [2, 2],
  topk: [2, 2],
  bottomk: [2, 2],
}

const maxDurationMs = 31 * dayMs
/** Prometheus' default evaluation interval, which is the default step of a subquery. */
const defaultStepMs = 60_000
/** Limits the selector reads per evaluation. It is enough for two selectors in a `[1d:1m]` subquery. */
const maxReads = 3_000

const number = (value: number): Expression => ({ op: 'number', value })

function isScalar(node: Expression): boolean {
  if (node.op === 'call') return node.fn === 'time' || node.fn === 'scalar'
  return node.op === 'number' || ('left' in node && isScalar(node.left) && isScalar(node.right))
}

const isValueFunction = (name: string): name is ValueFunction => Object.hasOwn(valueFunctions, name)

class Translator {
  readonly selectors: PlacedSelector[] = []
  readonly #text: string
  /** How often the node that is being translated runs per evaluation, because of the subqueries around it. */
  #repeats = 1
  #reads = 0

  constructor(text: string) {
    this.#text = text
  }

  /** Translates a scalar or an instant vector. */
  operand(wrapped: Syntax): Expression {
    const node = withoutParentheses(wrapped)
    switch (node.name) {
      case 'NumberDurationLiteral':
        return number(numberOf(node))
      case 'VectorSelector':
        return this.#selector(node, 'values')
      case 'OffsetExpr': {
        const selector = childOf(node, 0)
        const of = this.operand(selector)
        if (selector.name !== 'VectorSelector') throw new PositionedError(node, 'offset must follow a selector')
        return { op: 'offset', offsetMs: durationOf(childOf(node, -1), 0), of }
      }
      case 'UnaryExpr': {
        const left = this.operand(childOf(node, 1))
        if (childOf(node, 0).text === '+') return left
        return folded({ op: 'arithmetic', fn: 'multiply', left, right: number(-1) })
      }
      case 'BinaryExpr':
        return this.#binary(node)
      case 'AggregateExpr':
        return this.#aggregation(node)
      case 'FunctionCall':
        return this.#call(node)
      case 'MatrixSelector':
      case 'SubqueryExpr':
        throw new PositionedError(node, 'a range must be the argument of a function such as rate')
      case 'StringLiteral':
        throw new PositionedError(node, 'a string is not expected here')
      default:
        throw new PositionedError(childOf(node, 1), `the ${childOf(node, 1).text} modifier is not supported`)
    }
  }

  #vector(node: Syntax): Expression {
    const operand = this.operand(node)
    if (isScalar(operand)) throw new PositionedError(node, 'series are expected here, not a number')
    return operand
  }

  #scalar(node: Syntax): Expression {
    const operand = this.operand(node)
    if (!isScalar(operand)) throw new PositionedError(node, 'a number is expected here, not series')
    return operand
  }

  #constant(node: Syntax): number {
    const operand = this.operand(node)
    if (operand.op === 'number' && Number.isFinite(operand.value)) return operand.value
    throw new PositionedError(node, 'only a finite constant is supported here')
  }

  #selector(node: Syntax, reads: 'values' | 'increases'): PlacedSelector {
    const selector = selectorOf(node, reads)
    this.selectors.push(selector)
    this.#reads += this.#repeats
    if (this.#reads > maxReads) throw tooManySteps(node)
    return selector
  }

  #binary(node: Syntax): Expression {
    const operator = childOf(node, 1)
    const setOperator = (['and', 'or', 'unless'] as const).find((one) => one === operator.name.toLowerCase())
    const side = (at: number) => (setOperator ? this.#vector(childOf(node, at)) : this.operand(childOf(node, at)))
    const [left, right] = [side(0), side(-1)]
    const fill = childNamed(node, 'FillModifier')
    if (fill !== undefined) throw new PositionedError(fill, 'the fill modifiers are not supported')
    const clause = childNamed(node, 'MatchingModifierClause')
    if (clause !== undefined && (isScalar(left) || isScalar(right))) {
      throw new PositionedError(clause, 'label matching needs series on both sides')
    }
    const operands = { left, right, ...(clause && this.#matching(clause)) }
    const bool = childNamed(node, 'BoolModifier')
    const comparison = comparisons.find((one) => one === operator.text)
    if (comparison !== undefined) {
      if (bool === undefined && isScalar(left) && isScalar(right)) {
        throw new PositionedError(operator, 'a comparison of two numbers needs the bool modifier')
      }
      return folded({ op: 'compare', fn: comparison, bool: bool !== undefined, comparesNaN: true, ...operands })
    }
    if (bool !== undefined) throw new PositionedError(bool, 'bool is only valid after a comparison')
    if (setOperator !== undefined) {
      if (operands.group === undefined) return { op: setOperator, ...operands }
      throw new PositionedError(operator, `${setOperator} does not take group_left or group_right`)
    }
    const fn = arithmeticBySyntax[operator.name]
    if (fn === undefined) throw new PositionedError(operator, `the ${operator.text} operator is not supported`)
    return folded({ op: 'arithmetic', fn, ...operands })
  }

  #matching(clause: Syntax): VectorMatching {
    const [kind, , side, included] = clause.children
    const isOn = kind?.name === 'On'
    const labels = this.#labels(childOf(clause, 1), isOn)
    const include = included === undefined ? [] : this.#labels(included, false)
    return {
      ...(isOn ? { on: labels } : { ignoring: labels }),
      ...(side && { group: { many: side.name === 'GroupLeft' ? 'left' : 'right', include } }),
    }
  }

  /** Reads a list of label names. `areKept` is true for `by` and `on`, which keep only these labels. */
  #labels(list: Syntax, areKept: boolean): string[] {
    const names = list.children.map(labelNameOf)
    const kept = new Set(names)
    for (const [index, name] of names.entries()) {
      const at = childOf(list, index)
      if (name === '__name__') throw new PositionedError(at, 'grouping by __name__ is not supported')
      // A label that appears in quotes may be created by label_replace or label_join. It then names no member.
      const isCreated = ['"', "'", '`'].some((quote) => this.#text.includes(quote + name + quote))
      if (areKept && otherMemberLabels.test(name) && !isCreated) kept.add('instance')
    }
    return [...kept]
  }

  #aggregation(node: Syntax): Expression {
    const name = childOf(node, 0).text.toLowerCase()
    const fn = aggregateOperators.find((one) => one === name)
    if (fn === undefined) throw new PositionedError(node, `${name} is not supported`)
    const body = argumentsOf(node, name)
    const parameter = body.children.length === 2 ? this.#constant(childOf(body, 0)) : undefined
    const of = this.#vector(childOf(body, -1))
    const modifier = childNamed(node, 'AggregateModifier')
    const isBy = childNamed(modifier, 'Without') === undefined
    const labels = modifier === undefined ? [] : this.#labels(childOf(modifier, 1), isBy)
    return { op: 'aggregate', fn, parameter, of, ...(isBy ? { by: labels } : { without: labels }) }
  }

  #call(node: Syntax): Expression {
    const fn = childOf(node, 0).text
    const argument = (index: number) => childOf(argumentsOf(node, fn), index)
    const after = (index: number) => argumentsOf(node, fn).children.slice(index)
    const range = rangeFunctions.get(fn)
    if (range === 'quantile') return this.#range(range, argument(1), this.#constant(argument(0)))
    if (range === 'predict-linear') return this.#range(range, argument(0), this.#constant(argument(1)))
    if (range !== undefined) return this.#range(range, argument(0))
    if (isValueFunction(fn)) {
      const [first, ...scalars] = after(0)
      const of: Expression = first === undefined ? { op: 'call', fn: 'time', args: [] } : this.#vector(first)
      return { op: 'call', fn, args: [of, ...scalars.map((one) => this.#scalar(one))] }
    }
    switch (fn) {
      case 'time':
      case 'vector':
        return { op: 'call', fn, args: after(0).map((one) => this.#scalar(one)) }
      case 'scalar':
        return { op: 'call', fn, args: [this.#vector(argument(0))] }
      case 'histogram_quantile':
        return { op: 'call', fn, args: [this.#scalar(argument(0)), this.#vector(argument(1))] }
      // Sorting does nothing, because the evaluator's results have no order.
      case 'sort':
      case 'sort_desc':
        return this.#vector(argument(0))
      case 'absent':
      case 'absent_over_time': {
        const of = fn === 'absent' ? this.#vector(argument(0)) : this.#range('present', argument(0))
        return { op: 'call', fn: 'absent', args: [of], labels: absentLabels(of, fn === 'absent_over_time') }
      }
      case 'label_replace':
      case 'label_join': {
        const texts = after(1).map((one) => stringOf(withoutParentheses(one)))
        if (!/^(?!__)[a-zA-Z_]\w*$/.test(texts[0] ?? ''))
          throw new PositionedError(argument(1), 'this label cannot be set')
        if (texts.includes('__name__')) throw new PositionedError(node, 'reading __name__ is not supported')
        if (fn === 'label_replace') checkRegex(argument(4), texts[3] ?? '')
        return { op: 'call', fn, args: [this.#vector(argument(0))], texts }
      }
      default:
        throw new PositionedError(node, `${fn} is not supported`)
    }
  }

  #range(fn: RangeFunction, wrapped: Syntax, parameter?: number): Expression {
    const node = withoutParentheses(wrapped)
    if (node.name === 'OffsetExpr') {
      return {
        op: 'offset',
        offsetMs: durationOf(childOf(node, -1), 0),
        of: this.#range(fn, childOf(node, 0), parameter),
      }
    }
    if (node.name !== 'MatrixSelector' && node.name !== 'SubqueryExpr') {
      if (node.name === 'StepInvariantExpr')
        throw new PositionedError(childOf(node, 1), 'the @ modifier is not supported')
      throw new PositionedError(node, 'a range such as metric[5m] is expected')
    }
    const inner = childOf(node, 0)
    const windowMs = durationOf(childOf(node, 1), 1)
    if (node.name === 'MatrixSelector') {
      if (inner.name !== 'VectorSelector') {
        throw new PositionedError(childOf(node, 1), 'only a selector takes a range. Use a subquery such as [5m:1m]')
      }
      const reads = fn === 'rate' || fn === 'irate' || fn === 'increase' ? 'increases' : 'values'
      return { op: 'range', fn, windowMs, parameter, of: this.#selector(inner, reads) }
    }
    const stepMs = node.children.length > 2 ? durationOf(childOf(node, 2), 1) : defaultStepMs
    const outerRepeats = this.#repeats
    this.#repeats *= Math.ceil(windowMs / stepMs)
    if (this.#repeats > maxReads) throw tooManySteps(childOf(node, 1))
    const of = this.#vector(inner)
    this.#repeats = outerRepeats
    return { op: 'range', fn, windowMs, stepMs, parameter, of }
  }
}

const tooManySteps = (node: Syntax) =>
  new PositionedError(node, `selectors would be read more than ${maxReads} times. Use a longer subquery step`)

/** Returns the argument list of a call, after checking its length. */
function argumentsOf(call: Syntax, name: string): Syntax {
  const body = childNamed(call, 'FunctionCallBody') ?? call
  const [min, max] = argumentCounts[name] ?? [1, 1]
  if (body.children.length >= min && body.children.length <= max) return body
  throw new PositionedError(
    call,
    `${name} takes ${min === max ? min : `${min} to ${max}`} argument${max === 1 ? '' : 's'}`,
  )
}

function durationOf(node: Syntax, minMs: number): number {
  const ms = Math.round(numberOf(node) * 1000)
  if (ms >= minMs && ms <= maxDurationMs) return ms
  throw new PositionedError(node, 'the duration must be positive and at most 31d')
}

/** Computes an operation on two constants, so that `4 * 60` can be a threshold or a parameter. */
function folded(node: Extract<BinaryOperation, { fn: string }>): Expression {
  const { left, right } = node
  if (left.op !== 'number' || right.op !== 'number') return node
  const operator = node.op === 'compare' ? comparisonOperators[node.fn] : arithmeticOperators[node.fn]
  return number(Number(operator(left.value, right.value)))
}

/** As in Prometheus, the result of absent has the labels that its selector sets to exactly one value. */
function absentLabels(of: Expression, isOverTime: boolean): Record<string, string> {
  if (of.op === 'offset') return absentLabels(of.of, isOverTime)
  if (of.op === 'range' && isOverTime && of.stepMs === undefined) return absentLabels(of.of, false)
  const where = of.op === 'select' ? of.where : []
  const isLast = (name: string, index: number) => where.findLastIndex((one) => one.name === name) === index
  const isFirstEquality = (name: string, index: number) =>
    where.findIndex((one) => one.name === name && one.op === '=') === index
  const fixed = where.filter(
    ({ name, value }, index) => value !== '' && isFirstEquality(name, index) && isLast(name, index),
  )
  return Object.fromEntries(fixed.map(({ name, value }) => [name, value]))
}
