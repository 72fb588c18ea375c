// @module-tag etcd

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { etcdWithClient } from '../../support/etcd/etcdWithClient'
import { startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

const redactedText = /\w+-host|\w+ phrase/
const profiles = [
  {
    name: 'billing',
    keys: [
      { key: 'owner', resource: 'owners', role: 'leader', leased: true },
      { key: 'wanted', resource: 'wanted' },
      { key: 'applied', resource: 'applied', type: 'status' },
    ],
    checks: [{ title: 'Greeting', desired: { key: 'wanted' }, actual: { key: 'applied' } }],
  },
]
const ruleFor = (name: string, measure: object, summary: string) => ({
  name,
  measure: { kind: 'state', ...measure },
  comparison: '>',
  thresholds: [{ severity: 'warning', value: 0 }],
  annotations: { summary },
})
const rules = [
  ruleFor(
    'Led',
    { state: 'application-leader-changes', windowMs: 600_000 },
    'From {{ labels.from }} to {{ labels.to }}',
  ),
  ruleFor('Differs', { state: 'application-unconverged-seconds' }, 'Not converged: {{ labels.message }}'),
]

it("applies a reloaded rule to an application's alerts and waiting messages, and purges them", async () => {
  const { etcd, client } = await etcdWithClient()
  const receiver = await startHttpReceiver()
  receiver.responses.push(...Array(100).fill({ status: 503 }))
  const file = path.join(etcd.folder, 'etcdscope.yaml')
  const channels = [{ name: 'hook', target: { kind: 'webhook', url: receiver.url }, groupWaitMs: 0, quoteValues: true }]
  const alerts = { allowPrivateTargets: true, rules, channels }
  const configure = (redact: object) =>
    writeFileSync(
      file,
      JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints, redact }], profiles, alerts }),
    )
  configure({})
  const product = await startProduct({ ETCDSCOPE_CONFIG: file })
  onTestFinished(product.dispose)
  const env = { ETCDSCOPE_CONFIG: file, DATABASE_URL: product.databaseUrl }
  const api = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).text()
  const shown = async () => (await Promise.all(['alerts', 'alerts/history', 'clusters/prod/changes'].map(api))).join()
  const fileContent = () =>
    ['', '-wal'].map((end) => readFileSync(`${product.databaseUrl.slice(5)}${end}`, 'latin1')).join()
  const bodies = (status: number) =>
    receiver.requests.flatMap((sent) => (sent.status === status ? sent.body : [])).join()

  await until('a live recording', async () => JSON.parse(await api('clusters/prod')).state === 'live')
  await client.put('/billing/wanted').value('pear phrase')
  await client.put('/billing/applied').value('plum phrase')
  for (const name of ['kiwi-host', 'lime-host']) {
    const lease = client.lease(600, { autoKeepAlive: false })
    await client.delete().key('/billing/owner')
    await lease.put('/billing/owner').value(name)
  }
  await until('both refused messages', () => /lime-host/.test(bodies(503)) && /pear phrase/.test(bodies(503)))
  expect(await shown()).toContain('From kiwi-host to lime-host')

  configure({ keyPrefixes: ['/billing/'] })
  await until('an attempt after the reload', () => /From lease \w+ to lease/.test(bodies(503)))
  receiver.responses.length = 0
  await until('both messages', () => /From lease \w+ to lease/.test(bodies(200)) && /Not converged/.test(bodies(200)))
  expect(bodies(200).match(redactedText)).toBeNull()
  expect((await shown()).match(redactedText)).toBeNull()
  const endOfDifference = async () =>
    JSON.parse(await api('alerts?state=resolved')).items.find(({ rule }) => rule === 'Differs')
  await until('the end of the alert on the redacted check', async () => (await endOfDifference()) !== undefined)
  expect((await endOfDifference()).annotations.end_reason).toBe('data-missing')
  const { items: events } = JSON.parse(await api('alerts/history?rule=Differs'))
  expect(events.map(({ kind, endReason }) => [kind, endReason])).toEqual([
    ['resolved', 'data-missing'],
    ['firing', undefined],
  ])
  expect((await runCli(['alerts', '--state', 'all', '--rule', 'Differs'], { env })).out).toMatch(/^warning +closed /m)

  expect(await runCli(['purge', '--apply'], { env })).toMatchObject({ code: 0 })
  expect(fileContent().match(/(kiwi|lime)-host|(pear|plum) phrase/)).toBeNull()
  expect(await runCli(['verify'], { env })).toMatchObject({ code: 0 })
})
