// @module-tag etcd

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { startEtcd } from '../../support/etcd/etcdServer'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import { until, untilValue } from '../../support/until'

/** Compares the stated impact with what a client of a real cluster experiences. */

const call = (endpoint: string, method: string, body: object, timeoutMs = 5_000) =>
  fetch(`${endpoint}/v3/${method}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMs),
  })

/** Writes through every member at a steady rate, without waiting. Returns a function that gives the longest pause. */
function writeThrough(endpoints: readonly string[]) {
  const doneMs: number[] = []
  const put = (endpoint: string) =>
    call(endpoint, 'kv/put', { key: btoa('/client'), value: btoa('1') }).then(
      ({ ok }) => ok && doneMs.push(Date.now()),
      () => 'A paused or killed member does not respond.',
    )
  const timer = setInterval(() => endpoints.forEach(put), 50)
  onTestFinished(() => clearInterval(timer))
  return () => Math.max(...doneMs.slice(1).map((ms, at) => ms - doneMs[at]))
}

it.each([
  ['3.5', 'SIGSTOP', 0],
  ['3.4', 'SIGKILL', 1],
] as const)(
  'etcd %s: after %s of the leader, the impact bounds the pause and counts %i leases',
  async (version, signal, leases) => {
    const etcd = await startEtcd({
      version,
      members: 3,
      failover: true,
      args: ['--pre-vote', '--election-timeout=2500'],
    })
    const collector = await createCollectorHarness(etcd)
    onTestFinished(async () => {
      await collector.dispose()
      await etcd.stop()
    })
    const [leader, follower] = etcd.members
    await etcd.makeLeader(leader)
    await collector.start()
    const reader = await collector.reader()
    const cluster = await until('the cluster', () => reader.cluster(testClusterName))
    const counted = {
      metrics: ['etcd_debugging_server_lease_expired_total'],
      afterMs: 0,
      toMs: Number.MAX_SAFE_INTEGER,
    }
    await until('scrapes of every member', async () => (await reader.samples(cluster, counted)).length === 3)
    const longestPauseMs = writeThrough(etcd.endpoints)
    await sleep(2_000)
    // Nobody renews this lease. The new leader extends it once.
    if (leases > 0) await call(follower.endpoint, 'lease/grant', { TTL: 4 })
    await leader.kill(signal)
    await sleep(10_000)
    await (signal === 'SIGSTOP' ? leader.kill('SIGCONT') : leader.start())

    const { incidents } = analyzedQueries({ databaseUrl: collector.databaseUrl, clock: systemClock })
    const list = () =>
      incidents({ reader, nowMs: Date.now(), version: '' }, { cluster: testClusterName, from: '-10m', to: 'now' })
    const { items } = await untilValue(
      'the incident to end',
      list,
      ({ items }) => items.length > 0 && items[0].to !== null,
    )
    const { writePause, expiredLeases, summary } = items[0].impact
    expect(summary).toMatch(/^Writes stopped for up to [\d.]+ s, and (no|1) lease expired\./)
    expect(expiredLeases).toBe(leases)
    // The client's pause includes its own interval and the first write after the election.
    expect(writePause.longestMs).toBeGreaterThan(longestPauseMs() - 500)
    expect(writePause.longestMs).toBeLessThan(longestPauseMs() + 3_000)
  },
)
