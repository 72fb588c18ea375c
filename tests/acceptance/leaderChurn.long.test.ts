// @module-tag etcd
// @module-tag kubernetes

import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startKubeadmCluster } from '../support/kubernetes/kubeadmCluster'
import { report } from '../support/longRun'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

it('sends churn within 90 s of the third crash of the leader, after the first one has notified and resolved', async () => {
  const plane = await startKubeadmCluster({ failover: true })
  onTestFinished(() => plane.stop())
  const product = await startProduct({ KUBECONFIG: plane.kubeconfig })
  onTestFinished(() => product.dispose())
  const env = { KUBECONFIG: plane.kubeconfig, DATABASE_URL: product.databaseUrl }
  expect(await runCli(['connect', '--context', 'test'], { env })).toMatchObject({ code: 0 })
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
  await until(
    'the demo to be replaced',
    async () => `${(await get('clusters')).items.map(({ name }) => name)}` === 'test',
  )

  const receiver = await startHttpReceiver()
  const created = await fetch(`${product.address}/api/v1/channels`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'hook', target: { kind: 'webhook', url: receiver.url }, allowPrivateAddress: true }),
  })
  expect(created.status).toBe(200)
  const messages = () => receiver.requests.map(({ body }) => JSON.parse(body))
  onTestFinished(() =>
    report(
      messages()
        .map(({ title, text }) => `${title}\n${text}`)
        .join('\n\n'),
    ),
  )
  const message = (pattern: RegExp) =>
    until(`a message with ${pattern}`, () => messages().find(({ title, text }) => pattern.test(`${title}\n${text}`)))

  const [member] = plane.etcd.members
  const elections = async () => (await get('clusters/test/leader-changes')).items.filter(({ planned }) => !planned)
  async function crash(count: number, whileDown = async () => {}) {
    await plane.etcd.makeLeader(member)
    await until('the member to lead a healthy cluster', async () => {
      const { leader, quorum } = await get('clusters/test')
      return leader?.name === member.name && quorum.healthy === 3
    })
    const killedMs = Date.now()
    await member.kill('SIGKILL')
    await until('the election', async () => (await elections()).length >= count)
    await whileDown()
    await member.start()
    return killedMs
  }

  const firstMs = await crash(1, async () => {
    const causes = async () => (await get('clusters/test/incidents?from=-1h&to=now')).items.flatMap((one) => one.causes)
    const cause = await until('the refused port to be evidence', async () =>
      (await causes()).find(({ evidence }) => evidence.some(({ text }) => text.includes('metrics port were refused'))),
    )
    expect(JSON.stringify(cause)).not.toContain('paused')
  })
  await until('the first page', () => messages().some(({ groupLabels }) => groupLabels.alertname === 'etcdIncident'))
  await until('its alert to resolve', async () =>
    (await get('alerts?state=firing')).items.every(({ rule }) => rule !== 'etcdIncident'),
  )
  await crash(2)
  const thirdMs = await crash(3)
  expect(thirdMs - firstMs).toBeLessThan(600_000)

  expect(await message(/3 unplanned leader changes/)).toMatchObject({ status: 'firing' })
  // The kill precedes the election, so this is an upper bound.
  const delayMs = Date.now() - thirdMs
  report(`The churn message came ${delayMs} ms after the third crash.`)
  expect(delayMs).toBeLessThan(90_000)
  const loop = await message(/keeps restarting/)
  expect(loop.status).toBe('firing')
  expect(loop.title).not.toContain('already over')
}, 900_000)
