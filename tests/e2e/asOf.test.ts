// @module-tag browser
// @module-tag kubectl

import { exec } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { openTab } from '../support/browser/openTab'
import { program } from '../support/processes/programs'
import type { Product } from '../support/product/product'
import { startRecordedProduct } from '../support/product/recordedProduct'
import { until } from '../support/until'
import { temporaryFolder } from '../unit/store/testDatabase'

let product: Product
let browser: Browser
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()

beforeAll(async () => {
  product = await startRecordedProduct()
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
})

/** Runs the command of a page in a shell, as it is printed. */
async function outputOf(route: string): Promise<string> {
  const { page, errors } = await openTab(await browser.newContext(), `${product.address}/c/${route}`)
  const panel = page.getByRole('region', { name: 'Read with kubectl' })
  await panel.waitFor()
  for (const toggle of await panel.getByRole('button', { expanded: false }).all()) await toggle.click()
  const command = await panel.locator('code').innerText()
  expect([await horizontalOverflow(page), errors]).toEqual([0, []])
  const HOME = temporaryFolder()
  const etcdscope = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
  writeFileSync(path.join(HOME, 'etcdscope'), `#!/bin/sh\nexec '${process.execPath}' '${etcdscope}' "$@"`, {
    mode: 0o755,
  })
  const PATH = [HOME, path.dirname(program('kubectl')), process.env.PATH].join(path.delimiter)
  return (await promisify(exec)(command, { cwd: HOME, env: { PATH, HOME } })).stdout
}

it('describes a deleted Pod with the command of its page', async () => {
  const [{ key, name }] = (await get('recorded/changes?resource=pods&op=delete&limit=1')).items
  expect(await outputOf(`recorded/history/object?key=${key}`)).toMatch(
    new RegExp(`^Name: +${name}\n.*^Events:\n +Type`, 'ms'),
  )
})

it('describes a workload with the command of its page', async () => {
  const { kind, namespace, name } = (await get('recorded/workloads?kind=Deployment&limit=1')).items[0]
  expect(await outputOf(`recorded/workloads/${kind}/${namespace}/${name}`)).toMatch(new RegExp(`^Name: +${name}\n`))
})

it.each([
  ['Kubernetes', true],
  ['etcd', false],
])('lists the Pods at the start of an incident of %s', async (_, isProblem) => {
  const { id } = await until('an incident', async () =>
    (await get('demo/incidents?about=all')).items?.find((one) => 'problem' in one === isProblem),
  )
  expect(await outputOf(`demo/incidents/${id}`)).toMatch(/NAME +READY +STATUS.*Running/s)
})
