import { expect, it } from 'vitest'
import { testimonyOf } from '@/lib/incidents/witnesses/testimony'
import { seededRandom } from '../../support/generators/seededRandom'

/** Plays clients that wait for each response, and checks the verdict against the fault that was injected. */

const faults = ['stall', 'hanging link', 'reconnection'] as const

function played(seed: number) {
  const random = seededRandom(seed)
  const between = (low: number, high: number) => low + (high - low) * random()
  const fault = faults[seed % faults.length]
  const fromMs = between(100_000, 110_000)
  const toMs = fromMs + between(12_000, 90_000)
  const deliveredMs = toMs + between(0, 6_000)
  const periods = [between(200, 2_000), between(500, 12_000), between(500, 12_000)].slice(0, 1 + (seed % 4))
  const stored = periods.flatMap((periodMs, client) => {
    const [hasTicker, restartMs] = [random() < 0.5, client > 0 && random() < 0.3 ? 17_000 : 0]
    const writes = []
    for (let sentMs = between(0, periodMs); sentMs < toMs + 60_000;) {
      const waits = fault === 'stall' && sentMs >= fromMs && sentMs < toMs
      const atMs = (waits ? toMs + restartMs : sentMs) + between(1, 40)
      writes.push({ key: Buffer.from(`/client/${client}`), atMs, atSource: 'observed', origin: 'watch' })
      sentMs = hasTicker ? Math.max(atMs, sentMs + periodMs) : atMs + periodMs * between(1, 1.05)
    }
    return writes
  })
  const writes = stored
    .sort((a, b) => a.atMs - b.atMs)
    .map((write) =>
      fault !== 'stall' && write.atMs >= fromMs && write.atMs < deliveredMs
        ? { ...write, atMs: deliveredMs, atSource: fault === 'reconnection' ? 'bound' : 'observed' }
        : write,
    )
  return {
    writes,
    span: { fromMs: fromMs + between(0, 1_500), toMs },
    truth: fault === 'stall' ? 'stopped' : 'accepted',
  }
}

it('is never wrong, however much has been recorded, and decides in the end', () => {
  for (let seed = 0; seed < 150; seed++) {
    const { writes, span, truth } = played(seed)
    for (let length = writes.findIndex(({ atMs }) => atMs > span.fromMs); length < writes.length; length += 7)
      expect([undefined, truth], `seed ${seed}`).toContain(testimonyOf(writes.slice(0, length), span)?.verdict)
    expect(testimonyOf(writes, span)?.verdict, `seed ${seed}`).toBe(truth)
  }
})

const span = { fromMs: 100_000, toMs: 130_000 }
const writesAt = (seconds: number[], more = {}) =>
  seconds.map((at) => ({ key: Buffer.from('/a'), atMs: 1000 * at, atSource: 'observed', origin: 'watch', ...more }))
const each = (from: number, to: number, step = 1) =>
  Array.from({ length: Math.floor((to - from) / step) }, (_, at) => from + at * step)

it('takes a client that writes to a new key each time as one writer', () => {
  const writes = writesAt([...each(50, 100), ...each(130, 150)]).map((one) => ({
    ...one,
    key: Buffer.from(`${one.atMs}`),
  }))
  expect(testimonyOf(writes, span)?.verdict).toBe('stopped')
})

it.each([
  ['nobody writes', []],
  ['a job ends as the silence begins', writesAt(each(50, 100))],
  ['a job ended long before, and another starts', writesAt([...each(40, 80), ...each(130, 150)])],
  ['the writer is too slow to show it', writesAt([20, 40, 60, 80, 100, 131, 151, 171])],
  [
    'the writes were compacted before they were read',
    [...writesAt(each(50, 100)), ...writesAt([130], { origin: 'resync' }), ...writesAt(each(131, 150))],
  ],
])('says nothing if %s', (_case, writes) => {
  expect(testimonyOf(writes, span)).toBeNull()
})

it('does not take a burst before the silence for the usual rate', () => {
  const writes = writesAt([...each(50, 98, 2), ...each(98, 100, 0.02), ...each(100.5, 150, 2)])
  expect(testimonyOf(writes, span)?.verdict).not.toBe('stopped')
})
