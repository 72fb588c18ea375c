import { expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { describeEvents } from '@/lib/collector/recording/describeEvents'
import type { KeyEvent } from '@/lib/etcd'
import { testDatabase } from '../store/testDatabase'

const dayMs = 86_400_000
const nowMs = Date.parse('2026-12-17T12:00:00Z')
const iso = (daysAgo: number) => new Date(nowMs - daysAgo * dayMs).toISOString().replace(/\.\d+/, '')

/** An object that the API server timestamped `daysAgo` days ago. */
function stamped(name: string, daysAgo: number, more: object = {}): object {
  const time = iso(daysAgo)
  return {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name, creationTimestamp: time, managedFields: [{ manager: 'kubectl', operation: 'Update', time }] },
    ...more,
  }
}

const plannedMaintenance = { kind: 'Maintenance', apiVersion: 'acme.example/v1', status: { startTime: iso(-30) } }

it.each([
  [
    'a clock two days ahead for one write',
    [
      stamped('day-5', 5),
      stamped('day-4', 4),
      stamped('jump', 2),
      stamped('day-3.9', 3.9),
      stamped('day-3', 3),
      stamped('day-1', 1),
    ],
    [5, 4, 4, 3.9, 3, 1],
  ],
  [
    'a planned time in a status',
    [
      stamped('day-5', 5),
      stamped('winter', 4.5, plannedMaintenance),
      stamped('day-4', 4),
      stamped('day-3', 3),
      stamped('day-1', 1),
    ],
    [5, 4.5, 4, 3, 1],
  ],
])('dates unaffected backfilled changes correctly at any batch size, despite %s', async (_, objects, daysAgo) => {
  const events = objects.map(
    (object, i): KeyEvent => ({
      type: 'put',
      key: Buffer.from(`/registry/things/shop/${i}`),
      value: Buffer.from(JSON.stringify(object)),
      createRevision: BigInt(i + 2),
      modRevision: BigInt(i + 2),
      version: 1n,
      leaseId: 0n,
    }),
  )
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1) })
  for (let size = 1; size <= events.length; size++) {
    const { writer, cluster, reader, append } = await testDatabase()
    for (let from = 0; from < events.length; from += size) {
      const { lastAtMs } = await writer.cursor(cluster)
      const timing = { receivedAtMs: nowMs, lastAtMs, catchingUp: true, following: events.slice(from + size) }
      await append(
        await describeEvents(events.slice(from, from + size), timing, { describer, writer, cluster, epoch: 1 }),
      )
    }
    const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 9, after: null })
    expect(rows.map((row) => [new Date(row.atMs).toISOString().replace(/\.\d+/, ''), row.atSource])).toEqual(
      daysAgo.map((days) => [iso(days), 'bound']),
    )
  }
})
