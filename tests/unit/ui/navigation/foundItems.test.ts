import { describe, expect, it } from 'vitest'
import { type ClusterResults, groupResults } from '@/app/_ui/frame/groupResults'

const key = (text: string) => ({ key: text, resource: null, namespace: null, name: null, isLive: true })
const object = (name: string, isLive = true) => ({
  key: `/registry/configmaps/shop/${name}`,
  resource: 'configmaps',
  namespace: 'shop',
  name,
  isLive,
})
const found = (
  cluster: string,
  ...objects: (ReturnType<typeof key> | ReturnType<typeof object>)[]
): ClusterResults => ({
  cluster,
  search: { objects, changes: [], incidents: [] } as never,
  workloads: [],
})

describe('search results from several clusters', () => {
  const { live, gone } = groupResults(
    [found('a', key('/app/flags/x'), key('/app/flags/y')), found('b', object('flags'), object('flags-old', false))],
    'flags',
    0,
  )
  const listed = live.find(({ heading }) => heading === 'Objects and keys')?.items ?? []

  it('lists an exact name match first, with its namespace and cluster', () => {
    expect(listed.map(({ label }) => label)).toEqual(['flags', '/app/flags/x', '/app/flags/y'])
    expect(listed[0]?.note).toContain('shop, b')
    expect(listed[0]?.href).toMatch(/^\/c\/b\/history\/object/)
  })

  it('lists deleted objects separately', () => {
    expect(gone.items.map(({ label, faded }) => [label, faded])).toEqual([['flags-old', true]])
  })
})
