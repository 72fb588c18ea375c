// @module-tag exhaustive

import { expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { checkDelays, type Setup, withDelays } from './support/times/checkDelays'
import { wrongTimes } from './support/times/delays'

/** The hangs and backlogs of `exactTimes`, through every source and at every interval, and their opposite case. */

const slowPolls = { statusIntervalMs: 20_000, fixedIntervals: ['status'] }
const setups: Record<string, Setup> = {
  directly: { source: 'etcd', exactMs: 3_000 },
  'with a poll every 20 seconds': { source: 'etcd', exactMs: 20_000, settings: slowPolls },
  'through the API server of a control plane': { source: 'apiserver', exactMs: 3_000, hasLeases: true },
  'through an API server without Leases': { source: 'apiserver', exactMs: 10_000 },
}
const lengthsMs = shortOrLong(
  [2_000, 4_000, 5_000, 12_000, 25_000],
  [1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 40].map((s) => s * 1_000),
)

it.each(Object.entries(setups))('dates no change falsely in hangs and backlogs, %s', { timeout: 600_000 }, (_, setup) =>
  checkDelays(setup, lengthsMs),
)

it.each(Object.entries(setups))(
  'bounds the changes of a growing backlog, %s',
  { timeout: 600_000 },
  async (_, setup) => {
    const { reader, played } = await withDelays(setup, [30_000], { grows: true, writeEveryMs: 1_000, calmMs: 16_000 })
    const { wrong, intervals } = await wrongTimes(reader, played, setup.exactMs)
    expect(wrong).toEqual([])
    expect(intervals).toBeGreaterThan(30)
  },
)

it('dates no change falsely if the Leases get a holder with another clock in a backlog', async () => {
  const setup = { source: 'apiserver', exactMs: 3_000, hasLeases: true, takeoverMs: 75_000 } as const
  const { reader, played } = await withDelays(setup, [30_000], {
    only: 'backlog',
    grows: true,
    writeEveryMs: 1_000,
    calmMs: 16_000,
  })
  const { wrong, intervals } = await wrongTimes(reader, played, setup.exactMs)
  expect(wrong).toEqual([])
  expect(intervals).toBeGreaterThan(30)
})

const scope = { include: ['/app/'], exclude: [], namespaces: [], excludeNamespaces: [] }
const healthySetups: Record<string, Setup> = {
  ...setups,
  'with one member as its endpoint': { ...setups.directly, plan: { configured: ['m2'] } },
  'in a fleet': { ...setups.directly, plan: { otherClusters: 20 } },
  'as a user who may read one prefix': {
    ...setups.directly,
    settings: { scope },
    plan: { user: 'reader', readable: '/app/' },
  },
  'with writes outside its scope': { ...setups.directly, settings: { scope }, noise: 'edits' },
  'with writes that its user may not read': {
    ...setups.directly,
    settings: { scope },
    plan: { user: 'reader', readable: '/app/' },
    noise: 'edits',
  },
  'with such writes on etcd 3.4': {
    ...setups.directly,
    settings: { scope },
    plan: { user: 'reader', readable: '/app/', version: '3.4.20' },
    noise: 'edits',
  },
  'with renewals and slow polls': { ...setups['with a poll every 20 seconds'], noise: 'renewals' },
  'with renewals outside its scope': { ...setups.directly, settings: { scope }, noise: 'renewals' },
  'with a commit every ten seconds': { ...setups.directly, settings: { commitIntervalMs: 10_000 }, noise: 'edits' },
  'through an API server, without kube-system': {
    ...setups['through an API server without Leases'],
    hasLeases: true,
    settings: { scope: { ...scope, include: [], excludeNamespaces: ['kube-system'] } },
  },
}

it.each(
  Object.entries(healthySetups).flatMap(([name, setup]) => [
    [`busy, ${name}`, setup, 300],
    [`quiet, ${name}`, setup, 70_000],
  ]),
)('keeps a healthy recording exact and without a caveat: %s', { timeout: 600_000 }, async (_, setup, writeEveryMs) => {
  const { reader, played } = await withDelays(setup, [], {
    writeEveryMs,
    calmMs: writeEveryMs > 1_000 ? 180_000 : 45_000,
  })
  expect(await wrongTimes(reader, played, 300)).toMatchObject({ wrong: [], intervals: 0 })
  expect(played.writes.length).toBeGreaterThan(2)
  expect(played.presents.flatMap(({ caveats }) => caveats)).toEqual([])
})
