import { expect, it, vi } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { demoMessageFor } from '@/lib/runtime/demoStart'

async function logOf(clusters: object[], demo = true) {
  const log = vi.fn()
  const reader = { clusters: async () => clusters, cluster: async () => ({ snapshot: { atMs: Date.now() } }) }
  await demoMessageFor({ demo }, reader, systemClock, log)
  return log.mock.calls
}

const recorded = { name: 'prod', demo: false, snapshot: {} }

it('warns if the demo starts in a database that has recorded a real cluster', async () => {
  expect(await logOf([recorded])).toEqual([[expect.stringContaining('are not being recorded: prod.'), 'warn']])
})

it('does not warn about the demo itself, about imported clusters, or without a demo', async () => {
  expect(
    await logOf([
      { ...recorded, demo: true },
      { ...recorded, snapshot: null },
    ]),
  ).toEqual([])
  expect(await logOf([recorded], false)).toEqual([])
})

it.each([
  ['resumes the demo after a quick restart', 10_000, true, false],
  ['generates a new history after a pause', 5 * 60_000, true, true],
  ['never replaces a real cluster that is named demo', 5 * 60_000, false, false],
])('%s', async (_name, pauseMs, demo, generates) => {
  const reader = { clusters: async () => [], cluster: async () => ({ demo, snapshot: { atMs: Date.now() - pauseMs } }) }
  const settings = {
    demo: true,
    databaseUrl: 'file:demo.db',
    fingerprintKey: Buffer.alloc(32),
    secretKeys: [Buffer.alloc(32)],
    dataDir: 'none',
  }
  expect('history' in (await demoMessageFor(settings, reader, systemClock, vi.fn()))).toBe(generates)
})
