import type { AlertExpression, Comparison, LabelMatcher, WindowFunction } from '../contract'
import type { ArithmeticOperator, ValueFunction } from './operators'

/**
 * The tree that the evaluator runs. It is the public JSON tree (`AlertExpression`) plus the nodes that only PromQL
 * produces. It is never stored, because a PromQL rule is stored as text.
 */
export type Expression =
  | Extract<AlertExpression, { op: 'number' | 'latest' | 'window' | 'quantile' | 'changes' | 'state' }>
  | Aggregation
  | BinaryOperation
  | Selector
  | RangeCall
  | Call
  | { op: 'offset'; offsetMs: number; of: Expression }
  /** The root of a PromQL expression. */
  | { op: 'promql'; of: Expression; selectors: readonly Selector[] }

export const aggregateOperators = [
  ...['sum', 'min', 'max', 'avg', 'count', 'group', 'stddev', 'stdvar'],
  ...['quantile', 'topk', 'bottomk'],
] as const

export interface Aggregation {
  op: 'aggregate'
  fn: (typeof aggregateOperators)[number]
  by?: string[] | undefined
  without?: string[] | undefined
  /** The first argument of quantile, topk and bottomk. */
  parameter?: number | undefined
  of: Expression
}

export interface VectorMatching {
  on?: string[] | undefined
  ignoring?: string[] | undefined
  /** Set for group_left and group_right. `include` lists the labels to copy from the "one" side to the `many` side. */
  group?: { many: 'left' | 'right'; include: string[] } | undefined
}

export type BinaryOperation = VectorMatching & { left: Expression; right: Expression } & (
    | { op: 'arithmetic'; fn: ArithmeticOperator }
    /** With `comparesNaN`, `NaN != x` is true, as in PromQL. Without it, every comparison with NaN is false. */
    | { op: 'compare'; fn: Comparison; bool: boolean; comparesNaN?: true }
    | { op: 'and' | 'or' | 'unless' }
  )

/** Selects stored series by the labels that they have in Prometheus. */
export interface Selector {
  op: 'select'
  /** The name under which the samples are stored. */
  metric: string
  /** The part of a histogram that the suffix of the name selects. */
  part?: 'bucket' | 'sum' | 'count' | undefined
  where: LabelMatcher[]
}

export type RangeFunction =
  WindowFunction | 'irate' | 'idelta' | 'changes' | 'resets' | 'present' | 'quantile' | 'stddev' | 'stdvar'

/** A function of the samples in a window. With `stepMs`, the samples are the results of a subquery. */
export type RangeCall = {
  op: 'range'
  fn: RangeFunction
  windowMs: number
  /** The quantile, or the seconds that predict-linear looks ahead. */
  parameter?: number | undefined
} & ({ of: Selector; stepMs?: undefined } | { of: Expression; stepMs: number })

export type Call = { op: 'call'; args: Expression[] } & (
  | { fn: ValueFunction | 'time' | 'vector' | 'scalar' | 'histogram_quantile' }
  | { fn: 'absent'; labels: Record<string, string> }
  | { fn: 'label_replace' | 'label_join'; texts: string[] }
)
