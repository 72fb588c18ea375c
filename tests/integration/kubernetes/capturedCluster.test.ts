// @module-tag etcd
// @module-tag kubernetes

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { launchBrowser, watchErrors } from '../../support/browser/browser'
import { openWorkloadDatabase, recordedChanges, type WorkloadDatabase } from '../../support/history/workloadDatabase'
import { type ControlPlane, startControlPlane } from '../../support/kubernetes/controlPlane'
import { documentedAccount } from '../../support/kubernetes/documentedAccount'
import { shortOrLong } from '../../support/longRun'
import { freePorts } from '../../support/network/freePorts'
import { startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'

/**
 * Restores the final state of the captured cluster behind a real API server, and dry-runs the exports of earlier
 * revisions. The API server must accept every object, except those that the export marks as immutable. The same API
 * server is then used as a managed cluster, because starting a second one is expensive.
 */

const fixture = path.join(import.meta.dirname, '../../fixtures/kubernetes/snapshot.db.gz')
describe('an API server with the captured cluster', () => {
  let plane: ControlPlane
  let record: WorkloadDatabase
  beforeAll(async () => {
    record = await openWorkloadDatabase()
    await record.append(recordedChanges())
    const snapshot = path.join(path.dirname(record.databaseUrl.slice('file:'.length)), 'snapshot.db')
    await writeFile(snapshot, gunzipSync(await readFile(fixture)))
    plane = await startControlPlane({ snapshot })
  })
  afterAll(async () => {
    await plane?.stop()
    await record?.close()
  })

  it.each(shortOrLong(['4500'], ['1500', '4500', '12000']))('accepts the export of revision %s', async (at) => {
    const { out: file } = await runCli(['export', '/registry/', '--at', at], {
      env: { DATABASE_URL: record.databaseUrl },
    })
    const documents = file.split('\n---\n').slice(1)
    expect(documents.length).toBeGreaterThan(150)
    const markedImmutable = documents.filter((one) => one.includes('cannot be changed in place'))
    expect(markedImmutable.length).toBeLessThan(4)
    const accepted = new Set<string>()
    for (const command of ['replace', 'create']) {
      const { out } = await plane.tryKubectl([command, '--dry-run=server', '-o', 'json', '-f', '-'], file)
      for (const name of namesIn(out)) accepted.add(name)
    }
    expect(accepted.size).toBeGreaterThan(150)
    const rejected = documents.filter((one) => !accepted.has(nameOf(one)))
    expect(rejected.map(nameOf).filter((name) => !markedImmutable.map(nameOf).includes(name))).toEqual([])
  })

  it('stops the connection test at the step that fails', async () => {
    const check = async (kubeconfig: string, edit = (text: string) => text) => {
      await writeFile(`${kubeconfig}-edited`, edit(await readFile(kubeconfig, 'utf8')))
      const { code, out } = await runCli(['check'], { env: { ETCDSCOPE_KUBECONFIG: `${kubeconfig}-edited` } })
      expect(out).not.toContain('wr0ng')
      return `${code} ${out}`
    }
    const [closedPort] = await freePorts(1)
    const edits: [RegExp, string, RegExp][] = [
      [/"token":/, '"tokenFile":', /✗ Credentials/],
      [/127\.0\.0\.1:\d+/, `127.0.0.1:${closedPort}`, /✓ Credentials.*\n {2}✗ Connection .*connection refused/],
      [/certificate-authority/, 'ignored', /✓ Connection.*\n {2}✗ TLS .*not trusted/],
      [/token-of-[\w-]+/, 'wr0ng', /✓ TLS.*\n {2}✗ Login .*\(401\)/],
    ]
    for (const [from, to, expected] of edits) {
      const out = await check(plane.kubeconfig, (text) => text.replace(from, to))
      expect(out).toMatch(expected)
      expect(out).toMatch(/^1 /)
      expect(out).not.toContain('Version')
    }

    // The check is polled, because a changed role takes effect only shortly after it is applied.
    const expectOutput = (kubeconfig: string, expected: RegExp) =>
      expect.poll(() => check(kubeconfig), { interval: 500 }).toMatch(expected)
    const kubeconfig = await documentedAccount(plane, () => false)
    await expectOutput(kubeconfig, /^1 [^✗]*✗ Permission .*cannot list/)
    const grant = (verbs: string[]) => {
      const rules = [{ apiGroups: [''], resources: ['pods', 'namespaces'], verbs }]
      return plane.kubectl(['patch', 'clusterrole/etcdscope', '-p', JSON.stringify({ rules })])
    }
    await grant(['list'])
    await expectOutput(kubeconfig, /^1 [^✗]*✗ Permission +No resource can be recorded/)
    await grant(['list', 'watch'])
    const { gitVersion } = JSON.parse(await plane.kubectl(['get', '--raw', '/version']))
    const rest = `.*Not recorded: .*\\n  - Metrics .*\\n +kubectl --context \\S+ create .*\\n  ✓ Version +Kubernetes ${gitVersion.slice(1)}`
    await expectOutput(kubeconfig, new RegExp(`^0 [^✗]*✓ Permission +2 of \\d+ resources${rest}`))
  })

  it('fills the dashboard as its only source, with the role from the manual', { tags: ['browser'] }, async () => {
    const kubeconfig = await documentedAccount(plane, (rule) => !('nonResourceURLs' in rule))
    const product = await startProduct({ ETCDSCOPE_KUBECONFIG: kubeconfig })
    onTestFinished(() => product.dispose())
    const browser = await launchBrowser()
    onTestFinished(() => browser.close())
    const page = await browser.newPage({ viewport: { width: 1440, height: 1400 } })
    const errors = watchErrors(page)
    const [main, navigation] = [page.locator('main'), page.getByRole('navigation', { name: 'Main' })]
    const figure = (text: RegExp) => main.locator('.key-figure', { hasText: text }).waitFor()
    const expectNoEmptyPanel = () => expect.poll(() => main.locator('.state').allInnerTexts()).toEqual([])

    const cluster = async () => (await fetch(`${product.address}/api/v1/clusters/default`)).json()
    await expect.poll(async () => (await cluster()).state).toBe('live')
    await page.goto(product.address)
    await main.getByText('grant get on the non-resource URL /metrics').waitFor()
    await documentedAccount(plane)
    await figure(/Nodes5 of 5 ready/)
    const conditions = [{ type: 'Ready', status: 'Unknown', reason: 'NodeStatusUnknown' }]
    await plane.kubectl([
      'patch',
      'node/ip-10-20-1-11.eu-west-1.compute.internal',
      '--subresource=status',
      '-p',
      JSON.stringify({ status: { conditions } }),
    ])
    await plane.kubectl(['create', 'configmap', 'greeting'])
    await figure(/4 of 5 ready.*ip-10-20-1-11\S+ is not ready/)
    await figure(/Database size.* of 2 GiB.*quota assumed/)
    await main.getByText('kube-scheduler').first().waitFor()
    await main.getByRole('link', { name: 'An audit log' }).waitFor()
    await expectNoEmptyPanel()
    expect((await main.locator('.key-figure').allInnerTexts()).join()).not.toContain('Unknown')
    expect(await navigation.innerText()).not.toContain('Members')

    await navigation.getByRole('link', { name: 'Nodes' }).click()
    await main.getByRole('row', { name: /ip-10-20-1-11\S+ NotReady/ }).waitFor()
    await navigation.getByRole('link', { name: 'Metrics' }).click()
    const cardsOf = (name: string) => main.getByRole('region', { name, exact: true }).locator('.metric-card')
    await expect.poll(() => cardsOf('Storage').count()).toBe(5)
    await cardsOf('What loads etcd').getByText('etcd time by resource').first().waitFor()
    await expectNoEmptyPanel()
    await navigation.getByRole('link', { name: 'Incidents' }).click()
    await main.getByText('Most incidents are not visible through the API server').waitFor()
    await page.goto(`${product.address}/c/default/settings/connect`)
    await main.getByRole('button', { name: 'Test default' }).click()
    await main.getByText('All checks passed').waitFor()
    await main.getByRole('button', { name: 'Show all steps' }).click()
    await main.getByText('/metrics is readable').waitFor()
    expect(errors).toEqual([])

    // The file can have grown since the last sample.
    const sizeRatio = async () => {
      const [{ Status }] = JSON.parse(await plane.etcd.etcdctl('endpoint', 'status', '-w', 'json'))
      return (await cluster()).dbSizeBytes / Status.dbSize
    }
    await expect.poll(sizeRatio, { interval: 1_000 }).toBeCloseTo(1, 1)
  })
})

/** Returns `kind/namespace/name` for each object in kubectl's output, which is consecutive objects or one list. */
function namesIn(out: string): string[] {
  const objects = out.split(/\n(?=\{)/).flatMap((text) => (text.trim() === '' ? [] : [JSON.parse(text)]))
  return objects
    .flatMap((one) => one.items ?? [one])
    .map(({ kind, metadata }) => `${kind}/${metadata.namespace ?? ''}/${metadata.name}`)
}

function nameOf(document: string): string {
  const field = (name: string) => new RegExp(`^ *${name}: "?([^"\\n]+)"?$`, 'm').exec(document)?.[1] ?? ''
  const metadata = document.slice(document.indexOf('\nmetadata:'))
  const inMetadata = (name: string) => new RegExp(`^  ${name}: "?([^"\\n]+)"?$`, 'm').exec(metadata)?.[1] ?? ''
  return `${field('kind')}/${inMetadata('namespace')}/${inMetadata('name')}`
}
