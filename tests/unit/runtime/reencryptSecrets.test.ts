// @module-tag slow

import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { openSecrets, sealSecrets } from '@/lib/alerts/notify/channels/sealedSecrets'
import { systemClock as clock } from '@/lib/core/clock'
import { loadSecretKeys } from '@/lib/runtime/dataFolder'
import { reencryptSecrets } from '@/lib/runtime/reencryptSecrets'
import { openOperatorWriter, openReader, openServerStores, openWriter } from '@/lib/store'

const [old, next] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]

it('re-encrypts secrets with the first key at startup and keeps those that no key decrypts', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'etcdscope-secrets-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const databaseUrl = `file:${join(dataDir, 'etcdscope.db')}`
  await (await openWriter({ databaseUrl, clock })).close()

  /** Simulates a startup with these keys. Returns its log, and a check of which keys decrypt the secret afterwards. */
  async function start(...secretKeys: Uint8Array[]) {
    const logged: string[] = []
    const keys = loadSecretKeys({ dataDir, secretKeys })
    const stores = await openServerStores({ databaseUrl })
    await reencryptSecrets(stores, keys, (line) => logged.push(line)).finally(stores.close)
    const reader = await openReader({ databaseUrl })
    const [row] = await reader.channels()
    const entries = await reader.operatorLog({ limit: 10, beforeSeq: null })
    await reader.close()
    const decrypts = (key: Uint8Array | undefined) =>
      key !== undefined && row !== undefined && openSecrets([key], 'c1', row.sealed)?.url === 'sesame'
    return { told: logged.join(), own: keys.at(-1), entries: entries.length, opens: decrypts }
  }

  // Without a configured key, secrets are encrypted with the key that is generated in the data directory.
  const [own] = loadSecretKeys({ dataDir, secretKeys: [] })
  const operator = await openOperatorWriter({ databaseUrl, clock })
  const sealed = sealSecrets([own], 'c1', { url: 'sesame' })
  const at = { createdMs: 1, updatedMs: 1 }
  await operator.saveChannel({ id: 'c1', name: 'office', document: { name: 'office' }, sealed, ...at })
  await operator.close()
  expect(await start()).toMatchObject({ told: '', entries: 1 })

  const first = await start(old)
  expect(first.told).toContain('encrypted with the first key')
  expect([first.opens(old), first.opens(own), first.entries]).toEqual([true, false, 2])
  rmSync(join(dataDir, 'channels.key'))

  const lost = await start(next)
  expect(lost.told).toContain('The secrets of "office" were encrypted with a different key')
  expect([lost.opens(old), lost.entries]).toEqual([true, 2])
  expect(existsSync(join(dataDir, 'channels.key'))).toBe(false)

  const rotated = await start(next, old)
  expect([rotated.opens(next), rotated.opens(old)]).toEqual([true, false])
  expect((await start(next)).told).toBe('')
})
