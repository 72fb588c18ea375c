import { expect, it } from 'vitest'
import { scrapedAlarmSamples } from '@/lib/collector/members/metrics/clusterSamples'

it.each([
  ['one member reports it', [0, 1], [1]],
  ['every member reports its end', [0, 0], [0]],
  ['no member reports it', [], []],
])('stores an alarm if %s', (_, values, expected) => {
  const series = values.map((value) => ({ labels: { server_id: 'a1', alarm_type: 'CORRUPT' }, value }))
  const labels = { member: 'm1', member_id: 'a1', type: 'CORRUPT' }
  expect(scrapedAlarmSamples([{ id: 'a1', name: 'm1' }], series)).toMatchObject(
    expected.map((value) => ({ metric: 'etcdscope_alarm', labels, value })),
  )
})
