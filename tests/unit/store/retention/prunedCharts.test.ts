// @module-tag slow

import { describe, expect, it } from 'vitest'
import { recordedSince } from '@/lib/format/clusterStatus'
import { kindsOf } from '../../../support/history/caveats'
import { prune, request } from '../../../support/history/prunedHistory'
import { change, isoOf, timeOf } from '../../workloads/testObjects'
import { testDatabase } from '../testDatabase'

const hour = 3_600
const horizon = 2 * hour
const wholeRange = { from: isoOf(600), to: isoOf(3 * hour) }

const write = (at: number, resource: string, name: string, valueBytes: number, significance = 'spec') =>
  change(at, resource, {}, name, { value: Buffer.alloc(valueBytes, String(at)), valueBytes, significance })

/**
 * A revision is one second. A Lease of 500 bytes is renewed each minute, and each second of a storm at 01:00. An Event
 * exists from the start until 00:30, and another one from 02:30. A ConfigMap grows from 100 to 400 bytes at 01:00.
 */
async function threeHours() {
  const record = await testDatabase()
  const renewals = Array.from({ length: 181 }, (_, minute) => minute * 60 + 1)
  const storm = Array.from({ length: 50 }, (_, second) => hour + 5 + second)
  const changes = [
    ...[...renewals, ...storm].map((at) => write(at, 'leases', 'node', 500, 'heartbeat')),
    write(2, 'configmaps', 'flags', 100),
    write(hour + 2, 'configmaps', 'flags', 400),
    write(3, 'events', 'old', 900, 'status'),
    change(1_802, 'events', null, 'old', { significance: 'status' }),
    write(9_002, 'events', 'new', 300, 'status'),
  ]
  await record.append(changes.sort((a, b) => a.atMs - b.atMs))
  return {
    ask: (name: string, query: object = {}) => request(record, name, { ...wholeRange, ...query }),
    expire: () => prune(record, { heartbeats: timeOf(horizon), events: timeOf(horizon) }),
  }
}

const byLabel = ({ items }) => Object.fromEntries(items.map(({ label, ...item }) => [label, item]))

describe('growth', () => {
  it('does not report a pruned version as a new key, and keeps what is known', async () => {
    const { ask, expire } = await threeHours()
    const before = byLabel(await ask('growth'))
    expect(before).toMatchObject({
      leases: { grownBytes: 0 },
      configmaps: { grownBytes: 300 },
      events: { grownBytes: -600 },
    })
    await expire()
    const since = expect.objectContaining({ at: isoOf(horizon) })
    expect(byLabel(await ask('growth'))).toEqual({
      configmaps: before.configmaps,
      leases: { ...before.leases, since },
      // The old Event left no row, so only the totals show that something is missing.
      events: {
        keys: 1,
        bytes: 300,
        keysBefore: 0,
        bytesBefore: 0,
        grownBytes: 300,
        overwrittenBytes: 0,
        addedBytes: 300,
        since,
      },
    })
    expect(byLabel(await ask('growth', { by: 'namespace' })).shop).toMatchObject({ grownBytes: 300, since })
  })

  it('is unknown in a range that ends before the horizon, and exact in one that starts after it', async () => {
    const { ask, expire } = await threeHours()
    const recent = { from: isoOf(horizon + 120) }
    const before = await ask('growth', recent)
    await expire()
    expect(await ask('growth', recent)).toEqual(before)
    expect((await ask('growth', { to: isoOf(hour + 600) })).items).toMatchObject([
      { label: 'configmaps', grownBytes: 300 },
      { label: 'leases', isUnknown: true },
    ])
  })
})

describe('writes over time', () => {
  const valuesOf = ({ series }, name: string) =>
    series.find(({ labels }) => labels.key.endsWith(name)).points.map(([, value]) => value)
  const totalsOf = ({ series }) =>
    series[0].points.map((_, at) => series.reduce((sum, { points }) => sum + (points[at][1] ?? 0), 0))

  it('has no count for the pruned writes of a key, and keeps their total', async () => {
    const { ask, expire } = await threeHours()
    const query = { by: 'key', from: isoOf(0), step: '30m' }
    const before = await ask('activity', query)
    expect(valuesOf(before, '/node')).toEqual([30, 30, 80, 30, 30, 30])
    expect(kindsOf(before)).not.toContain('retention')
    await expire()
    const after = await ask('activity', query)
    expect(valuesOf(after, '/node')).toEqual([null, null, null, null, 30, 30])
    expect(valuesOf(after, '/flags')).toEqual([1, null, 1, null, 0, 0])
    expect(totalsOf(after)).toEqual(totalsOf(before))
    expect(after.caveats).toContainEqual(expect.objectContaining({ kind: 'retention', to: isoOf(horizon) }))
  })

  it.each(['resource', 'key'])('still draws a pruned storm by %s when zoomed in to a minute', async (by) => {
    const { ask, expire } = await threeHours()
    await expire()
    const zoomed = await ask('activity', { by, from: isoOf(hour), to: isoOf(hour + 60), step: '1s' })
    expect(totalsOf(zoomed)).toEqual([7, 10, 10, 10, 10, 5])
  })
})

it('gives History and an export the same start, which is after the first list', async () => {
  const record = await testDatabase()
  const { writer, cluster, ownership } = record
  await writer.appendResync({
    cluster,
    ownership,
    epoch: 1,
    changes: [{ ...write(5, 'configmaps', 'flags', 100), origin: 'resync' }],
  })
  const gap = {
    kind: 'lost',
    fromRevision: 1n,
    toRevision: 120n,
    reason: 'before this record began',
    atMs: timeOf(120),
  }
  await writer.finishResync(cluster, 1, ownership, { through: 120n, gap })
  await record.append([write(130, 'configmaps', 'flags', 200)])
  expect(recordedSince(await request(record, 'cluster'))).toBe(isoOf(120))
  expect(await request(record, 'exportChanges', { from: isoOf(0), format: 'ndjson' })).toContain(
    `The recording began at ${isoOf(120)}.`,
  )
})
