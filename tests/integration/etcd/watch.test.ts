// @module-tag gate
// @module-tag etcd

import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { connectMember } from '../../../lib/etcd'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type EtcdctlEvent, etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { asWitnessed, firstDifference, startWatch } from '../../support/etcd/watchSession'
import { seededRandom } from '../../support/generators/seededRandom'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

const seed = 4711
/**
 * These limits split a short backfill into many segments. A segment is the revision range of one watcher. The segments
 * are smaller than etcd's batches, so watchers also receive events beyond the end of their segment.
 */
const smallSegments = {
  segmentRevisions: 150n,
  staggerAboveRevisions: 300n,
  relapseRevisions: 2_000n,
  firstWatchers: 3,
  maxWatchers: 6,
}

describeNewestEtcd(`a watch of etcd %s (seed ${seed})`, (version) => {
  let cluster: EtcdCluster
  let witnessed: EtcdctlEvent[]
  let head: bigint

  beforeAll(async () => {
    cluster = await startEtcd({ version })
    await writeSeededLoad(cluster.endpoints, { seed, operations: 600, leases: false })
    await writeLargeValues(cluster.endpoints)
    // These writes keep the large values and the revision of 10,000 events in separate batches. etcd takes quadratic
    // time to fragment a batch that has both many bytes and many events.
    await writeSeededLoad(cluster.endpoints, { seed: seed + 1, operations: 1_400, leases: false })
    await writeManyAtOnce(cluster.endpoints)
    head = await headRevision(cluster)
    witnessed = await etcdctlEvents(cluster, (await etcdBinary(version)).etcdctl, 1n, head)
  })
  afterAll(() => cluster?.stop())

  it('is tested with large values, 10,000 deletes in one revision, empty values and 64-bit lease IDs', () => {
    const perRevision = new Map<bigint, number>()
    for (const event of witnessed) perRevision.set(event.revision, (perRevision.get(event.revision) ?? 0) + 1)
    expect(Math.max(...perRevision.values())).toBe(10_000)
    expect(Math.max(...witnessed.map((event) => event.value.length))).toBeGreaterThan(2_000_000)
    expect(witnessed.some((event) => event.type === 'put' && event.value === '')).toBe(true)
    expect(witnessed.some((event) => event.leaseId > 2n ** 53n)).toBe(true)
  })

  it.each([
    ['the default limits', {}],
    ['many small segments', smallSegments],
    ['a small reorder buffer', { ...smallSegments, reorderBytes: 200_000 }],
    ['one watcher', { ...smallSegments, maxWatchers: 1, firstWatchers: 1 }],
  ])('backfills exactly the events that etcdctl receives, with %s', async (_, limits) => {
    const watch = startWatch({ settings: clusterSettings(cluster.endpoints), limits })
    await watch.through(head)
    await watch.stop()
    expect(firstDifference(asWitnessed(watch.events).slice(0, witnessed.length), witnessed)).toBeNull()
    const caughtUp = watch.items.filter((item) => item.kind === 'events' && item.through <= head)
    expect(caughtUp.every((item) => item.kind === 'events' && item.catchingUp)).toBe(true)
  })

  it('neither loses nor repeats events when the backfill is disconnected repeatedly', async () => {
    const random = seededRandom(seed)
    const proxy = await startTcpProxy(Number(new URL(cluster.endpoints[0] ?? '').port))
    try {
      const watch = startWatch({
        settings: clusterSettings([proxy.endpoint]),
        limits: smallSegments,
        consume: async (item) => {
          if (item.kind === 'connection' && item.state === 'open' && proxy.accepted < 12) {
            proxy.cutAfter(proxy.bytesDown + Math.floor(random() * 250_000))
          }
        },
      })
      await watch.through(head)
      await watch.stop()
      expect(watch.items.filter((item) => item.kind === 'connection' && item.state === 'lost').length).toBeGreaterThan(
        3,
      )
      expect(firstDifference(asWitnessed(watch.events).slice(0, witnessed.length), witnessed)).toBeNull()
    } finally {
      await proxy.stop()
    }
  })

  it('loses events if it resumes from the response header during backfill (negative control)', async () => {
    const proxy = await startTcpProxy(Number(new URL(cluster.endpoints[0] ?? '').port))
    try {
      const received = await watchLikeTheStockClient(proxy.endpoint, head, () => proxy.cut())
      expect(received).toBeLessThan(witnessed.length - 1_000)
    } finally {
      await proxy.stop()
    }
  })

  it('neither loses nor repeats live events across disconnects, and marks them as live', async () => {
    const from = await headRevision(cluster)
    const proxy = await startTcpProxy(Number(new URL(cluster.endpoints[0] ?? '').port))
    const watch = startWatch({ settings: clusterSettings([proxy.endpoint]), after: from, limits: smallSegments })
    try {
      await until('the watch to be open', () => isOpen(watch.items))
      let cutting = true
      const writing = (async () => {
        for (let part = 2; cutting; part++) {
          await writeSeededLoad(cluster.endpoints, {
            seed: seed + part,
            operations: 100,
            prefix: 'live/',
            leases: false,
          })
        }
      })()
      for (let cuts = 1; cuts <= 6; cuts++) {
        const seen = watch.events.length
        await until('more live events', () => watch.events.length > seen + 40)
        proxy.cut()
      }
      cutting = false
      await writing
      const end = await headRevision(cluster)
      await watch.through(end)
      const expected = await etcdctlEvents(cluster, (await etcdBinary(version)).etcdctl, from + 1n, end)
      expect(
        firstDifference(
          asWitnessed(watch.events).filter((event) => event.revision <= end),
          expected,
        ),
      ).toBeNull()
      expect(watch.items.some((item) => item.kind === 'events' && !item.catchingUp)).toBe(true)
    } finally {
      await watch.stop()
      await proxy.stop()
    }
  })

  it('switches away from a stalled member when the other members are at a later revision', async () => {
    const port = Number(new URL(cluster.endpoints[0] ?? '').port)
    const [silent, good] = [await startTcpProxy(port), await startTcpProxy(port)]
    const from = await headRevision(cluster)
    let others: bigint | null = from
    const watch = startWatch({
      settings: clusterSettings([silent.endpoint, good.endpoint]),
      after: from,
      headRevision: () => others,
      limits: { stallMs: 300 },
    })
    try {
      await until('the watch to be open', () => isOpen(watch.items))
      silent.stall(true)
      await cluster.etcdctl('put', 'after/stall', '1')
      others = from + 1n
      await watch.through(from + 1n)
      const lost = await watch
        .item('connection')
        .then(() => watch.items.find((i) => i.kind === 'connection' && i.state === 'lost'))
      expect(lost?.kind === 'connection' ? lost.error?.message : '').toMatch(/^No response from .* within 5 s\.$/)
    } finally {
      await watch.stop()
      await silent.stop()
      await good.stop()
    }
  })

  it('ends with the compaction revision if etcd compacts while it is disconnected', async () => {
    const from = await headRevision(cluster)
    const proxy = await startTcpProxy(Number(new URL(cluster.endpoints[0] ?? '').port))
    const watch = startWatch({ settings: clusterSettings([proxy.endpoint]), after: from })
    try {
      await until('the watch to be open', () => isOpen(watch.items))
      await cluster.etcdctl('put', 'compaction/seen', '1')
      await watch.through(from + 1n)
      proxy.refuse(true)
      proxy.cut()
      for (let i = 0; i < 5; i++) await cluster.etcdctl('put', 'compaction/unseen', String(i))
      await cluster.etcdctl('compact', String(from + 5n))
      proxy.refuse(false)
      expect(await watch.end()).toBeNull()
      expect(watch.items.at(-1)).toEqual({ kind: 'compacted', compactRevision: from + 5n })
      expect(watch.events.map((event) => event.modRevision)).toEqual([from + 1n])
    } finally {
      await watch.stop()
      await proxy.stop()
    }
  })
})

function isOpen(items: readonly { kind: string; state?: string }[]): boolean {
  return items.some((item) => item.kind === 'connection' && item.state === 'open')
}

/** Writes large values and a binary key, which the random load rarely produces. */
async function writeLargeValues(endpoints: readonly string[]): Promise<void> {
  const client = new Etcd3({ hosts: [...endpoints] })
  try {
    const large = Buffer.alloc(1_572_000, 7)
    for (let i = 0; i < 12; i++)
      await client
        .put(`extreme/large/${i % 3}`)
        .value(large)
        .exec()
    await client
      .put(Buffer.from([0xff, 0xff, 0x00, 0x80]))
      .value(Buffer.alloc(0))
      .exec()
  } finally {
    client.close()
  }
}

/** Writes one revision with 10,000 events, and keys that are deleted with their lease. */
async function writeManyAtOnce(endpoints: readonly string[]): Promise<void> {
  const client = new Etcd3({ hosts: [...endpoints] })
  try {
    for (let block = 0; block < 10_000; block += 100) {
      const puts = Array.from({ length: 100 }, (_, i) => client.put(`extreme/many/${block + i}`).value('x'))
      await client
        .if('never/there', 'Create', '==', 0)
        .then(...puts)
        .commit()
    }
    await client.delete().prefix('extreme/many/').exec()
    const lease = client.lease(3_600, { autoKeepAlive: false })
    for (let i = 0; i < 30; i++) await lease.put(`extreme/leased/${i}`).value('short-lived').exec()
    await lease.revoke()
  } finally {
    client.close()
  }
}

/**
 * Models the etcd3 library's watcher, which resumes after the header revision of the last response. Returns the number
 * of events received.
 */
async function watchLikeTheStockClient(endpoint: string, until: bigint, cut: () => void): Promise<number> {
  const connection = connectMember(endpoint, clusterSettings([endpoint]))
  const allKeys = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1), progressNotify: false, fragment: false }
  let received = 0
  let next = 1n
  try {
    for (let first = true; next <= until; first = false) {
      await new Promise<void>((resolve, reject) => {
        // Responses that are already buffered are dropped with the connection, as they would be on a real network.
        let isCut = false
        const opening = connection.openWatch({
          onResponse: (response) => {
            if (response.events.length === 0 || isCut) return
            received += response.events.length
            next = response.header.revision + 1n
            isCut = first
            if (first) cut()
            else if (next > until) resolve()
          },
          onEnd: () => resolve(),
        })
        opening.then((stream) => {
          stream.send({ create: { ...allKeys, startRevision: next, watchId: 1n } })
        }, reject)
      })
    }
    return received
  } finally {
    connection.close()
  }
}
