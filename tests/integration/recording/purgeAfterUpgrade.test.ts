// @module-tag etcd

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { etcdWithClient } from '../../support/etcd/etcdWithClient'
import { hasCanary, plantedByOperators } from '../../support/generators/plantedCredentials'
import { startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

const manual = readFileSync(new URL('../../../docs/operations/backup-and-upgrade.md', import.meta.url), 'utf8')
const notes = manual.split(/^#+ /m).find((section) => section.startsWith('Purge after an upgrade from 2.0'))

it('removes the credentials that 1.4 stored with the commands of the upgrade notes', async () => {
  const { etcd, client } = await etcdWithClient()
  for (const { key, value } of plantedByOperators) await client.put(key).value(value)
  const file = path.join(etcd.folder, 'etcdscope.yaml')
  const configure = (defaults: object) =>
    writeFileSync(
      file,
      JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints, redact: { defaults } }] }),
    )
  const asStored = {
    rancher: false,
    dex: false,
    metallb: false,
    privateKeys: false,
    urlPasswords: false,
    credentials: false,
  }
  configure(asStored)
  const product = await startProduct({ ETCDSCOPE_CONFIG: file })
  onTestFinished(product.dispose)
  const values = () =>
    Promise.all(
      plantedByOperators.map(async ({ key }) =>
        (await fetch(`${product.address}/api/v1/clusters/prod/value?key=${key}`)).text(),
      ),
    )
  await until('the credentials to be stored', async () => (await values()).every((text) => hasCanary(text)))

  async function expectRedactedWith(defaults: object) {
    await product.stop()
    configure(defaults)
    await product.start()
    expect((await values()).filter((text) => hasCanary(text) || !text.includes('kept'))).toEqual([])
  }
  await expectRedactedWith({})

  let output = ''
  for (const command of notes.match(/(?<=^ {4}etcdscope ).*/gm)) {
    const env = { ETCDSCOPE_CONFIG: file, DATABASE_URL: product.databaseUrl }
    const { code, out, err } = await runCli(command.split(' '), { env })
    expect(code, err).toBe(0)
    output += out
  }
  expect(output).toMatch(new RegExp(`Dry run.*Purged ${plantedByOperators.length} changes.*intact`, 's'))
  // Without the rules, nothing is masked on read.
  await expectRedactedWith(asStored)
})
