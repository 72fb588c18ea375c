import { expect, it } from 'vitest'
import { WriteSilence } from '@/lib/collector/recording/writeSilence'
import { seesRenewals, silenceSamples } from '@/lib/collector/recordingSamples'

const startMs = Date.parse('2026-03-01T12:00:00Z')
const nodeLease = '/registry/leases/kube-node-lease/worker-1'

interface Second {
  readonly put?: string | false
  readonly deleted?: string | false
  readonly isBlind?: boolean
  readonly isStalled?: boolean
}

/** Plays 200 seconds, and returns the seconds at which the writes count as stopped. */
function stoppedAt(play: (second: number) => Second, silence = new WriteSilence([])): number[] {
  return Array.from({ length: 200 }, (_, second) => second).filter((second) => {
    const { put, deleted, isBlind = false, isStalled } = play(second)
    const key = put || deleted
    if (key) silence.note([{ type: put ? 'put' : 'delete', key: Buffer.from(key) }], startMs + second * 1000)
    return !isStalled && silence.check(startMs + second * 1000, !isBlind) !== null
  })
}
const renewing = (second: number, key = nodeLease, until = 60) => second % 10 === 0 && second <= until && key
const during = (second: number, from: number, to: number) => second >= from && second < to

it.each([nodeLease, '/registry/masterleases/10.0.0.1', '/kubernetes.io/leases/kube-system/kube-scheduler'])(
  'notices that the renewals of %s have stopped',
  (key) => expect(stoppedAt((second) => ({ put: renewing(second, key) }))[0]).toBe(100),
)

it.each<[string, (second: number) => Second]>([
  ['expiring Events', (second) => ({ put: renewing(second), deleted: '/registry/events/shop/old' })],
  ['another application', (second) => ({ put: renewing(second) || '/service/pg/status' })],
])('is not misled by %s', (_name, play) => expect(stoppedAt(play)[0]).toBe(100))

it.each<[string, (second: number) => Second]>([
  ['renewals go on', (second) => ({ put: renewing(second, nodeLease, 200) })],
  ['no Lease was ever recorded', (second) => ({ put: renewing(second, '/registry/configmaps/kube-system/a') })],
  ["only an operator's Lease stops", (second) => ({ put: renewing(second, '/registry/leases/shop/operator') })],
  [
    'other objects are still written',
    (second) => ({ put: renewing(second) || (second % 30 === 5 && '/registry/pods/shop/a') }),
  ],
  [
    'etcdscope was blind',
    (second) => ({
      put: !during(second, 61, 150) && renewing(second, nodeLease, 200),
      isBlind: during(second, 61, 141),
    }),
  ],
  [
    'the collector was stalled',
    (second) => ({
      put: !during(second, 61, 150) && renewing(second, nodeLease, 200),
      isStalled: during(second, 61, 141),
    }),
  ],
])('says nothing if %s', (_name, play) => expect(stoppedAt(play)).toEqual([]))

it('notices a silence that outlasts its own blindness or restart, and ends with the next renewal', () => {
  const found = stoppedAt((second) => ({
    put: renewing(second) || (second === 180 && nodeLease),
    isBlind: during(second, 61, 141),
  }))
  expect([found[0], found.at(-1)]).toEqual([156, 179])
  expect(stoppedAt(() => ({}), new WriteSilence([], { writesStoppedAt: '2026-03-01T11:00:00Z' }))[0]).toBe(0)
})

it('keeps a silence while it is blind', () => {
  expect(stoppedAt((second) => ({ put: renewing(second), isBlind: second > 120 }))).toHaveLength(100)
})

it('hands its evidence to the next collector of the same scope, before any verdict', () => {
  const first = new WriteSilence([])
  expect(stoppedAt((second) => ({ put: renewing(second), isBlind: second > 70 }), first)).toEqual([])
  expect(stoppedAt(() => ({}), new WriteSilence([], first.toStored()))[0]).toBe(100)
  const scope = { include: [], exclude: [], namespaces: ['shop'], excludeNamespaces: [] }
  expect(stoppedAt(() => ({}), new WriteSilence([], first.toStored(), scope))).toEqual([])
})

it('notices writes that stopped during a night whose renewals arrive at once', () => {
  const play = (second: number) => ({
    put: renewing(second) || (second === 141 && nodeLease),
    isStalled: during(second, 61, 141),
  })
  expect(stoppedAt(play)[0]).toBe(181)
})

it('sees renewals only while the recording is current and has the Leases', () => {
  const live = { state: 'live', lagMs: 0 }
  expect(seesRenewals(live, { healthy: true, unreadable: [{ resource: 'secrets' }] })).toBe(true)
  expect(seesRenewals(live, { healthy: true, unreadable: [{ resource: 'leases.coordination.k8s.io' }] })).toBe(false)
  expect(seesRenewals(live, { healthy: false })).toBe(false)
  expect(seesRenewals({ ...live, lagMs: 60_000 }, null)).toBe(false)
})

it('leaves the alert to an alarm, and only to an alarm', () => {
  expect(silenceSamples(0, 50_000, { alarms: [{ type: 'NOSPACE' }] })).toEqual([])
  expect(silenceSamples(0, 50_000, { alarms: [] })).toMatchObject([{ value: 50 }])
})
