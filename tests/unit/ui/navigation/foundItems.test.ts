import { describe, expect, it } from 'vitest'
import { type ClusterResults, groupResults, namedFirst } from '@/app/_ui/frame/groupResults'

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

describe('the order of the groups', () => {
  const event = (name: string) => ({ ...object(name), key: `/registry/events/shop/${name}`, resource: 'events' })
  function labelsFor(text: string, ...objects: ReturnType<typeof object>[]) {
    const { live, gone, events } = groupResults([found('a', ...objects)], text, 0)
    return namedFirst([...live, gone, events], text).flatMap(({ items }) => items.map(({ label }) => label))
  }

  it('puts the named object first, even if it was deleted, and folds its Events', () => {
    const objects = [object('flags-old'), event('flags.17a'), event('flags.17b'), object('flags', false)]
    expect(labelsFor('flags', ...objects)).toEqual(['flags', 'flags-old', 'Events with “flags”'])
    expect(labelsFor('flag', ...objects)).toEqual(['flags-old', 'flags', 'Events with “flag”'])
  })

  it('lists an Event that is named exactly', () => {
    expect(labelsFor('flags.17a', event('flags.17a'))).toEqual(['flags.17a'])
  })
})

it('heads a revision with its number, however it was typed', () => {
  const search = {
    objects: [],
    incidents: [],
    changes: [{ ...key('/a'), revision: '3067', at: '2026-01-01T00:00:00Z' }],
  }
  expect(groupResults([{ cluster: 'a', search, workloads: [] }], 'rev 3067', 0).live[0].heading).toBe('Revision 3067')
})
