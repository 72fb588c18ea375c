import type { Timers } from '../controllers/timers'
import type { WriteQueue } from '../kube/objectStore'
import type { LeaseCalls } from '../leases'
import { createRandom, type Random } from '../random'

/**
 * Simulates applications that use etcd directly: configuration, flags, locks, sessions, counters, job results and reports. The
 * reports grow the database for some hours, and then the oldest are overwritten.
 */
export interface ApplicationKeyWriter {
  step(): void
}

const services = ['storefront', 'checkout', 'payments']
const flags = ['new-checkout', 'dark-mode', 'fast-search', 'loyalty-points']
const lockNames = ['invoice-run', 'reindex', 'price-import']

export function createApplicationKeys(options: {
  writer: WriteQueue & LeaseCalls
  random: Random
  timers: Timers
  nowMs: () => number
}): ApplicationKeyWriter {
  const { writer, random, timers, nowMs } = options
  let jobSlot = Math.floor(nowMs() / jobEveryMs)
  const orders = () => Math.floor(nowMs() / 20_000) % 100_000
  const putConfig = (service: string, timeoutMs: number) => {
    const config = { service, pool: { min: 2, max: 16 }, timeoutMs, features: ['search', 'wishlist'] }
    writer.put(`/app/config/${service}.json`, `${JSON.stringify(config, null, 2)}\n`)
  }

  /** Writes a key under a new lease. The write is skipped if the lease cannot be granted. */
  const putLeased = (key: string, value: string, ttlSeconds: number) => {
    writer.grant(ttlSeconds).then(
      (leaseId) => writer.put(key, value, leaseId),
      () => undefined,
    )
  }

  return {
    step() {
      if (timers.due('app/order', 900_000)) writer.put('/app/counters/orders', String(orders()))
      if (timers.due('app/report', reportEveryMs)) {
        const number = Math.floor(nowMs() / reportEveryMs) % maxReports
        writer.put(`/reports/${String(number).padStart(4, '0')}`, reportOf(orders()))
      }
      const slot = Math.floor(nowMs() / jobEveryMs)
      if (slot !== jobSlot) {
        jobSlot = slot
        writer.put(jobKeyOf(slot), JSON.stringify({ status: 'succeeded', tookMs: random.integer(40, 9_000) }))
        writer.remove(jobKeyOf(slot - keptJobs))
      }
      // These edits are among the results, and must not be folded with them.
      if (timers.due('app/job-settings', 800_000))
        writer.put('/jobs/results/settings.json', JSON.stringify({ keep: keptJobs, workers: random.integer(2, 64) }))
      if (timers.due('app/config', 500_000)) putConfig(random.pick(services), random.integer(4, 20) * 250)
      if (timers.due('app/flag', 700_000))
        writer.put(`/app/feature-flags/${random.pick(flags)}`, `${random.integer(1, 20) * 5}%`)
      // Simulates a hot loop that saves the same settings repeatedly, so that it shows up among the top writers.
      if (timers.due('app/hot-loop', 12_000)) putConfig('search', 1_500)
      if (timers.due('app/session', 1_000_000)) {
        const id = random.uuid()
        const session = { user: `shopper-${random.integer(1, 400)}`, since: new Date(nowMs()).toISOString() }
        putLeased(`/app/sessions/${id}`, JSON.stringify(session), 900)
      }
      if (timers.due('app/lock', 1_150_000)) {
        const name = random.pick(lockNames)
        const holder = `worker-${random.integer(1, 4)}`
        putLeased(`/locks/${name}`, JSON.stringify({ holder, token: random.suffix(8) }), 120)
      }
      if (timers.due('app/motd', 1_700_000)) {
        writer.put('/app/motd', `Welcome to the demo shop.\nToday's code: ${random.suffix(6)}\n`)
      }
      // A bloom filter provides a value that is neither text nor JSON.
      if (timers.due('app/bloom', 1_500_000)) {
        writer.put('/app/cache/seen.bloom', Buffer.from(Array.from({ length: 256 }, () => random.integer(0, 255))))
      }
    },
  }
}

const jobEveryMs = 20_000
const keptJobs = 30
/** The key follows from the time, so that a restarted demo deletes the results of the earlier run. */
const jobKeyOf = (slot: number) => `/jobs/results/${createRandom(slot).uuid()}`

/** At 60 KiB each, the reports use a quarter of the demo's quota. */
const maxReports = 270
const reportLines = 1_650
const reportEveryMs = 280_000

function reportOf(orders: number): string {
  const lines = Array.from({ length: reportLines }, (_, i) => `order ${orders + i}, shipped from warehouse ${i % 7}`)
  return `${lines.join('\n')}\n`
}
