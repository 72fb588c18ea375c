import { type AppError, badRequest } from '../../core/errors'
import type { Aggregation, BinaryOperation, VectorMatching } from '../../promql/expression'
import { arithmeticOperators, comparisonOperators } from '../../promql/operators'
import { type Labels, labelsKey, type Measured } from './measured'
import { quantileOfValues, variance } from './rangeFunctions'

/** Vector operators: aggregation, label matching and set operations. They follow PromQL. */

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

export const labelOf = (labels: Labels, name: string) => (Object.hasOwn(labels, name) ? labels[name] : '') ?? ''

/** Sets a label. An empty value removes it. */
export function withLabel(labels: Labels, name: string, value: string): Labels {
  return value === '' ? pick(labels, [name], false) : { ...labels, [name]: value }
}

export function aggregate(node: Aggregation, values: readonly Measured[]): Measured[] {
  const { fn, by, without, parameter = 0 } = node
  const groups = new Map<string, { labels: Labels; members: Measured[] }>()
  for (const one of values) {
    const labels = without === undefined ? pick(one.labels, by ?? [], true) : pick(one.labels, without, false)
    const group = groups.get(labelsKey(labels))
    if (group === undefined) groups.set(labelsKey(labels), { labels, members: [one] })
    else group.members.push(one)
  }
  return [...groups.values()].flatMap(({ labels, members }) => {
    if (fn === 'topk' || fn === 'bottomk')
      return ranked(members, fn === 'topk' ? -1 : 1).slice(0, Math.max(0, parameter))
    const details = members[0]?.details
    const value = reduced(
      node,
      members.map((one) => one.value),
    )
    return [{ labels, value, ...(details === undefined ? {} : { details }) }]
  })
}

/** Sorts by value, with NaN last. Ties are ordered by label, so that the selection does not change at random. */
function ranked(values: readonly Measured[], direction: 1 | -1): Measured[] {
  const numbers = values
    .filter(({ value }) => !Number.isNaN(value))
    .sort((a, b) => direction * (a.value - b.value) || labelsKey(a.labels).localeCompare(labelsKey(b.labels)))
  return [...numbers, ...values.filter(({ value }) => Number.isNaN(value))]
}

function reduced({ fn, parameter = 0 }: Aggregation, values: readonly number[]): number {
  if (fn === 'group') return 1
  if (fn === 'quantile') return quantileOfValues(parameter, values)
  if (fn === 'stdvar') return variance(values)
  if (fn === 'stddev') return Math.sqrt(variance(values))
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

export const asVector = (operand: Operand): readonly Measured[] =>
  'scalar' in operand ? [{ labels: {}, value: operand.scalar }] : operand.vector

/** Returns the value of a pair, or null to drop the pair. */
type Operator = (a: number, b: number) => number | null

export function binaryOperation(node: BinaryOperation, left: Operand, right: Operand): Operand {
  if (node.op === 'arithmetic') return combine(left, right, node, arithmeticOperators[node.fn])
  if (node.op !== 'compare') return { vector: setOperation(node, asVector(left), asVector(right)) }
  const holds = (a: number, b: number) =>
    (node.comparesNaN === true || !(Number.isNaN(a) || Number.isNaN(b))) && comparisonOperators[node.fn](a, b)
  if (node.bool) return combine(left, right, node, (a, b) => Number(holds(a, b)))
  // A comparison keeps the series that pass. The value comes from the left side, unless that is a scalar.
  return combine(left, right, node, (a, b) => (holds(a, b) ? ('scalar' in left ? b : a) : null))
}

function combine(left: Operand, right: Operand, matching: VectorMatching, operator: Operator): Operand {
  if ('scalar' in left && 'scalar' in right) return { scalar: operator(left.scalar, right.scalar) ?? Number.NaN }
  if ('scalar' in left) {
    const { scalar } = left
    return { vector: 'vector' in right ? mapped(right.vector, (value) => operator(scalar, value)) : [] }
  }
  if ('scalar' in right) {
    const { scalar } = right
    return { vector: mapped(left.vector, (value) => operator(value, scalar)) }
  }
  return { vector: matched(left.vector, right.vector, matching, operator) }
}

function mapped(values: readonly Measured[], operator: (value: number) => number | null): Measured[] {
  return values.flatMap((one) => {
    const value = operator(one.value)
    return value === null ? [] : [{ ...one, value }]
  })
}

function matchingLabels({ on, ignoring }: VectorMatching, { labels }: Measured): Labels {
  if (on !== undefined) return pick(labels, on, true)
  return ignoring === undefined ? labels : pick(labels, ignoring, false)
}

function matched(
  left: readonly Measured[],
  right: readonly Measured[],
  matching: VectorMatching,
  operator: Operator,
): readonly Measured[] {
  const { group } = matching
  const isSwapped = group?.many === 'right'
  const [many, unique] = isSwapped ? [right, left] : [left, right]
  if (many.length === 0) return []
  const byKey = new Map<string, Measured>()
  for (const one of unique) {
    const key = labelsKey(matchingLabels(matching, one))
    if (byKey.has(key)) throw manyToMany(isSwapped ? 'left' : 'right', key)
    byKey.set(key, one)
  }
  const used = new Set<string>()
  return many.flatMap((one) => {
    const other = byKey.get(labelsKey(matchingLabels(matching, one)))
    if (other === undefined) return []
    const value = isSwapped ? operator(other.value, one.value) : operator(one.value, other.value)
    if (value === null) return []
    const labels =
      group?.include.reduce((all, name) => withLabel(all, name, labelOf(other.labels, name)), one.labels) ??
      matchingLabels(matching, one)
    const key = labelsKey(labels)
    if (used.has(key)) throw manyToMany(isSwapped ? 'right' : 'left', key)
    used.add(key)
    return [{ ...one, labels, value }]
  })
}

/** Throws BAD_REQUEST if two series have the same labels. */
export function distinct(values: readonly Measured[]): readonly Measured[] {
  if (new Set(values.map(({ labels }) => labelsKey(labels))).size === values.length) return values
  throw badRequest('measure', 'Several series have the same labels after relabelling.')
}

function manyToMany(side: string, key: string): AppError {
  return badRequest(
    'measure',
    `Several series on the ${side} side have the same matching labels (${key}). Match on more labels, or aggregate first.`,
  )
}

function setOperation(
  node: BinaryOperation,
  left: readonly Measured[],
  right: readonly Measured[],
): readonly Measured[] {
  const keyOf = (one: Measured) => labelsKey(matchingLabels(node, one))
  if (node.op === 'or') {
    const keys = new Set(left.map(keyOf))
    return [...left, ...right.filter((one) => !keys.has(keyOf(one)))]
  }
  const keys = new Set(right.map(keyOf))
  return left.filter((one) => keys.has(keyOf(one)) === (node.op === 'and'))
}
