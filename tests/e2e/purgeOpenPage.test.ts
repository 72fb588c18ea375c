// @module-tag etcd
// @module-tag browser

import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('removes a purged value from a list that is open and longer than its first page', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  onTestFinished(() => client.close())
  const config = path.join(etcd.folder, 'etcdscope.yaml')
  const configure = (settings = {}) =>
    writeFileSync(config, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints, ...settings }] }))
  configure()
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  onTestFinished(() => product.dispose())
  const stateOf = async () => (await (await fetch(`${product.address}/api/v1/clusters/prod`)).json()).state
  await until('a live recording', async () => (await stateOf()) === 'live')
  for (let at = 0; at < 120; at++) await client.put(`/app-${at}/name`).value('1')
  for (const colour of ['first', 'kilo-canary']) await client.put('/house/door').value(JSON.stringify({ colour }))
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  await page.goto(`${product.address}/c/prod/history?range=1h`)
  const log = page.locator('.history-log')
  await log.getByText('kilo-canary').first().waitFor()

  configure({ redact: { keyPrefixes: ['/house/'] } })
  const program = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
  const env = { PATH: process.env.PATH, DATABASE_URL: product.databaseUrl, ETCDSCOPE_CONFIG: config }
  await promisify(execFile)(process.execPath, [program, 'purge', '--apply'], { env, cwd: etcd.folder })
  await log.getByText('kilo-canary').first().waitFor({ state: 'detached' })
  await log.getByText('/house/door').first().waitFor()
  expect(await log.innerText()).not.toContain('kilo-canary')
})
