// @module-tag etcd
// @module-tag browser

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { expectChartsInWindow } from '../support/browser/overviewLayout'
import { startEtcd } from '../support/etcd/etcdServer'
import { freePorts } from '../support/network/freePorts'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('pages for a tie without blaming a member, and lets the operator decide on the page', async () => {
  const receiver = await startHttpReceiver()
  const etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  onTestFinished(() => etcd.stop())
  const [, m2, m3] = etcd.members
  await etcd.etcdctl('put', '/config', 'original')
  await m3.stop()
  const file = path.join(m3.dataDir, 'member/snap/db')
  await writeFile(file, (await readFile(file, 'latin1')).replaceAll('original', 'tampered'), 'latin1')
  await m3.start()
  await m2.stop()
  const config = path.join(etcd.folder, 'etcdscope.yaml')
  const channels = [{ name: 'pager', target: { kind: 'webhook', url: receiver.url } }]
  const alerts = { interval: '1s', allowTargets: ['127.0.0.1'], channels }
  await writeFile(config, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }], alerts }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config, PORT: String((await freePorts(1))[0]) })
  onTestFinished(() => product.dispose())

  const paged = await until(
    'a critical notification',
    () =>
      receiver.requests
        .flatMap(({ body }) => JSON.parse(body).alerts)
        .find(({ labels }) => labels.severity === 'critical'),
    90_000,
  )
  expect(paged.annotations.summary).toContain('members have different data')
  expect(JSON.stringify(receiver.requests)).not.toMatch(/[dD]ata (of|on) m\d (differs|is damaged)|away from m\d/)

  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await (await browser.newContext({ viewport: { width: 1440, height: 900 } })).newPage()
  const errors = watchErrors(page)
  await page.goto(`${product.address}/c/prod/members`)
  const firstAdvice = () => page.getByRole('region', { name: 'What to do' }).locator('summary').first().innerText()
  async function mark(name: string, choice: string) {
    await page.getByRole('combobox', { name: `What you know of ${name}` }).click()
    await page.getByRole('option', { name: choice }).click()
  }
  await expect.poll(firstAdvice).toContain('Compare the members')
  await mark('m1', 'Data is right')
  await expect.poll(firstAdvice).toContain('Replace m3')
  await mark('m1', 'Data is lost or wrong')
  await expect.poll(firstAdvice).toContain('Replace m1')
  expect(await seriousFindings(page)).toEqual([])
  expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)

  await page.goto(`${product.address}/c/prod/overview`)
  await expectChartsInWindow(page, { problems: 2, workloadLanes: 0 })
  await page.getByRole('link', { name: /^etcd health Members have diverged.*2 of 3 members healthy/ }).waitFor()
  const problem = page.locator('.problems > li').first()
  expect(await problem.innerText()).not.toContain('Next step:')
  await problem.getByRole('button', { name: 'What to do' }).click()
  await problem.getByText('Next step:').waitFor()
  expect(errors).toEqual([])
})
