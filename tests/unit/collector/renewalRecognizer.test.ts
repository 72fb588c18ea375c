import { describe, expect, it } from 'vitest'
import { RenewalRecognizer } from '@/lib/collector/recording/renewalRecognizer'
import type { KeyEvent } from '@/lib/etcd'

/** Returns a function that writes one key, ten seconds after the previous write, and says whether that renews it. */
function writer(key = '/service/shop/members/pg1') {
  const recognizer = new RenewalRecognizer([])
  let [atMs, version] = [0, 1n]
  return (value: object | string, { afterMs = 10_000, ...fields }: Partial<KeyEvent> & { afterMs?: number } = {}) => {
    const bytes = Buffer.from(typeof value === 'string' ? value : JSON.stringify(value))
    const event = { type: 'put', key: Buffer.from(key), value: bytes, version: ++version, leaseId: 7n, ...fields }
    atMs += afterMs
    return recognizer.renews(event, atMs)
  }
}

const steps = [0, 1, 2, 3, 4]
const member = (step: number) => ({
  conn_url: 'postgres://10.0.0.1:5432/postgres',
  role: 'replica',
  timeline: 3,
  xlog_location: 50_331_648 + 4_096 * step,
})

describe('a write of an application', () => {
  it.each<[string, (step: number) => object | string]>([
    ["Patroni's member key", member],
    ['a bare counter', (step) => String(8 + step)],
    ['Unix time with a fraction', (step) => ({ at: 1_800_000_000.25 + step })],
    ['a date', (step) => ({ holder: 'a', renewed: new Date(step * 10_000).toISOString() })],
    ['a text', (step) => `alive since ${step} s`],
    ['an unchanged value', () => 'alive'],
  ])('is a renewal once %s has been written regularly', (_name, valueAt) => {
    const write = writer()
    expect(steps.map((step) => write(valueAt(step)))).toEqual([false, false, false, true, true])
  })

  it.each<[string, object, object?]>([
    ['a promotion', { role: 'primary' }],
    ['a new timeline', { timeline: 4 }],
    ['a new address', { conn_url: 'postgres://10.0.0.2:5432/postgres' }],
    ['a position that went back', { xlog_location: 1 }],
    ['a new field', { pending_restart: true }],
    ['another lease', {}, { leaseId: 8n }],
    ['the end of its lease', {}, { type: 'delete' }],
    ['a new key of the same name', {}, { version: 1n }],
    ['a long pause', {}, { afterMs: 61_000 }],
  ])('is no renewal with %s', (_name, changed, fields = {}) => {
    const write = writer()
    expect(steps.map((step) => write(member(step))).at(-1)).toBe(true)
    expect(write({ ...member(5), ...changed }, fields)).toBe(false)
  })

  it.each<[string, (step: number) => object | string]>([
    ['numbered hosts', (step) => `node${step}`],
    ['numbered Pods', (step) => ({ leader: `web-${step}` })],
    ['addresses', (step) => `10.0.0.${step}`],
    ['ports', (step) => `localhost:${8_000 + step}`],
    ['two numeric IDs', (step) => ({ leader: step % 2 })],
    ['two IDs that are equal as floating-point numbers', (step) => `123456789012345678${step % 2}`],
  ])('is no renewal if a leader key keeps passing between %s', (_name, valueAt) => {
    const write = writer('/app/leader')
    expect(steps.map((step) => write(valueAt(step)))).not.toContain(true)
  })

  it('is no renewal in a quick series of edits', () => {
    const write = writer()
    expect(steps.map((step) => write({ replicas: step }, { afterMs: 2_000 }))).not.toContain(true)
  })
})

it('does not take the progress of a Kubernetes object for a renewal', () => {
  const write = writer('/registry/deployments/shop/web')
  expect(steps.map((step) => write({ status: { readyReplicas: step } }))).not.toContain(true)
})
