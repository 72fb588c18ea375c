import { expect, it } from 'vitest'
import { scrapedAlarmSamples } from '@/lib/collector/members/metrics/clusterSamples'

it.each([
  ['it is raised', ['raised'], [1]],
  ['it has ended', ['cleared'], [0]],
  ['it is not confirmed yet', ['inherited'], []],
  ['no member reports it', [], []],
])('stores an alarm if %s', (_, states, expected) => {
  const alarms = states.map((state) => ({ alarm: { memberId: 'a1', type: 'CORRUPT' }, state }))
  const labels = { member: 'm1', member_id: 'a1', type: 'CORRUPT' }
  expect(scrapedAlarmSamples([{ id: 'a1', name: 'm1' }], alarms)).toMatchObject(
    expected.map((value) => ({ metric: 'etcdscope_alarm', labels, value })),
  )
})
