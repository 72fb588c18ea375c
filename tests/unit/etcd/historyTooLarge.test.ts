import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { connectMember, historyTooLarge } from '@/lib/etcd'
import { type SimulatedEtcd, startSimulatedEtcd } from '@/lib/simulation'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { seededRandom } from '../../support/generators/seededRandom'

let etcd: SimulatedEtcd
const serverWithoutMetrics = createServer((_, response) => response.writeHead(404).end())
const valueBytes = 2_000
const revisions = 100

beforeAll(async () => {
  // In etcd 3.5.30, Status requires the root role.
  etcd = await startSimulatedEtcd({ names: ['m1'], clock: systemClock, random: seededRandom(1), version: '3.5.30' })
  const { cluster, auth } = etcd
  const [member] = cluster.members
  if (member === undefined) throw new Error('the cluster has no members')
  for (let n = 0; n < revisions; n++) {
    await cluster.propose(member, ({ keyspace }) => {
      const put = keyspace.write((transaction) => transaction.put(Buffer.from('key'), Buffer.alloc(valueBytes), 0n))
      return { commit: put, response: null }
    })
  }
  auth.roles.set('reads', [{ type: 0, key: new Uint8Array(0), rangeEnd: new Uint8Array(1) }])
  auth.users.set('root', { password: 'secret', roles: new Set(['root']) })
  auth.users.set('reader', { password: 'secret', roles: new Set(['reads']) })
  auth.enable()
  await new Promise<void>((resolve) => serverWithoutMetrics.listen(0, '127.0.0.1', resolve))
})
afterAll(async () => {
  await etcd.close()
  serverWithoutMetrics.close()
})

it.each([
  { source: 'Status', user: 'root', hasMetrics: false },
  { source: 'the metrics', user: 'reader', hasMetrics: true },
  { source: 'an estimate', user: 'reader', hasMetrics: false },
])('skips history that is too large, with the size from $source', async ({ user, hasMetrics }) => {
  const { port } = serverWithoutMetrics.address() as AddressInfo
  const metricsUrls = hasMetrics ? [] : [`http://127.0.0.1:${port}`]
  const settings = { ...clusterSettings(etcd.endpoints, { auth: { user, password: 'secret' } }), metricsUrls }
  const connection = connectMember(etcd.endpoints[0] ?? '', settings)
  const check = (limitBytes?: number) => historyTooLarge(connection, settings, { after: 1n, compacted: 0n }, limitBytes)
  try {
    expect(await check()).toBeNull()
    const found = await check((revisions * valueBytes) / 2)
    expect(found?.bytes).toBeGreaterThan(revisions * valueBytes * 0.9)
    const left = revisions + 1 - Number(found?.through)
    expect(left).toBeGreaterThan(0)
    expect(left).toBeLessThanOrEqual(revisions / 4 + 1)
  } finally {
    connection.close()
  }
})
