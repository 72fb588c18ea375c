import type { Cluster } from '@/lib/contract'
import { hasLabels, labelText } from '@/lib/core/cluster/clusterLabels'
import { groupBy } from '@/lib/core/groupBy'

export interface LabelValues {
  readonly name: string
  readonly values: readonly { readonly value: string; readonly count: number }[]
}

/** Lists every label with its values, and the number of clusters that have each value. */
export function labelsOf(clusters: readonly Cluster[]): readonly LabelValues[] {
  const counts = new Map<string, Map<string, number>>()
  for (const { labels } of clusters) {
    for (const [name, value] of Object.entries(labels)) {
      const values = counts.get(name) ?? new Map<string, number>()
      counts.set(name, values.set(value, (values.get(value) ?? 0) + 1))
    }
  }
  const byText = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]) => (a < b ? -1 : 1)
  return [...counts]
    .sort(byText)
    .map(([name, values]) => ({ name, values: [...values].sort(byText).map(([value, count]) => ({ value, count })) }))
}

export const withLabels = (clusters: readonly Cluster[], labelFilters: readonly string[]): readonly Cluster[] =>
  labelFilters.length === 0 ? clusters : clusters.filter(({ labels }) => hasLabels(labels, labelFilters))

/** Returns the values that the `name=value` filters select for one label. */
export const selectedLabelValues = (name: string, labelFilters: readonly string[]): readonly string[] =>
  labelFilters.filter((text) => text.startsWith(`${name}=`)).map((text) => text.slice(name.length + 1))

export function withLabelValues(
  labelFilters: readonly string[],
  name: string,
  values: readonly string[],
): readonly string[] {
  return [
    ...labelFilters.filter((text) => !text.startsWith(`${name}=`)),
    ...values.map((value) => labelText(name, value)),
  ]
}

export interface ClusterGroup {
  /** Null if the clusters are not grouped, or do not have the label. */
  readonly title: string | null
  readonly clusters: readonly Cluster[]
}

/** Groups clusters by the value of a label. Clusters without the label come last. */
export function groupClusters(clusters: readonly Cluster[], label: string | null): readonly ClusterGroup[] {
  if (label === null) return [{ title: null, clusters }]
  return [...groupBy(clusters, ({ labels }) => labels[label] ?? null)]
    .sort(([a], [b]) => (a === null ? 1 : b === null ? -1 : a < b ? -1 : 1))
    .map(([title, inside]) => ({ title, clusters: inside }))
}
