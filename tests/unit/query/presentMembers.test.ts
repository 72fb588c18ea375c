import { expect, it } from 'vitest'
import { healthOf } from '@/lib/contract'
import { presentMembers } from '@/lib/history/members/presentMembers'
import { memberStates } from '@/lib/query/members/memberStates'
import { clusterRow } from '../../support/fakes/fakeReader'
import { liveStatus } from '../../support/history/liveStatus'
import { member } from '../ui/membersFixtures'

const nowMs = Date.parse('2026-01-01T12:00:00Z')
const from = new Date(nowMs - 60_000).toISOString()
const silent = (host: string) => ({ healthy: false, latencyMs: null, clientUrls: [`http://${host}:2379`] })
const [remote, local] = [silent('10.0.0.1'), silent('localhost')]

function rowOf(given: object[]) {
  const members = given.map((one, at) => ({ ...member('abc'[at]), ...one }))
  return clusterRow({ snapshot: liveStatus(nowMs, { members }) })
}

/** Has an open incident with a lasting fault of this kind. */
function readerWith(kind: string | null) {
  const faults = [{ id: 'fault', kind, title: '', members: ['etcd-a'], from, to: null }]
  const diagnosis = { title: '', severity: 'critical', causes: [], faults }
  const incident = { id: 'a', fromMs: nowMs - 60_000, toMs: nowMs, isOpen: true, diagnosis }
  return { incidents: async () => (kind ? [incident] : []) }
}

it.each([
  ['all are silent', [remote, remote, remote], null, 'unknown unknown unknown'],
  ['one was down before all fell silent', [remote, remote, remote], 'down', 'unknown unknown unknown'],
  ['the incident shows a lost quorum', [remote, remote, remote], 'quorum', 'unhealthy unhealthy unhealthy'],
  ['another member responds', [remote, remote, { healthy: false }], null, 'unhealthy unhealthy unhealthy'],
  ['the only member is silent', [remote], null, 'unknown'],
  ['the only member refuses connections', [remote], 'down', 'unhealthy'],
  ['the refusing address can be a tunnel', [local], 'down', 'unknown'],
])('judges the members if %s', async (_, given, kind, health) => {
  const found = await presentMembers({ reader: readerWith(kind), nowMs }, rowOf(given))
  expect(found.members.map(healthOf).join(' ')).toBe(health)
})

it.each([
  [null, 0, ['leader']],
  ['down', 0, ['leader', 'down']],
  [null, 3_600_000, ['leader', 'down']],
])(
  'agrees with the timeline of a single member, given the fault %s and a silence %d ms ago',
  async (kind, agoMs, states) => {
    const endMs = nowMs - agoMs
    const row = rowOf([remote])
    const lane = { memberId: row.snapshot.document.members[0].id, name: 'etcd-a', term: 2n }
    const rows = [
      { ...lane, state: 'leader', fromMs: endMs - 120_000, toMs: endMs - 60_000 },
      { ...lane, state: 'down', fromMs: endMs - 60_000, toMs: endMs },
    ]
    const reader = { ...readerWith(kind), cluster: async () => row, memberStates: async () => rows }
    const { items } = await memberStates({ reader, nowMs }, { cluster: row.name, from: '-2h', to: 'now' })
    expect(items.map(({ state }) => state)).toEqual(states)
  },
)
