// @module-tag etcd
// @module-tag prometheus

import { expect, it, onTestFinished } from 'vitest'
import { followPrometheus } from '@/lib/archive/prometheus/followPrometheus'
import { createCollectorStatus, snapshotOf } from '@/lib/collector'
import { noNamedMetrics } from '@/lib/collector/members/metrics/namedMetrics'
import { environmentPrometheus } from '@/lib/config/clusters/prometheusSettings'
import { systemClock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { startEtcd } from '../../support/etcd/etcdServer'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { startPrometheus } from '../../support/prometheus/prometheusServer'
import { testDatabase } from '../../unit/store/testDatabase'

it('reports a member that Prometheus no longer scrapes, but not one that is down', async () => {
  const etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  onTestFinished(() => etcd.stop())
  const links = await Promise.all(etcd.endpoints.map((url) => startTcpProxy(Number(new URL(url).port))))
  const targets = links.map(({ port }) => `127.0.0.1:${port}`)
  const prometheus = await startPrometheus({ targets, intervalSeconds: 1 })
  onTestFinished(() => Promise.all([prometheus, ...links].map((one) => one.stop())))
  const { reader, writer, cluster } = await testDatabase()
  const variables = {
    ETCDSCOPE_PROMETHEUS_URL: `http://127.0.0.1:${prometheus.port}`,
    ETCDSCOPE_PROMETHEUS_MATCH: 'job=etcd',
    ETCDSCOPE_PROMETHEUS_BACKFILL: '1m',
  }
  const status = createCollectorStatus(systemClock.nowMs, () => {})
  const documentOf = (source) => source.complete(snapshotOf(null, status, null))
  function follow(storedCursor?: object) {
    const abort = new AbortController()
    const source = followPrometheus(reader, {
      cluster,
      writer,
      storedCursor,
      signal: abort.signal,
      clock: systemClock,
      saveStatus: async () => {},
      settings: environmentPrometheus(variables, { folder: etcd.folder, hasEtcd: false }),
      members: null,
      namedMetrics: () => noNamedMetrics,
      log: () => {},
      failureLog: new FailureLog(() => {}),
    })
    const stop = () => Promise.all([abort.abort(), source.stopped])
    onTestFinished(stop)
    return { ...source, stop }
  }
  const first = follow()
  await expect.poll(() => documentOf(first).prometheusCursor?.members?.length).toBe(3)
  expect(first.lostSight()).toBeNull()

  await etcd.members[1].kill('SIGKILL')
  links[0].refuse(true)
  links[0].cut()
  const lost = { members: [targets[0]], cause: expect.stringContaining('their peers are connected') }
  await expect.poll(() => first.lostSight(), { timeout: 180_000 }).toEqual(lost)

  await first.stop()
  const restarted = follow(documentOf(first).prometheusCursor)
  expect(restarted.lostSight()).toEqual(lost)
  links[0].refuse(false)
  await expect.poll(() => restarted.lostSight()).toBeNull()
})
