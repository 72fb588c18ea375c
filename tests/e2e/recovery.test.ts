// @module-tag gate
// @module-tag etcd
// @module-tag browser

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { startEtcd } from '../support/etcd/etcdServer'
import { freePorts } from '../support/network/freePorts'
import { createOperator } from '../support/product/operator'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('leads from the notification of an outage to a recovered cluster with its lost writes', async () => {
  const receiver = await startHttpReceiver()
  const etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  onTestFinished(() => etcd.stop())
  const [m1, m2, m3] = etcd.members
  const config = path.join(etcd.folder, 'etcdscope.yaml')
  const channels = [{ name: 'pager', target: { kind: 'webhook', url: receiver.url } }]
  const alerts = { interval: '1s', allowTargets: ['127.0.0.1'], channels }
  await writeFile(config, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }], alerts }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config, PORT: String((await freePorts(1))[0]) })
  onTestFinished(() => product.dispose())
  const api = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/prod${route}`)).json()
  const etcdctl = (...args: string[]) => etcd.etcdctl(`--endpoints=${m1.endpoint}`, ...args)
  const reported = (name: string, revision: number) =>
    until(`${name} to report revision ${revision}`, async () =>
      (await api('/members')).items?.some((one) => one.name === name && one.revision === String(revision)),
    )

  await etcdctl('put', '/app/flags', 'old')
  await etcdctl('put', '/app/legacy', 'old')
  await reported('m3', 3)
  await m3.stop()
  await until('a leader', () =>
    etcdctl('get', 'none').then(
      () => true,
      () => false,
    ),
  )
  await etcdctl('put', '/app/flags', 'new')
  await etcdctl('del', '/app/legacy')
  await etcdctl('put', '/app/route', 'new')
  await etcdctl('put', '/db/password', 'Tr0ub4dor')
  await reported('m1', 7)
  await reported('m2', 7)
  await Promise.all([m1, m2].map((member) => member.kill('SIGKILL')))

  const link = await until(
    'a notification with the plan',
    () => receiver.requests.flatMap(({ body }) => JSON.parse(body).alerts).find((one) => one.recoveryURL)?.recoveryURL,
  )
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await (await browser.newContext({ viewport: { width: 1440, height: 900 } })).newPage()
  const errors = watchErrors(page)
  await page.goto(link)
  const plan = page.getByRole('region', { name: 'Recovery plan' })
  const options = () => plan.locator('summary').allInnerTexts()
  await expect.poll(options).toContain('Start 2 of m1, m2 and m3. Nothing is lost.')
  // An option that was opened before the new plan arrives would keep the steps of the old one.
  let respond = () => {}
  const responded = new Promise<void>((resolve) => (respond = resolve))
  await page.route(/\/recovery\?.*damaged=\w/, (route) => responded.then(() => route.continue()))
  for (const name of ['m1', 'm2']) {
    await plan.getByRole('combobox', { name: `What you know of ${name}` }).click()
    await page.getByRole('option', { name: 'Data is lost' }).click()
  }
  expect(await options()).toEqual([])
  respond()
  await expect
    .poll(async () => (await options())[0])
    .toBe('Rebuild from m3. 4 known revisions are lost, judging by the last reports.')
  await plan.locator('summary').first().click()
  await plan.locator('details[open] li').first().waitFor()
  expect(await seriousFindings(page)).toEqual([])
  expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)
  await page.setViewportSize({ width: 1440, height: 900 })
  const steps = await plan.locator('details[open] ol > li').evaluateAll((items) =>
    items.map((item) => ({
      text: item.firstChild.textContent,
      command: item.querySelector('.maintenance-command code')?.textContent,
    })),
  )
  const operator = await createOperator({
    etcd,
    binaries: await etcdBinary('3.5'),
    env: { ETCDSCOPE_URL: product.address },
    recorded: () => until('the new epoch', () => api('').then(({ epoch, state }) => epoch === 2 && state === 'live')),
  })
  await operator.follow(steps)
  // The steps stay in view, although the quorum is back before the last of them.
  await plan.getByText('The cluster has a quorum').waitFor()
  expect(await plan.locator('details[open] ol > li').count()).toBe(steps.length)

  const { id } = await until('the incident of the restore', async () =>
    (await api('/incidents?from=-10m&to=now')).items.find(({ causes }) =>
      causes.some(({ kind }) => kind === 'restore'),
    ),
  )
  await page.goto(`${product.address}/c/prod/incidents/${id}`)
  const lost = page.getByRole('region', { name: 'Lost writes' })
  await lost.getByText('The cluster lacks the last write to 4 keys.').waitFor()
  async function downloaded(name: string) {
    const [download] = await Promise.all([page.waitForEvent('download'), lost.getByRole('button', { name }).click()])
    return download
  }
  const sealed = await downloaded('etcdctl script without them')
  expect(await readFile(await sealed.path(), 'utf8')).toBe(await operator.read('lost.sh'))
  const opened = await downloaded('etcdctl script with credentials')
  expect([sealed, opened].map((one) => one.suggestedFilename())).toEqual([
    'prod-lost-e1.sh',
    'prod-lost-e1-with-credentials.sh',
  ])
  await operator.shell(`sh ${await opened.path()} --endpoints=${m1.endpoint}`)
  expect(await etcdctl('get', '/db/password', '--print-value-only')).toBe('Tr0ub4dor\n')
  expect(await etcdctl('get', '/app', '--prefix')).toBe('/app/flags\nnew\n/app/route\nnew\n')
  expect(errors).toEqual([])
})
