import { expect, it } from 'vitest'
import {
  groupClusters,
  labelsOf,
  selectedLabelValues,
  withLabels,
  withLabelValues,
} from '@/app/_screens/overview/clusterLabels'
import type { Cluster } from '@/lib/contract'

const named = (name: string, labels: Record<string, string>) => ({ name, labels }) as unknown as Cluster
const clusters = [
  named('a', { environment: 'production', region: 'eu' }),
  named('b', { environment: 'staging', region: 'eu' }),
  named('c', { environment: 'production' }),
  named('d', {}),
]
const names = (some: readonly Cluster[]) => some.map(({ name }) => name).join('')

it('lists every label with the number of clusters per value', () => {
  expect(labelsOf(clusters)).toEqual([
    {
      name: 'environment',
      values: [
        { value: 'production', count: 2 },
        { value: 'staging', count: 1 },
      ],
    },
    { name: 'region', values: [{ value: 'eu', count: 2 }] },
  ])
})

it.each([
  [[], 'abcd'],
  [['environment=production'], 'ac'],
  [['environment=production', 'environment=staging'], 'abc'],
  [['environment=production', 'region=eu'], 'a'],
  [['region'], 'ab'],
])('filters by %j to clusters %s', (filters, expected) => {
  expect(names(withLabels(clusters, filters))).toBe(expected)
})

it('keeps the filters of other labels when one label changes', () => {
  const filters = withLabelValues(['region=eu', 'environment=staging'], 'environment', ['production', 'a=b'])
  expect(filters).toEqual(['region=eu', 'environment=production', 'environment=a=b'])
  expect(selectedLabelValues('environment', filters)).toEqual(['production', 'a=b'])
})

it('sorts groups by label value, with unlabelled clusters last', () => {
  expect(groupClusters(clusters, 'environment').map(({ title, clusters: some }) => [title, names(some)])).toEqual([
    ['production', 'ac'],
    ['staging', 'b'],
    [null, 'd'],
  ])
  expect(groupClusters(clusters, null)).toEqual([{ title: null, clusters }])
})
