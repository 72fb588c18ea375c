import { expect, it } from 'vitest'
import { DirectAlerts } from '@/lib/alerts/notify/directAlerts'
import { channelInput } from '@/lib/contract'
import { lowSpace } from '@/lib/runtime/watchStorage'

const channel = (name: string, more = {}) => ({
  ...channelInput.parse({ name, target: { kind: 'webhook', url: 'https://hooks.example/' }, ...more }),
  id: name,
  fault: null,
})
const disk = (freeGiB: number, sizeGiB: number) =>
  lowSpace({ bsize: 2 ** 30, bavail: freeGiB, blocks: sizeGiB }, '/data')

it('warns when less than 10% and less than 2 GiB of the disk is free', () => {
  expect([disk(1, 20), disk(1, 5), disk(50, 1000)].map(({ length }) => length)).toEqual([1, 0, 0])
})

it('retries with the same key, repeats, resolves, and respects channel filters', async () => {
  const sent: { key: string; text: string }[] = []
  let ok = false
  const deliver = async ({ name }, { key, notification }) => {
    sent.push({ key, text: `${name} ${notification.reason}` })
    return { ok }
  }
  const alerts = new DirectAlerts({ instance: 'host', externalUrl: '', deliver, log: () => undefined })
  const channels = [
    channel('all', { repeatIntervalMs: 3_600_000 }),
    channel('pager', { minSeverity: 'critical' }),
    channel('team', { matchers: [{ name: 'cluster', value: 'prod' }] }),
    channel('off', { enabled: false }),
  ]
  await alerts.update(disk(1, 20), channels, 0)
  ok = true
  for (const nowMs of [10_000, 20_000, 3_700_000]) await alerts.update(disk(1, 20), channels, nowMs)
  for (const nowMs of [3_710_000, 3_720_000]) await alerts.update([], channels, nowMs)
  expect(sent.map(({ text }) => text)).toEqual(['all firing', 'all firing', 'all repeat', 'all resolved'])
  expect(new Set(sent.map(({ key }) => key)).size).toBe(3)
})
