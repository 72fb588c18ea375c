import type { Timers } from '../controllers/timers'
import type { WriteQueue } from '../kube/objectStore'
import type { LeaseCalls } from '../leases'
import type { Random } from '../random'

/**
 * Simulates applications that use etcd directly: configuration, flags, locks, sessions, counters and reports. The
 * reports grow the database for some hours, and then the oldest are overwritten.
 */
export interface ApplicationKeys {
  step(): void
}

const services = ['storefront', 'checkout', 'payments', 'search']
const flags = ['new-checkout', 'dark-mode', 'fast-search', 'loyalty-points']
const lockNames = ['invoice-run', 'reindex', 'price-import']

export function createApplicationKeys(options: {
  writer: WriteQueue & LeaseCalls
  random: Random
  timers: Timers
  nowMs: () => number
}): ApplicationKeys {
  const { writer, random, timers, nowMs } = options
  const configs = new Map(services.map((name) => [name, firstConfig(name, random)]))
  const flagState = new Map(flags.map((name) => [name, random.chance(0.5)]))
  let orders = 1000 + random.integer(0, 500)

  const putConfig = (name: string) =>
    writer.put(`/app/config/${name}.json`, `${JSON.stringify(configs.get(name), null, 2)}\n`)
  const putFlag = (name: string) => writer.put(`/app/feature-flags/${name}`, String(flagState.get(name)))

  /** Writes a key under a new lease. The write is skipped if the lease cannot be granted. */
  const putLeased = (key: string, value: string, ttlSeconds: number) => {
    writer.grant(ttlSeconds).then(
      (leaseId) => writer.put(key, value, leaseId),
      () => undefined,
    )
  }

  return {
    step() {
      if (timers.due('app/order', 120_000)) {
        orders += random.integer(1, 4)
        writer.put('/app/counters/orders', String(orders))
      }
      if (timers.due('app/report', reportEveryMs)) {
        const number = Math.floor(nowMs() / reportEveryMs) % maxReports
        writer.put(`/reports/${String(number).padStart(4, '0')}`, reportOf(orders))
      }
      if (timers.due('app/config', 230_000)) {
        const name = random.pick(services)
        editConfig(configs.get(name), random)
        putConfig(name)
      }
      if (timers.due('app/flag', 310_000)) {
        const name = random.pick(flags)
        flagState.set(name, !flagState.get(name))
        putFlag(name)
      }
      // Simulates a hot loop that saves the same settings repeatedly, so that it shows up among the top writers.
      if (timers.due('app/hot-loop', 12_000)) putConfig('search')
      if (timers.due('app/session', 420_000)) {
        const id = random.uuid()
        const session = { user: `shopper-${random.integer(1, 400)}`, since: new Date(nowMs()).toISOString() }
        putLeased(`/app/sessions/${id}`, JSON.stringify(session), 600)
      }
      if (timers.due('app/lock', 540_000)) {
        const name = random.pick(lockNames)
        const holder = `worker-${random.integer(1, 4)}`
        putLeased(`/locks/${name}`, JSON.stringify({ holder, token: random.suffix(8) }), 120)
      }
      if (timers.due('app/motd', 900_000)) {
        writer.put('/app/motd', `Welcome to the demo shop.\nToday's code: ${random.suffix(6)}\n`)
      }
      // A bloom filter provides a value that is neither text nor JSON.
      if (timers.due('app/bloom', 600_000)) {
        writer.put('/app/cache/seen.bloom', Buffer.from(Array.from({ length: 256 }, () => random.integer(0, 255))))
      }
    },
  }
}

/** At 60 KiB each, the reports use a quarter of the demo's quota. */
const maxReports = 270
const reportLines = 1_650
const reportEveryMs = 150_000

function reportOf(orders: number): string {
  const lines = Array.from({ length: reportLines }, (_, i) => `order ${orders + i}, shipped from warehouse ${i % 7}`)
  return `${lines.join('\n')}\n`
}

interface Config {
  service: string
  pool: { min: number; max: number }
  timeoutMs: number
  features: string[]
  rates: Record<string, number>
}

function firstConfig(service: string, random: Random): Config {
  return {
    service,
    pool: { min: 2, max: random.integer(8, 20) },
    timeoutMs: random.integer(4, 20) * 250,
    features: ['search', 'wishlist'],
    rates: { perSecond: random.integer(20, 80), burst: 200 },
  }
}

function editConfig(config: Config | undefined, random: Random): void {
  if (config === undefined) return
  const edit = random.integer(0, 3)
  if (edit === 0) config.pool.max = random.integer(8, 40)
  else if (edit === 1) config.timeoutMs = random.integer(4, 20) * 250
  else if (edit === 2) config.rates.perSecond = random.integer(20, 120)
  else {
    const feature = random.pick(['wishlist', 'reviews', 'gift-cards'])
    config.features = config.features.includes(feature)
      ? config.features.filter((name) => name !== feature)
      : [...config.features, feature]
  }
}
