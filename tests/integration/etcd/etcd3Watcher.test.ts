// @module-tag etcd

import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '../../../lib/core/clock'
import { watchKeyspace } from '../../../lib/etcd'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

/** Shows why etcdscope has its own watch. If etcd3 stops losing events here, revisit ADR 0020. */
it("keeps the events that etcd3's watcher loses after a disconnect during backfill", async () => {
  const etcd = await startEtcd({ version: '3.5' })
  const proxy = await startTcpProxy(Number(new URL(etcd.endpoints[0] ?? '').port))
  const writer = new Etcd3({ hosts: [...etcd.endpoints] })
  const client = new Etcd3({ hosts: proxy.endpoint })
  onTestFinished(async () => {
    writer.close()
    client.close()
    await proxy.stop()
    await etcd.stop()
  })
  // etcd sends 1,000 revisions per batch. The connection is cut during the second batch.
  const total = 2_000
  const cutBytes = 1_500_000
  for (let written = 0; written < total; written += 100) {
    await Promise.all(Array.from({ length: 100 }, () => writer.put('key').value('x'.repeat(1_000)).exec()))
  }

  proxy.cutAfter(cutBytes)
  let ours = 0
  const session = watchKeyspace({
    settings: clusterSettings([proxy.endpoint]),
    afterRevision: 1n,
    expectedClusterId: null,
    clock: systemClock,
    signal: new AbortController().signal,
  })
  for await (const item of session) {
    if (item.kind !== 'events') continue
    ours += item.events.length
    if (item.through > total) break
  }
  expect(proxy.accepted).toBeGreaterThan(1)
  expect(ours).toBe(total)

  proxy.cutAfter(proxy.bytesDown + cutBytes)
  const values: string[] = []
  const watcher = client.watch().key('key').startRevision('2').watcher()
  watcher.on('put', ({ value }) => values.push(value.toString()))
  await new Promise((resolve) => watcher.once('disconnected', resolve))
  await new Promise((resolve) => watcher.once('connected', resolve))
  await writer.put('key').value('last')
  await until('the last event', () => values.includes('last'))
  await watcher.cancel()
  expect(values.length - 1).toBeLessThan(total)
})
