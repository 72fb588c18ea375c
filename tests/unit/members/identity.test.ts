import { expect, it } from 'vitest'
import { findMember, joinSources, memberIdOf } from '@/lib/members/identity'

const source = (facts) => ({ ids: [], ...facts })
const stream = (path: string, fromMs: number, peers = []) => ({ path, fromMs, toMs: fromMs + 60_000, peers })
const summary = (sources) =>
  joinSources(sources.map(source))
    .map(({ name, sources, isMember }) => `${name} ${sources.length}${isMember ? '' : ' unmatched'}`)
    .sort()

it('reads an ID in every notation', () => {
  const forms = [memberIdOf('00AB'), memberIdOf('0xab'), memberIdOf('171', 'decimal')]
  expect(forms).toEqual(['ab', 'ab', 'ab'])
  for (const text of ['', '0', 'm1', '1'.repeat(17)]) expect(memberIdOf(text)).toBeUndefined()
})

it.each([
  [
    'a replaced member by its name',
    [
      { ids: ['1'], name: 'a' },
      { ids: ['2'], name: 'a' },
    ],
    ['a 2'],
  ],
  [
    'no two members with one name whose logs are from the same time',
    [
      { ids: ['1'], name: 'a', clientUrls: ['http://h1:1'], stream: stream('x', 0) },
      { ids: ['2'], name: 'a', clientUrls: ['http://h2:1'], stream: stream('y', 0) },
      { name: 'a', clientUrls: ['http://h2:1'] },
      { name: 'a' },
    ],
    ['a 1 unmatched', 'a@h1:1 1', 'a@h2:1 2'],
  ],
  [
    'no two listed members with one name',
    [
      { ids: ['1'], name: 'a', clientUrls: ['http://localhost:1'], peerUrls: ['http://h1:2'] },
      { ids: ['2'], name: 'a', clientUrls: ['http://localhost:1'], peerUrls: ['http://h2:2'] },
    ],
    ['a@h1:2 1', 'a@h2:2 1'],
  ],
  [
    'no two IDs by their address',
    [
      { ids: ['1'], target: 'localhost:1' },
      { ids: ['2'], target: 'localhost:1' },
    ],
    ['2 1', 'localhost:1 1'],
  ],
  [
    'a target by the host of a peer URL',
    [
      { ids: ['1'] },
      { ids: ['1'], peerUrls: ['https://[fd00::1]:2380'], isHearsay: true },
      { target: '[fd00::1]:9979' },
    ],
    ['[fd00::1]:9979 3'],
  ],
  [
    'no target whose host has two members',
    [
      { ids: ['1'], name: 'a', clientUrls: ['http://h:1'] },
      { ids: ['2'], name: 'b', clientUrls: ['http://h:2'] },
      { target: 'h:3' },
    ],
    ['a 1', 'b 1', 'h:3 1 unmatched'],
  ],
  ['no targets of one host to each other', [{ target: 'h:1' }, { target: 'h:2' }], ['h:1 1', 'h:2 1']],
  [
    'no members through a name that a peer was configured with',
    [
      { ids: ['1'], name: 'a' },
      { ids: ['1'], name: 'b', isHearsay: true },
      { ids: ['2'], name: 'b' },
    ],
    ['a 2', 'b 1'],
  ],
  [
    'the older parts of a log to the part with a name',
    [{ stream: stream('x', 0) }, { stream: stream('x', 60_000), name: 'a' }, { ids: ['1'], name: 'a' }],
    ['a 3'],
  ],
  [
    'no log to a peer that it mentions',
    [
      { ids: ['1'], name: 'a' },
      { hint: 'a', stream: stream('a', 0, ['1']) },
    ],
    ['a 1', 'unidentified-1 1'],
  ],
  [
    'no files that were written at the same time',
    [{ ids: ['1'], stream: stream('x', 0) }, { stream: stream('x', 0) }],
    ['1 1', 'unidentified-1 1 unmatched'],
  ],
  [
    'no second target that may scrape a known member',
    [{ ids: ['1'], target: '10.0.0.1:2379' }, { target: 'cp1:2381' }],
    ['10.0.0.1:2379 1', 'cp1:2381 1 unmatched'],
  ],
  ['no name to an ID, and counts only one of them', [{ ids: ['1'] }, { name: 'a' }], ['1 1', 'a 1 unmatched']],
])('joins %s', (_, sources, expected) => {
  expect(summary(sources)).toEqual(expected)
  if (!expected.includes('localhost:1 1')) expect(summary(sources.toReversed())).toEqual(expected)
})

it('finds a member by its ID first, and then by its place', () => {
  const members = ['a', 'b'].map((name, at) => ({
    ids: [String(at + 1)],
    name,
    clientUrls: [`https://10.0.0.${at}:2379`],
  }))
  const find = (facts) => findMember(source(facts), members)?.name
  expect(find({ ids: ['2'], target: '10.0.0.0:2379' })).toBe('b')
  expect(find({ ids: ['9'], target: '10.0.0.0:2381' })).toBe('a')
  expect(find({ target: '10.1.1.1:9979', pod: 'etcd-b' })).toBe('b')
  expect(find({ target: '10.1.1.1:9979' })).toBeUndefined()
})
