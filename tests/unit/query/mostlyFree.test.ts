import { expect, it } from 'vitest'
import { prepareMembersSummary } from '@/app/_screens/members/prepareMembersSummary'
import { clusterHealth, formatHealthWithCount } from '@/lib/format/clusterHealth'
import { quotaStatus } from '@/lib/format/clusterStatus'
import { mostlyFreeOf } from '@/lib/history/members/mostlyFree'
import { clusterOf, member, NOW_MS, threeMembers, unreachableMember } from '../ui/membersFixtures'

const mostlyFree = { dbSizeBytes: 1_940, dbSizeInUseBytes: 116, version: '3.5.37' }
const fullAt = new Date(NOW_MS + 30_000).toISOString()

const clusterWith = (members, forecast = {}) =>
  clusterOf(members, {
    dbSizeBytes: 1_940,
    quota: { fullAt: null, mainPrefix: null, ...forecast, mostlyFree: mostlyFreeOf(members) },
  })

it.each([
  ['with two healthy peers', [member('a', mostlyFree), member('c')], 'Defragment etcd-a: 94% of its file is free'],
  [
    'with a peer that is down',
    [member('a', mostlyFree), unreachableMember('c')],
    'First restore etcd-c, or pausing another member costs the quorum. Defragment etcd-a: 94% of its file is free',
  ],
  [
    'whose version can lose writes afterwards',
    [member('a', { ...mostlyFree, version: '3.6.17' }), member('c')],
    'On etcd 3.6.17, a power failure soon after a defragmentation can lose writes, so run `sync` on the host after each one. Defragment etcd-a: 94% of its file is free',
  ],
  ['that is down', [{ ...unreachableMember('a'), ...mostlyFree }, member('c')], 'at 97% of its quota'],
  ['whose data differs', [member('a', { ...mostlyFree, agrees: false }), member('c')], 'at 97% of its quota'],
])('describes the mostly free file of a member %s', (_, members, label) => {
  expect(quotaStatus(clusterWith([...members, member('b')]), NOW_MS)).toEqual({ tone: 'critical', label })
})

it('ignores a small file', () => {
  expect(mostlyFreeOf([member('a', { dbSizeBytes: 400, dbSizeInUseBytes: 10 })])).toBeUndefined()
})

it('advises the defragmentation instead of a forecast', () => {
  const cluster = clusterWith([member('a', mostlyFree), member('b'), member('c')], { fullAt })
  expect(clusterHealth(cluster, NOW_MS).detail).toBe('Defragment etcd-a: 94% of its file is free')
})

it('keeps the member count beside a forecast, and states it once', () => {
  const members = threeMembers()
  const cluster = clusterWith(members, { fullAt })
  expect(formatHealthWithCount(cluster, NOW_MS)).toMatch(/^Database full in .*\. 3 of 3 members healthy$/)
  const { notes } = prepareMembersSummary({
    cluster,
    members,
    leaderChanges: [],
    changes: [],
    rangeLabel: '',
    nowMs: NOW_MS,
  })
  expect(notes).toContain('3 of 3 members healthy')
  expect(formatHealthWithCount(clusterWith(members), NOW_MS)).toBe('3 of 3 members healthy, tolerates 1 failure')
})
