// @module-tag openssl

import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'
import { afterEach, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { type SimulatedEtcd, startSimulatedEtcd } from '@/lib/simulation'
import { createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { seededRandom } from '../support/generators/seededRandom'
import { recordedCluster, recordedState } from '../support/history/readHistory'
import { type Certificates, makeCertificates } from '../support/network/certificates'
import { startTcpProxy } from '../support/network/tcpProxy'

/** Tests a plaintext etcd behind a TLS-terminating ingress and a load balancer. It uses real time, not virtual time. */

const stops: (() => Promise<unknown>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

/** Terminates TLS and forwards plain HTTP/2 to a local port. */
async function startTlsTerminator(certificates: Certificates, port: number): Promise<string> {
  const sockets = new Set<Socket>()
  const [cert, key] = await Promise.all([readFile(certificates.serverCertFile), readFile(certificates.serverKeyFile)])
  const server = createServer({ cert, key, ALPNProtocols: ['h2'] }, (client) => {
    const upstream = connect(port, '127.0.0.1')
    for (const socket of [client, upstream]) sockets.add(socket)
    // If either socket closes, the other does too.
    pipeline(client, upstream, client, () => undefined)
  })
  stops.push(async () => {
    for (const socket of sockets) socket.destroy()
    await new Promise((resolve) => server.close(resolve))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  // The address of a server that listens on a TCP port is always an AddressInfo.
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Writes `puts` keys and returns the last revision. */
async function write({ cluster }: SimulatedEtcd, puts: number): Promise<bigint> {
  const { leader } = cluster
  if (leader === null) throw new Error('nobody leads')
  for (let n = 0; n < puts; n++) {
    await cluster.propose(leader, ({ keyspace }) => ({
      commit: keyspace.write((transaction) => transaction.put(Buffer.from(`app/${n}`), Buffer.alloc(100, n), 0n)),
      response: null,
    }))
  }
  return leader.state.keyspace.revision
}

it('records everything through a TLS terminator and a load balancer, across lost connections', async () => {
  const etcd = await startSimulatedEtcd({
    names: ['m1', 'm2', 'm3'],
    clock: systemClock,
    random: seededRandom(1),
  })
  stops.push(() => etcd.close())
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-tls-'))
  stops.push(() => rm(folder, { recursive: true, force: true }))
  const certificates = await makeCertificates(folder)
  const balancer = await startTcpProxy(etcd.endpoints.map((url) => Number(new URL(url).port)))
  stops.push(() => balancer.stop())
  const harness = await createCollectorHarness({ endpoints: [await startTlsTerminator(certificates, balancer.port)] })
  stops.push(() => harness.dispose())
  await harness.start({ tls: { ca: certificates.ca, cert: null, key: null, serverName: null } })

  let head = 0n
  for (let cut = 0; cut < 3; cut++) {
    head = await write(etcd, 20)
    await harness.recorded(head)
    balancer.cut()
  }

  const reader = await harness.reader()
  const row = await recordedCluster(reader, testClusterName)
  expect([row.epochs.length, row.gaps, head]).toEqual([1, [], 61n])
  expect((await recordedState(reader, row, 1, head)).size).toBe(20)
  expect((await reader.verify(row)).firstBad).toBeNull()
})
