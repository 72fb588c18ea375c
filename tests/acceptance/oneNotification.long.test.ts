// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Runs a new installation with default settings, and a webhook that is added through the API. */
async function installation(args: string[] = []) {
  const receiver = await startHttpReceiver()
  const etcd = await startEtcd({ members: 3, failover: true, args })
  onTestFinished(() => etcd.stop())
  const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') })
  onTestFinished(() => product.dispose())
  const list = async (route: string) => (await (await fetch(`${product.address}/api/v1/${route}`)).json()).items
  const post = async (route: string, body: object) => {
    const response = await fetch(`${product.address}/api/v1/${route}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
    expect(response.status, await response.text()).toBe(200)
  }
  const healthy = () =>
    until('three healthy members', async () =>
      (await list('clusters')).find(({ quorum, leader }) => quorum.healthy === 3 && leader),
    )
  const { name: cluster } = await healthy()
  await post('channels', {
    name: 'hook',
    target: { kind: 'webhook', url: receiver.url },
    allowPrivateAddress: true,
    groupIntervalMs: 0,
  })
  const isHandled = ({ notified, unsent }) => notified[0]?.state === 'sent' || unsent?.[0]?.reason === 'known-problem'
  const handled = async (...rules: string[]) => {
    const names = async () => (await list('alerts?state=firing')).filter(isHandled).map(({ rule }) => rule)
    await expect.poll(names, { interval: 1_000 }).toEqual(expect.arrayContaining(rules))
  }
  const messages = () => receiver.requests.map(({ body }) => JSON.parse(body))
  return { etcd, cluster, list, post, healthy, handled, messages }
}

it('sends only the incident and the own rule for three killed leaders, and silences all with the incident', async () => {
  const { etcd, cluster, list, post, healthy, handled, messages } = await installation()
  const measure = { kind: 'state', state: 'leader-changes', windowMs: 3_600_000 }
  await post('alert-rules', {
    name: 'Churn',
    measure,
    comparison: '>=',
    thresholds: [{ severity: 'warning', value: 3 }],
  })
  for (let kills = 1; kills <= 3; kills++) {
    const { leader } = await healthy()
    const member = etcd.members.find(({ name }) => name === leader.name)
    await member.kill('SIGKILL')
    await until('a new leader', async () => (await list(`clusters/${cluster}/leader-changes`)).length >= kills)
    await until('the failed member', async () => (await list('clusters'))[0].quorum.healthy === 2)
    await member.start()
  }
  await handled('etcdIncident', 'Churn', 'etcdUnexplainedLeaderChurn')
  const groups = messages().map(({ groupLabels }) => groupLabels)
  expect(groups.map(({ alertname }) => alertname).sort()).toEqual(['Churn', 'etcdIncident'])

  const matchers = [{ name: 'incident', value: groups.find(({ alertname }) => alertname === 'etcdIncident').incident }]
  await post('silences', { matchers, author: 'ada', reason: 'Known', endsAt: '1h' })
  expect(await list('alerts?state=firing&silenced=false')).toEqual([])
  expect(await list('silences')).toMatchObject([{ matched: 3 }])
})

it('sends one notification for a full database', async () => {
  const { etcd, handled, messages } = await installation(['--quota-backend-bytes=1000000'])
  const fill = async () => {
    for (let nth = 0; nth < 100; nth++) await etcd.etcdctl('put', `/reports/${nth}`, 'x'.repeat(100_000))
  }
  await expect(fill()).rejects.toThrow('database space exceeded')
  await handled('etcdIncident', 'etcdAlarm')
  expect(messages().map(({ groupLabels }) => groupLabels.alertname)).toEqual(['etcdIncident'])
})
