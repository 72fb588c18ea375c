import { expect, it } from 'vitest'
import { sizesOf } from '@/lib/history/members/clusterItem'
import { quotaForecast } from '@/lib/history/members/quota'
import { clusterRow, emptyRecord, fakeReader } from '../../support/fakes/fakeReader'
import { member } from '../ui/membersFixtures'

const minute = 60_000
const mib = 1024 * 1024
const sized = (id: string, size: number, quota: number | null) =>
  member(id, { dbSizeBytes: size * mib, quotaBytes: quota && quota * mib })

it.each([
  ['the largest member', [sized('a', 1, 16), sized('b', 32, 256)], [32, 256]],
  ['a small member with a small quota', [sized('a', 12, 16), sized('b', 32, 256)], [12, 16]],
  ['a member whose quota is unknown', [sized('a', 1, 16), sized('b', 15, null)], [15, 16]],
])('reports the size and the quota of the fullest member, if that is %s', (_, members, [size, quota]) => {
  expect(sizesOf(members)).toMatchObject({ dbSizeBytes: size * mib, quotaBytes: quota * mib })
})

it.each([256, 64])(
  'forecasts when a file that grows by 1 MiB a minute reaches its own quota of %i MiB',
  async (quota) => {
    const members = [sized('a', 1, 16), sized('b', 30, quota)]
    const points = Array.from({ length: 31 }, (_, at) => [at * minute, at * mib] as const)
    const series = async () => [{ labels: { member: members[1].name, member_id: members[1].id }, points }]
    const reader = { ...fakeReader(emptyRecord()), series }
    const { fullAt } = await quotaForecast(reader, clusterRow(), 16 * mib, 30 * minute, members)
    expect(Date.parse(fullAt)).toBe(quota * minute)
  },
)
