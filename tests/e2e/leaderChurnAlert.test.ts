// @module-tag gate
// @module-tag etcd
// @module-tag browser
// @module-tag alertmanager

import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { Alert, Cluster, LeaderChange, Member } from '@/lib/contract'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { startEtcd } from '../support/etcd/etcdServer'
import { freePorts } from '../support/network/freePorts'
import { startProduct } from '../support/product/product'
import { startPrometheusProgram } from '../support/prometheus/prometheusPrograms'
import { until } from '../support/until'

it('notifies a webhook and Alertmanager of leader churn, and links to the changes', async () => {
  const receiver = await startHttpReceiver()
  // The long election timeout keeps a busy machine from causing elections in addition to the transfers.
  const etcd = await startEtcd({ members: 3 })
  onTestFinished(() => etcd.stop())
  const [alertmanagerPort = 0, port = 0] = await freePorts(2)
  const alertmanager = await startPrometheusProgram('prometheus-alertmanager', alertmanagerPort, etcd.folder, {
    route: { receiver: 'hook', group_by: ['alertname'], group_wait: '0s' },
    receivers: [{ name: 'hook', webhook_configs: [{ url: `${receiver.url}/alertmanager` }] }],
  })
  onTestFinished(() => alertmanager.stop())
  const config = path.join(etcd.folder, 'etcdscope.yaml')
  const channels = [{ name: 'Alertmanager', target: { kind: 'alertmanager', url: alertmanager.url } }]
  const alerts = { interval: '1s', allowTargets: ['127.0.0.1'], channels }
  await writeFile(config, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }], alerts }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config, PORT: String(port) })
  onTestFinished(() => product.dispose())
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const list = async <T>(route: string): Promise<T[]> =>
    (await (await fetch(`${product.address}/api/v1/${route}`)).json()).items

  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  const errors = watchErrors(page)
  await until('three healthy members', async () => (await list<Cluster>('clusters'))[0]?.quorum.healthy === 3)
  await page.goto(`${product.address}/c/prod/alerts/rules/new?for=slow-disk`)
  await page.getByRole('button', { name: 'Leader churn' }).click()
  const countsPlanned = page.getByLabel('Count planned changes')
  await page.getByRole('link', { name: 'Edit the built-in rule instead' }).waitFor()
  await countsPlanned.check()
  await page.getByRole('textbox', { name: 'Threshold', exact: true }).first().fill('4')
  await page.getByRole('textbox', { name: 'Pending period', exact: true }).first().fill('0')
  await page.getByRole('button', { name: 'Add a channel' }).click()
  const form = page.getByRole('complementary', { name: 'Channel' })
  await form.getByRole('textbox', { name: 'Name' }).fill('on call')
  await form.getByLabel('URL').fill(`${receiver.url}/direct`)
  expect(await countsPlanned.isChecked(), 'the draft survives adding a channel').toBe(true)
  await page.getByRole('button', { name: 'Save rule' }).click()
  await page.waitForURL((url) => !url.pathname.endsWith('/new'))

  const members = () => list<Member>('clusters/prod/members')
  const changes = () => list<LeaderChange>('clusters/prod/leader-changes')
  // The loop counts recorded changes instead of transfers, because a busy machine can cause extra elections.
  for (let count = (await changes()).length; count < 4; count = (await changes()).length) {
    const target = await until('a follower', async () => (await members()).find(({ isLeader }) => !isLeader))
    await etcd.etcdctl('move-leader', target.id, `--endpoints=${etcd.endpoints.join(',')}`)
    await until('the recorded change', async () => (await changes()).length > count)
    await until('the new leader', async () =>
      (await members()).some(({ id, isLeader }) => isLeader && id === target.id),
    )
  }
  // The default name avoids the title of the built-in rule.
  const payloadAt = (route: string) =>
    until(`a notification at ${route}`, () =>
      receiver.requests
        .filter((request) => request.path === route)
        .map(({ body }) => JSON.parse(body))
        .find(({ groupLabels }) => groupLabels.alertname === 'Leader churn 2'),
    )
  const [direct, relayed] = [await payloadAt('/direct'), await payloadAt('/alertmanager')]
  const summary = 'prod: Leader churn 2: 4 leader changes in the last 15 minutes (threshold 4)'
  expect(direct.title).toBe(`[FIRING:1] ${summary}`)
  expect(direct.text).toMatch(/At \d\d:\d\d: 3 of 3 members healthy.\nLikely cause: .+\nNext: .+\nDetails: http/)
  expect(relayed.alerts[0].annotations).toMatchObject({
    summary,
    description: direct.alerts[0].annotations.description,
  })
  expect(await list<Alert>('alerts?rule=etcdUnexplainedLeaderChurn')).toEqual([])

  await page.goto(relayed.alerts[0].generatorURL)
  const rows = page.getByRole('region', { name: 'Leader changes' }).getByRole('listitem')
  await rows.nth(3).waitFor()
  expect((await rows.allInnerTexts()).join()).toContain('transferred leadership')
  await page.getByText('Current health: 3 of 3 members healthy').waitFor()
  await page.getByRole('button', { name: 'Acknowledge' }).waitFor()
  expect(await seriousFindings(page)).toEqual([])
  expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)

  // A database alert shows growth and maintenance commands instead of leader changes.
  await etcd.etcdctl('put', '/reports/1', 'x')
  await until('the recorded write', async () => (await list('clusters/prod/changes?prefix=/reports/')).length > 0)
  const measure = { kind: 'metric', metric: 'etcd_mvcc_db_total_size_in_bytes', agg: 'last', across: 'max' }
  const data = { name: 'Size', measure, comparison: '>', thresholds: [{ severity: 'info', value: 0 }] }
  await page.request.post(`${product.address}/api/v1/alert-rules`, { data, failOnStatusCode: true })
  const size = await until('the database alert', async () => (await list<Alert>('alerts?rule=Size'))[0])
  await page.goto(`${product.address}/c/prod/alerts/firing/${size.id}`)
  await page.getByRole('region', { name: 'Database growth' }).getByText('/reports').waitFor()
  await page.getByRole('region', { name: 'What to do' }).waitFor()
  expect(await rows.count()).toBe(0)
  expect(errors).toEqual([])
})
