import { describe, expect, it } from 'vitest'
import { ObjectStream } from '@/lib/apiserver'
import { parseWatchLine } from '@/lib/apiserver/parseObject'

const pods = { group: '', version: 'v1', plural: 'pods', kind: 'Pod', namespaced: true, shortNames: [] }

function line(type: 'ADDED' | 'MODIFIED' | 'DELETED', revision: number, name = 'web', more = '') {
  const text = `{"type":"${type}","object":{"kind":"Pod","metadata":{"name":"${name}","namespace":"shop","resourceVersion":"${revision}"}${more}}}`
  const parsed = parseWatchLine(text)
  if (parsed.type === 'BOOKMARK' || parsed.type === 'ERROR') throw new Error('no change')
  return parsed
}

const stream = (known: [string, { modRevision: bigint; createRevision: bigint; version: bigint }][] = []) =>
  new ObjectStream(pods, '/registry/pods/', 100n, known)

describe('ObjectStream', () => {
  it('produces etcd keys, and values without the resourceVersion', () => {
    expect(stream().accept(line('ADDED', 101))).toEqual({
      type: 'put',
      key: Buffer.from('/registry/pods/shop/web'),
      value: Buffer.from('{"kind":"Pod","metadata":{"name":"web","namespace":"shop"}}'),
      modRevision: 101n,
      createRevision: 101n,
      version: 1n,
      leaseId: 0n,
    })
  })

  it('counts versions only if the creation was seen', () => {
    const objects = stream([['shop/old', { modRevision: 50n, createRevision: 0n, version: 0n }]])
    expect(objects.accept(line('ADDED', 101))).toMatchObject({ version: 1n, createRevision: 101n })
    expect(objects.accept(line('MODIFIED', 102))).toMatchObject({ version: 2n, createRevision: 101n })
    expect(objects.accept(line('MODIFIED', 103, 'old'))).toMatchObject({ version: 0n, createRevision: 0n })
    expect(objects.accept(line('DELETED', 104))).toMatchObject({ type: 'delete', version: 0n, createRevision: 0n })
    expect(objects.accept(line('ADDED', 105))).toMatchObject({ version: 1n, createRevision: 105n })
  })

  it('does not count the newest revision as complete before a bookmark, because more events may follow', () => {
    const objects = stream()
    objects.accept(line('DELETED', 110, 'a'))
    expect(objects.frontier).toBe(109n)
    objects.bookmark(110n)
    expect(objects.frontier).toBe(110n)
  })

  it('drops repeated events but delivers the rest of an interrupted revision', () => {
    const objects = stream([
      ['shop/a', { modRevision: 90n, createRevision: 90n, version: 1n }],
      ['shop/b', { modRevision: 90n, createRevision: 90n, version: 1n }],
    ])
    expect(objects.accept(line('DELETED', 110, 'a'))).not.toBeNull()
    // The watch was interrupted here and restarts at 109.
    expect(objects.accept(line('DELETED', 110, 'a'))).toBeNull()
    expect(objects.accept(line('DELETED', 110, 'b'))).not.toBeNull()
  })

  it('drops events that are already recorded', () => {
    const objects = stream([['shop/web', { modRevision: 120n, createRevision: 101n, version: 3n }]])
    expect(objects.accept(line('MODIFIED', 120))).toBeNull()
    expect(objects.accept(line('MODIFIED', 121))).toMatchObject({ version: 4n })
  })
})

it('ignores objects outside the scope during a re-list', () => {
  const objects = new ObjectStream(pods, '/registry/pods/', 100n, [], (key) => !String(key).endsWith('/excluded'))
  objects.accept(line('ADDED', 101, 'excluded'))
  expect([...objects.deleteUnlisted(new Set(), 200n)]).toEqual([])
  const isChanged = (name) => objects.isChanged({ namespace: 'shop', name, revision: 5n }, new Set())
  expect(isChanged('excluded')).toBe(false)
  expect(isChanged('web')).toBe(true)
})
