// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { snapshotOf } from '@/lib/collector'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { systemClock } from '@/lib/core/clock'
import { logRedactionWarnings } from '@/lib/runtime/logRedactionWarnings'
import { keyOf, sealedHistory } from './sealedHistory'

const configMapKey = '/registry/configmaps/shop/app'
const configMap = (data: object) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'app', namespace: 'shop', uid: 'u1' },
  data,
})

describe('a value that a later rule hides', () => {
  const [key, token] = ['/app/tokens/ci', 'pearapple-one']
  const redact = { keyPrefixes: ['/app/'], resources: ['configmaps'] }

  it('has its size in etcd in the history, although it was sealed, and keeps it in a purge', async () => {
    const history = await sealedHistory()
    await history.put(key, token)
    await history.restart({ redact })
    const summary = `value redacted, ${token.length} B, created`
    expect((await history.newest(key)).summary).toBe(summary)
    await history.purge()
    expect((await history.newest(key)).summary).toBe(summary)
  })

  it('is said to be in the database until a purge, and is never said not to have been stored', async () => {
    const history = await sealedHistory()
    const at = await history.put(configMapKey, configMap({ mode: 'fast' }))
    await history.put(configMapKey, configMap({ mode: 'slow' }))
    await history.restart({ redact })
    const texts = async () => [
      (await history.request('value', { key: configMapKey })).note,
      (await history.request('rollback', { key: configMapKey, at })).file.text,
    ]
    for (const text of await texts()) expect(text).toMatch(/redaction rule hides/)
    await history.purge()
    for (const text of await texts()) expect(text).not.toMatch(/rule hides|never stored|not recorded/)
  })

  it('names the rule as the reason why its seal stays closed', async () => {
    const history = await sealedHistory()
    await history.put(key, token)
    await history.put('/other/mode', 'fast')
    await history.restart({ redact })
    await expect(history.unseal(key, '.')).rejects.toThrow('A redaction rule hides this value')
    await history.purge()
    await expect(history.unseal(key, '.')).rejects.toThrow('This value is redacted')
    await expect(history.unseal('/other/mode', '.')).rejects.toThrow('This version has no sealed fields.')
  })

  it('is not logged as clear text if it was sealed', async () => {
    const { put, reader, writer, cluster } = await sealedHistory()
    await put(key, token)
    const view = { state: 'live', sinceMs: 0, lagMs: 0, eventsPerSecond: 0, endpoint: null }
    const document = { ...snapshotOf(null, { view: () => view, lastSeen: () => new Map() }, null), labels: {} }
    await writer.writeStatusDocument(cluster, { state: 'live', document, atMs: Date.now() })
    const clusters = [{ name: 'prod', redact: redactOf({ redact: { keyPrefixes: ['/app/'] } }, String) }]
    const configuration = { settings: { clusters }, onReload() {} }
    const { promise, resolve: log } = Promise.withResolvers<string>()
    const secretKeys = [keyOf(2)]
    onTestFinished(logRedactionWarnings({ reader, configuration, secretKeys, clock: systemClock, log }))
    expect(await promise).toContain('Versions stored before the rule was added: 1.')
  })
})

describe('a sealed field that a later path rule names', () => {
  const url = 'postgres://app:hünter2@db/app'
  const data = { DB_PASSWORD: 'hunter2', API_TOKEN: 'opensesame', DATABASE_URL: url }
  const redactionOf = (field: string) => ({ redact: { paths: [{ resource: 'configmaps', path: `data.${field}` }] } })

  it('counts as not purged for a viewer until a purge, although other fields stay sealed', async () => {
    const history = await sealedHistory()
    await history.put(configMapKey, configMap(data))
    await history.restart(redactionOf('DB_PASSWORD'))
    await history.put(configMapKey, configMap({ ...data, mode: 'slow' }))
    const count = async () => (await history.request('redaction', {}, { isAdmin: false })).rules[0].inClear
    expect(await count()).toBe(1)
    await history.purge()
    expect(await count()).toBe(0)
  })

  it('has the length that it has in etcd, before and after a purge', async () => {
    const history = await sealedHistory()
    await history.put(configMapKey, configMap(data))
    await history.restart(redactionOf('DATABASE_URL'))
    const shown = async () => JSON.stringify(await history.request('value', { key: configMapKey }))
    const length = `"DATABASE_URL":"redacted, ${Buffer.byteLength(url)} B,`
    expect(await shown()).toContain(length)
    await history.purge()
    expect(await shown()).toContain(length)
  })
})

it("a namespace's rollback asks to fill in a sealed value only if its object has changed", async () => {
  const history = await sealedHistory()
  const withPassword = (password: string) => configMap({ DATABASE_URL: `postgres://app:${password}@db/app` })
  const otherKey = '/registry/configmaps/shop/other'
  const other = (mode: string) => ({
    ...configMap({ mode }),
    metadata: { name: 'other', namespace: 'shop', uid: 'u2' },
  })
  await history.put(configMapKey, withPassword('hunter2'))
  const at = await history.put(otherKey, other('fast'))
  await history.put(otherKey, other('slow'))
  const manifest = async () => (await history.request('rollback', { namespace: 'shop', at })).file.text
  expect(await manifest()).toContain('# unchanged: ConfigMap shop/app\n')
  expect(await manifest()).not.toContain('NOT APPLIED')

  await history.put(configMapKey, withPassword('hunter3'))
  expect(await manifest()).toContain('NOT APPLIED')
  expect(await manifest()).not.toContain('# unchanged: ConfigMap shop/app\n')
})

it('a rollback does not ask to fill in a sealed value if only another field has changed', async () => {
  const history = await sealedHistory()
  const at = await history.put(configMapKey, configMap({ DB_PASSWORD: 'hunter2', mode: 'fast' }))
  await history.put(configMapKey, configMap({ DB_PASSWORD: 'hunter2', mode: 'slow' }))
  const { file, commands } = await history.request('rollback', { namespace: 'shop', at })
  expect(commands).toEqual([expect.stringContaining('"path":"/data/mode","value":"fast"')])
  expect(file.text).not.toContain('NOT APPLIED')
  expect(file.text).toContain('the redacted values have not changed')
})
