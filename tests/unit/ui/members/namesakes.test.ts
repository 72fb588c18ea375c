import { expect, it } from 'vitest'
import { shortNames } from '@/app/_screens/members/memberNames'
import { withDisplayNames } from '@/lib/core/cluster/memberName'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { clusterOf, threeMembers } from '../membersFixtures'

it('names the host of a step if all members have one name and one client URL', () => {
  const members = withDisplayNames(
    threeMembers().map((one, at) => ({
      ...one,
      name: 'default',
      clientUrls: ['http://localhost:2379'],
      peerUrls: [`http://10.0.0.${at + 1}:2380`],
    })),
  )
  const texts = maintenanceProcedures(clusterOf(members), members).flatMap(({ steps }) => steps.map(({ text }) => text))
  for (const host of [1, 2, 3])
    expect(texts).toContainEqual(expect.stringMatching(`^Defragment .*default@10.0.0.${host}:2380`))
})

it.each([
  [
    ['default@10.0.0.11:2379', 'default@10.0.0.12:2379'],
    ['10.0.0.11', '10.0.0.12'],
  ],
  [
    ['default@[::1]:2379', 'default@[::1]:2479'],
    [':2379', ':2479'],
  ],
  [
    ['kv', 'kv2@10.0.0.2:2379', 'kv2@10.0.0.3:2379'],
    ['kv', 'kv2@10.0.0.2:2379', 'kv2@10.0.0.3:2379'],
  ],
])('shortens %j for a legend', (names, short) => expect(shortNames(names)).toEqual(short))
