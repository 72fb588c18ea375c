import { expect, it } from 'vitest'
import { attribute } from '@/lib/audit/attribution/attribute'
import { type RecordedChange, versionsOf } from '@/lib/audit/attribution/versions'
import { configMapRequest, type EventOptions } from '../../support/history/auditEvents'

const startMs = Date.parse('2026-01-05T09:00:00Z')
type Change = [op: RecordedChange['op'], recordedMs: number, manager: string | null, name?: string, origin?: 'resync']
type Request = [user: string, verb: string, atMs: number, more?: Partial<EventOptions>]

/** Returns the certainty and the candidate users of each change. The changes get the revisions 40, 41 and so on. */
async function authors(changes: Change[], requests: Request[]): Promise<string[]> {
  const versions = versionsOf(
    changes.map(([op, atMs, manager, name = 'menu', origin = 'watch' as const], index) => ({
      revision: BigInt(40 + index),
      op,
      manager,
      name,
      atMs: startMs + atMs,
      fingerprint: null,
      summary: null,
      ...({ resource: 'configmaps', namespace: 'shop', significance: 'spec' } as const),
      ...({ atSource: 'observed', origin } as const),
    })),
  )
  const stored = requests.map(([user, verb, atMs, more], place) => ({
    page: 1,
    place,
    request: configMapRequest({ user, verb, atMs: startMs + atMs, ...more }),
  }))
  const found = await attribute(versions, stored, async () => ({}))
  return found
    .sort((a, b) => Number(a.revision - b.revision))
    .map(({ certainty, candidates }) => {
      const users = candidates.map(({ request }) => request.user).sort()
      return users.length === 0 ? 'none' : `${certainty} ${users.join(' ')}`
    })
}

const created: Change = ['create', -9_000, 'robot-cli']
const kubectl = { agent: 'kubectl' }

it.each<[string, Change[], Request[], string[]]>([
  [
    'a no-op update by another client is not the author',
    [created, ['update', 80, 'mira-cli']],
    [
      ['robot', 'update', 0, { replaces: 40 }],
      ['mira', 'patch', 60],
    ],
    ['none', 'likely mira'],
  ],
  [
    'a possible no-op by the same client is a candidate',
    [created, ['update', 80, 'kubectl']],
    [
      ['otto', 'update', 0, { replaces: 40, ...kubectl }],
      ['mira', 'patch', 60, kubectl],
    ],
    ['none', 'oneOf mira otto'],
  ],
  [
    'one late change does not make the later changes of its object ambiguous',
    [created, ['update', 3_000, null], ['update', 21_020, null]],
    [
      ['mira', 'patch', 0],
      ['otto', 'patch', 20_000],
      ['mira', 'patch', 21_000],
    ],
    ['none', 'likely mira', 'likely mira'],
  ],
  [
    'logged responses distinguish a no-op from the write',
    [created, ['update', 80, 'kubectl']],
    [
      ['otto', 'patch', 0, { returns: 40, ...kubectl }],
      ['mira', 'patch', 60, { returns: 41, ...kubectl }],
    ],
    ['none', 'exact mira'],
  ],
  [
    'a no-op is not the author of a change whose request is missing',
    [created, ['update', 80, 'mira-cli']],
    [['robot', 'update', 0, { replaces: 40 }]],
    ['none', 'none'],
  ],
  [
    'a rejected request is not an author',
    [created, ['update', 80, 'mira-cli']],
    [['mira', 'patch', 60, { code: 409 }]],
    ['none', 'none'],
  ],
  [
    'changes that were recorded late keep their authors',
    [
      ['create', 2_600, 'mira-cli'],
      ['update', 2_600, 'otto-cli'],
    ],
    [
      ['mira', 'create', 0],
      ['otto', 'patch', 110],
    ],
    ['exact mira', 'likely otto'],
  ],
  [
    'the field manager separates concurrent generateName requests',
    [
      ['create', 30, 'mira-cli', 'bun-x7k2p'],
      ['create', 30, 'otto-cli', 'pie-q4m9z'],
    ],
    [
      ['otto', 'create', 1, { name: '' }],
      ['mira', 'create', 2, { name: '' }],
    ],
    ['likely mira', 'likely otto'],
  ],
  [
    'indistinguishable concurrent requests are candidates for both changes',
    [
      ['create', 30, 'kubectl', 'bun-x7k2p'],
      ['create', 30, 'kubectl', 'pie-q4m9z'],
    ],
    [
      ['otto', 'create', 1, { name: '', ...kubectl }],
      ['mira', 'create', 2, { name: '', ...kubectl }],
    ],
    ['oneOf mira otto', 'oneOf mira otto'],
  ],
  [
    'a deletion without its body may have been a dry run',
    [created, ['delete', 160, null]],
    [
      ['otto', 'delete', 0],
      ['mira', 'deletecollection', 140, { name: '' }],
    ],
    ['none', 'oneOf mira otto'],
  ],
  [
    'a dry run in the body of a deletion is not a candidate',
    [created, ['delete', 160, null]],
    [
      ['otto', 'delete', 0, { deleteOptions: { dryRun: ['All'] } }],
      ['mira', 'delete', 140, { deleteOptions: {} }],
    ],
    ['none', 'exact mira'],
  ],
  [
    'a re-listed value lists every user who wrote during the gap',
    [created, ['update', 9_000, 'mira-cli', 'menu', 'resync']],
    [
      ['otto', 'patch', 0],
      ['mira', 'patch', 3_000],
    ],
    ['none', 'oneOf mira otto'],
  ],
  ['a named creation is exact', [['create', 20, 'mira-cli']], [['mira', 'create', 0]], ['exact mira']],
])('%s', async (_name, changes, requests, expected) => {
  expect(await authors(changes, requests)).toEqual(expected)
  expect(await authors(changes, requests.toReversed())).toEqual(expected)
})
