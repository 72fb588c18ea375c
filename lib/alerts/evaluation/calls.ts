import { compileLinearRegex, type LinearRegex } from '../../core/parse/linearRegex'
import type { Call } from '../../promql/expression'
import { valueFunctions } from '../../promql/operators'
import { type Labels, labelsKey, type Measured } from './measured'
import { quantileOf } from './quantile'
import { asVector, distinct, labelOf, type Operand, pick, withLabel } from './vectors'

/** PromQL's functions of instant vectors and scalars. The translator has checked the types of the arguments. */

export function call(node: Call, args: readonly Operand[], nowMs: number): Operand {
  const vector = (index: number) => asVector(args[index] ?? { vector: [] })
  const scalars = args.map((one) => ('scalar' in one ? one.scalar : Number.NaN))
  switch (node.fn) {
    case 'time':
      return { scalar: nowMs / 1000 }
    case 'vector':
      return { vector: vector(0) }
    case 'scalar':
      return { scalar: vector(0).length === 1 ? (vector(0)[0]?.value ?? Number.NaN) : Number.NaN }
    case 'absent':
      return { vector: vector(0).length === 0 ? [{ labels: node.labels, value: 1 }] : [] }
    case 'histogram_quantile':
      return { vector: histogramQuantiles(scalars[0] ?? Number.NaN, vector(1)) }
    case 'label_replace':
    case 'label_join':
      return { vector: distinct(vector(0).map((one) => ({ ...one, labels: relabelled(node, one.labels) }))) }
    default: {
      const apply: (...values: number[]) => number | null = valueFunctions[node.fn]
      return {
        vector: vector(0).flatMap((one) => {
          const value = apply(one.value, ...scalars.slice(1))
          return value === null ? [] : [{ ...one, value }]
        }),
      }
    }
  }
}

function histogramQuantiles(quantile: number, buckets: readonly Measured[]): Measured[] {
  const groups = new Map<string, { labels: Labels; cumulative: Map<number, number> }>()
  for (const bucket of buckets) {
    const bound = Number(bucket.labels.le?.replace('Inf', 'Infinity'))
    if (Number.isNaN(bound)) continue
    const labels = pick(bucket.labels, ['le'], false)
    const group = groups.get(labelsKey(labels)) ?? { labels, cumulative: new Map<number, number>() }
    groups.set(labelsKey(labels), group)
    group.cumulative.set(bound, (group.cumulative.get(bound) ?? 0) + bucket.value)
  }
  const isInRange = quantile >= 0 && quantile <= 1
  return [...groups.values()].map(({ labels, cumulative }) => ({
    labels,
    value: isInRange ? quantileOf(quantile, cumulative) : Math.sign(quantile) * Number.POSITIVE_INFINITY,
  }))
}

type Relabelling = Extract<Call, { texts: string[] }>
const regexes = new WeakMap<Relabelling, LinearRegex>()
/** Label values are cut to this length, because nested function calls can make them grow exponentially. */
const maxLabelLength = 4_000

function relabelled(node: Relabelling, labels: Labels): Labels {
  const [name = '', text = '', ...rest] = node.texts
  const set = (value: string) => withLabel(labels, name, value.slice(0, maxLabelLength))
  if (node.fn === 'label_join') return set(rest.map((source) => labelOf(labels, source)).join(text))
  const [source = '', pattern = ''] = rest
  const regex = regexes.get(node) ?? compileLinearRegex(`^(?:${pattern})$`)
  regexes.set(node, regex)
  const value = labelOf(labels, source)
  return regex.matches(value) ? set(regex.replaceAll(value, text)) : labels
}
