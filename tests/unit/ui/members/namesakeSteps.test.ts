import { expect, it } from 'vitest'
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
