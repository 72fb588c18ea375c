import { expect, it } from 'vitest'
import { healthOf } from '@/lib/contract'
import { presentMembers } from '@/lib/history/members/presentMembers'
import { clusterRow } from '../../support/fakes/fakeReader'
import { liveStatus } from '../../support/history/liveStatus'
import { member } from '../ui/membersFixtures'

const nowMs = Date.parse('2026-01-01T12:00:00Z')
const from = new Date(nowMs - 60_000).toISOString()
const silent = (host: string) => ({ healthy: false, latencyMs: null, clientUrls: [`http://${host}:2379`] })
const [remote, local] = [silent('10.0.0.1'), silent('localhost')]

it.each([
  ['all are silent', [remote, remote, remote], null, 'unknown unknown unknown'],
  ['one was down before all fell silent', [remote, remote, remote], 'down', 'unknown unknown unknown'],
  ['the incident shows a lost quorum', [remote, remote, remote], 'quorum', 'unhealthy unhealthy unhealthy'],
  ['another member responds', [remote, remote, { healthy: false }], null, 'unhealthy unhealthy unhealthy'],
  ['the only member is silent', [remote], null, 'unknown'],
  ['the only member refuses connections', [remote], 'down', 'unhealthy'],
  ['the refusing address can be a tunnel', [local], 'down', 'unknown'],
])('judges the members if %s', async (_, given, kind, health) => {
  const members = given.map((one, at) => ({ ...member('abc'[at]), ...one }))
  const row = clusterRow({ snapshot: liveStatus(nowMs, { members }) })
  const faults = [{ id: 'fault', kind, title: '', members: ['etcd-a'], from, to: null }]
  const diagnosis = { title: '', severity: 'critical', causes: [], faults }
  const incidents = async () =>
    kind ? [{ id: 'a', fromMs: nowMs - 60_000, toMs: nowMs, isOpen: true, diagnosis }] : []
  const found = await presentMembers({ reader: { incidents }, nowMs }, row)
  expect(found.members.map(healthOf).join(' ')).toBe(health)
})
