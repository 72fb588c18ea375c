// @module-tag browser
// @module-tag etcd
// @module-tag mount

import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { keepAll } from '@/lib/contract'
import { systemClock as clock } from '@/lib/core/clock'
import { dayMs } from '@/lib/core/time/lengths'
import { openWriter } from '@/lib/store'
import { launchBrowser } from '../support/browser/browser'
import { startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { smallDisk } from '../support/smallDisk'
import { until } from '../support/until'
import { change } from '../unit/store/testDatabase'

const valueBytes = 200_000
const [oldVersions, newVersions] = [120, 90]

/** Retention always keeps the last hour, so the history that it can remove is written with earlier times. */
async function recordLastWeek(databaseUrl: string): Promise<void> {
  const writer = await openWriter({ databaseUrl, clock })
  const cluster = await writer.ensureCluster('old', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, clock.nowMs())
  for (let revision = 1n; revision <= oldVersions; revision++) {
    const version = change({
      revision,
      op: revision === 1n ? 'create' : 'update',
      key: Buffer.from('/large'),
      createRevision: 1n,
      version: revision,
      value: randomBytes(valueBytes),
      atMs: clock.nowMs() - 7 * dayMs,
    })
    await writer.append({ cluster, epoch: 1, ownership, changes: [version], through: revision })
  }
  await writer.release(cluster, ownership)
  await writer.close()
}

it('starts on a full disk after a crash, names the cause, and records everything once its advice is followed', async () => {
  const disk = smallDisk(60)
  await recordLastWeek(disk.databaseUrl)
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(etcd.stop)
  const client = new Etcd3({ hosts: etcd.endpoints[0] })
  onTestFinished(() => client.close())
  const env = { ETCDCTL_ENDPOINTS: etcd.endpoints[0], DATABASE_URL: disk.databaseUrl }
  const product = await startProduct(env, { ownGroup: true })
  onTestFinished(product.dispose)
  const get = async (url: string) => (await fetch(`${product.address}/api/v1/${url}`)).json()
  const storageError = async () => (await get('health')).store.error
  const countOf = async (cluster: string) => (await get(`clusters/${cluster}/changes?limit=500`)).items.length
  await until('the reserve', () => existsSync(path.join(disk.folder, 'etcdscope.db-reserve')))
  // With this file, the disk has no room to take the reserve back, however early a large batch fails.
  writeFileSync(path.join(disk.folder, 'other'), Buffer.alloc(8 * 2 ** 20))
  await expect.poll(async () => (await get('clusters/default')).state).toBe('live')

  for (let version = 0; version < newVersions; version++) await client.put('/large').value(randomBytes(valueBytes))
  await expect.poll(storageError).toMatch(/is full/)
  process.kill(-product.serverPid(), 'SIGKILL')
  await product.stop()
  await product.start()

  // After a slow restart, the last failed write is too old to count, and the new collector has yet to try one.
  await expect.poll(storageError).toMatch(/is full.*shorten its retention in Settings/)
  expect(await countOf('old')).toBe(oldVersions)
  expect(await countOf('default')).toBeLessThan(newVersions)
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  for (const [screen, text] of [
    ['overview', 'Storage failing'],
    ['alerts', 'these alerts may be out of date'],
    ['alerts', 'other alerts may not be sent'],
    ['keys', 'storage is failing'],
    ['history', /Recorded state is shown as of .* is full/],
    ['settings', 'New changes cannot be stored'],
  ]) {
    await page.goto(`${product.address}/c/default/${screen}`)
    await page.getByText(text).first().waitFor()
  }
  await page.close()

  const saved = await fetch(`${product.address}/api/v1/clusters/old/retention`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', origin: product.address },
    body: JSON.stringify({ ...keepAll, configurationMs: dayMs }),
  })
  expect(saved.status).toBe(200)
  await expect.poll(() => countOf('default')).toBe(newVersions)
  await expect.poll(storageError).toBeNull()
  expect(await countOf('old')).toBe(1)
  expect((await get('clusters/default')).gaps).toEqual([])
  await product.stop()
  const command = [path.resolve('dist/etcdscope.js'), 'verify']
  const { stdout } = await promisify(execFile)(process.execPath, command, { env, cwd: disk.folder })
  expect(stdout).toMatch(/\bdefault\b.*\bold\b/s)
})
