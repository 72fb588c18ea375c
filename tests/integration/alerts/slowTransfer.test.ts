// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { startAlerts, testRule } from '../../support/alerts/alertEngine'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

const countOf = (name: string, state: string) =>
  testRule(name, { measure: { kind: 'state', state, windowMs: 600_000 } })

it('records move-leader as planned and counts no churn, although a slow network stalls the reads', async () => {
  // The long election timeout rules out a real election.
  const args = ['--election-timeout', '10000', '--heartbeat-interval', '200', '--pre-vote']
  const cluster = await startEtcd({ members: 3, peerLinks: true, args })
  onTestFinished(() => cluster.stop())
  const harness = await createCollectorHarness(cluster)
  onTestFinished(() => harness.dispose())
  await harness.start({ metricsIntervalMs: 2_000 })
  const reader = await harness.reader()
  const alerts = await startAlerts(harness.databaseUrl, [
    countOf('Churn', 'unplanned-leader-changes'),
    countOf('AnyChange', 'leader-changes'),
  ])
  onTestFinished(() => alerts.stop())
  const row = await until('the cluster to be recorded', () => reader.cluster(testClusterName))
  const leader = await until('a leader', async () =>
    (await reader.memberStates(row, 0, Date.now())).findLast(({ state }) => state === 'leader'),
  )
  // A call can only be counted from the member's first scrape on.
  const follower = await until('every member to be scraped', async () => {
    const series = await reader.samples(row, { metrics: ['process_start_time_seconds'], afterMs: 0, toMs: Date.now() })
    return series.length === 3 && series.find(({ labels }) => labels.member !== leader.name)?.labels.member_id
  })

  const fromMs = Date.now()
  cluster.links?.delay(600)
  const endpoint = cluster.members.find(({ name }) => name === leader.name)?.endpoint
  await cluster.etcdctl('move-leader', follower, `--endpoints=${endpoint}`, '--command-timeout=60s')
  await alerts.step('AnyChange', 'firing', fromMs)
  await until(
    'the transfer to be planned',
    async () => (await reader.leaderChanges(row, fromMs, Date.now()))[0]?.planned,
  )

  expect(await reader.leaderChanges(row, fromMs, Date.now())).toMatchObject([{ toMemberId: follower, planned: true }])
  expect((await alerts.steps()).map(({ alert }) => alert.rule)).not.toContain('Churn')
})
