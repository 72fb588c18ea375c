import type { AlertExpression, Comparison } from '../../contract'
import { ScopeError } from '../../core/errors'
import { type Labels, labelsKey, type Measured } from './measured'
import { comparisonHolds } from './stateMachine'

/** Vector operators: aggregation, label matching and set operations. They follow PromQL, without group_left. */

const pickCache = new Map<string, WeakMap<Labels, Labels>>()
/** Label lists come from rules, so there are normally few. The cache is cleared if it reaches this size anyway. */
const maxPickCacheSize = 5_000

/** Keeps or drops the named labels. Results are cached by identity, so that `labelsKey` computes each key only once. */
export function pick(labels: Labels, names: readonly string[], keep: boolean): Labels {
  const id = `${keep ? '+' : '-'}${names.join(',')}`
  let cache = pickCache.get(id)
  if (cache === undefined) {
    if (pickCache.size >= maxPickCacheSize) pickCache.clear()
    cache = new WeakMap()
    pickCache.set(id, cache)
  }
  const found = cache.get(labels)
  if (found !== undefined) return found
  const picked = Object.fromEntries(Object.entries(labels).filter(([name]) => names.includes(name) === keep))
  cache.set(labels, picked)
  return picked
}

type Aggregate = Extract<AlertExpression, { op: 'aggregate' }>

export function aggregate({ fn, by, without }: Aggregate, values: readonly Measured[]): Measured[] {
  const groups = new Map<string, { labels: Labels; values: number[]; details: Labels | undefined }>()
  for (const { labels, value, details } of values) {
    const kept = without === undefined ? pick(labels, by ?? [], true) : pick(labels, without, false)
    const key = labelsKey(kept)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, { labels: kept, values: [value], details })
    else group.values.push(value)
  }
  return [...groups.values()].map(({ labels, values, details }) => ({
    labels,
    value: reduced(fn, values),
    ...(details === undefined ? {} : { details }),
  }))
}

function reduced(fn: Aggregate['fn'], values: readonly number[]): number {
  if (fn === 'count') return values.length
  if (fn === 'sum' || fn === 'avg') {
    const sum = values.reduce((a, b) => a + b, 0)
    return fn === 'sum' ? sum : sum / values.length
  }
  // `min` and `max` ignore NaN unless all values are NaN.
  const numbers = values.filter((value) => !Number.isNaN(value))
  if (numbers.length === 0) return Number.NaN
  return fn === 'min' ? Math.min(...numbers) : Math.max(...numbers)
}

export type Operand = { readonly scalar: number } | { readonly vector: readonly Measured[] }

export function arithmetic(
  fn: 'add' | 'subtract' | 'multiply' | 'divide',
  left: Operand,
  right: Operand,
  on: readonly string[] | undefined,
): Operand {
  return combine(left, right, on, (a, b) => {
    switch (fn) {
      case 'add':
        return a + b
      case 'subtract':
        return a - b
      case 'multiply':
        return a * b
      case 'divide':
        return a / b
    }
  })
}

/** With `bool`, returns 1 or 0. Otherwise, keeps the series that pass, with the leftmost vector's value. */
export function compare(
  fn: Comparison,
  left: Operand,
  right: Operand,
  bool: boolean,
  on: readonly string[] | undefined,
): Operand {
  if (bool) return combine(left, right, on, (a, b) => (comparisonHolds(fn, a, b) ? 1 : 0))
  return combine(left, right, on, (a, b) => {
    if (!comparisonHolds(fn, a, b)) return null
    return 'scalar' in left ? b : a
  })
}

function combine(
  left: Operand,
  right: Operand,
  on: readonly string[] | undefined,
  operator: (a: number, b: number) => number | null,
): Operand {
  if ('scalar' in left && 'scalar' in right) return { scalar: operator(left.scalar, right.scalar) ?? Number.NaN }
  if ('scalar' in left) {
    const { scalar } = left
    return { vector: 'vector' in right ? mapped(right.vector, (value) => operator(scalar, value)) : [] }
  }
  if ('scalar' in right) {
    const { scalar } = right
    return { vector: mapped(left.vector, (value) => operator(value, scalar)) }
  }
  return { vector: matched(left.vector, right.vector, on, operator) }
}

function mapped(values: readonly Measured[], operator: (value: number) => number | null): Measured[] {
  return values.flatMap((one) => {
    const value = operator(one.value)
    return value === null ? [] : [{ ...one, value }]
  })
}

function matched(
  left: readonly Measured[],
  right: readonly Measured[],
  on: readonly string[] | undefined,
  operator: (a: number, b: number) => number | null,
): Measured[] {
  const labelsOf = (one: Measured) => (on === undefined ? one.labels : pick(one.labels, on, true))
  const byKey = new Map<string, Measured>()
  for (const one of right) {
    const key = labelsKey(labelsOf(one))
    if (byKey.has(key)) throw manyToMany('right', key)
    byKey.set(key, one)
  }
  const used = new Set<string>()
  return left.flatMap((one) => {
    const labels = labelsOf(one)
    const key = labelsKey(labels)
    const other = byKey.get(key)
    if (other === undefined) return []
    if (used.has(key)) throw manyToMany('left', key)
    used.add(key)
    const value = operator(one.value, other.value)
    return value === null ? [] : [{ ...one, labels, value }]
  })
}

function manyToMany(side: string, key: string): ScopeError {
  return new ScopeError(
    'BAD_REQUEST',
    `Several series on the ${side} side have the same matching labels (${key}). Match on more labels, or aggregate first.`,
    { subject: 'measure' },
  )
}

export function setOperation(
  op: 'and' | 'or' | 'unless',
  left: readonly Measured[],
  right: readonly Measured[],
  on: readonly string[] | undefined,
): readonly Measured[] {
  const keyOf = (one: Measured) => labelsKey(on === undefined ? one.labels : pick(one.labels, on, true))
  if (op === 'or') {
    const keys = new Set(left.map(keyOf))
    return [...left, ...right.filter((one) => !keys.has(keyOf(one)))]
  }
  const keys = new Set(right.map(keyOf))
  return left.filter((one) => keys.has(keyOf(one)) === (op === 'and'))
}
