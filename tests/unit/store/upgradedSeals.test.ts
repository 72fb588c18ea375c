// @module-tag slow

import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { earlierRelease, sealedHistory, variable } from './sealedHistory'
import { file, model, modelKey, writesBefore } from './upgradedValues'

const storedBy = JSON.parse(readFileSync('tests/fixtures/credentials/stored-by-2.0.json', 'utf8'))

describe.each(['json', 'protobuf'])('a history in %s from release 2.0', (encoding) => {
  const isProtobuf = encoding === 'protobuf'
  const writes = writesBefore(isProtobuf)

  async function upgraded() {
    const history = await sealedHistory({ storedBefore: [...storedBy[encoding]] })
    let from = ''
    for (const [key, value] of writes) from = await history.put(key, value)
    await history.restart({})
    async function storedTexts() {
      const { reader, cluster } = history
      const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 99, after: null })
      const texts = rows.map(async (row) => `${row.summary} ${Buffer.from(await reader.valueWritten(cluster, row))}`)
      return Promise.all(texts)
    }
    return { ...history, from, storedTexts }
  }

  it('hides its credentials at once, tells the admin once, and loses them in a purge', async () => {
    const { request, restart, logged, purge, storedTexts, unseal } = await upgraded()
    expect((await storedTexts()).join()).toMatch(/pear0 → pear1.*pear5 → pear6/s)
    const shown = [request('changes', { prefix: '/' }), ...writes.map(([key]) => request('value', { key }))]
    expect(JSON.stringify(await Promise.all(shown))).not.toContain('pear')
    await restart({})
    expect(logged).toEqual([expect.stringContaining('etcdscope purge --apply')])
    expect((await request('redaction')).mayHaveEarlierCredentials).toBe(true)

    await purge(false)
    expect((await request('redaction')).mayHaveEarlierCredentials).toBe(true)
    await purge()
    expect((await storedTexts()).join()).not.toContain('pear')
    expect((await request('redaction')).mayHaveEarlierCredentials).toBe(false)
    expect(JSON.stringify(await unseal(modelKey, variable('DBPWD')))).toContain('pear1')
  })

  it.each([false, true])('gets no invented change or rollout (purged: %s)', async (isPurged) => {
    const { put, newest, request, purge, from, rolloutCauses } = await upgraded()
    for (const [key, value] of new Map(writes)) await put(key, value)
    if (isPurged) await purge()
    await put(modelKey, model({ isProtobuf, replicas: 2, generation: 3 }))
    await put('/app/file', file('slow'))
    const { items } = await request('changes', { prefix: '/', after: from })
    expect(items.slice(0, 2).map(({ summary }) => summary)).toEqual(['mode fast → slow', 'replicas 1 → 2'])
    for (const key of ['/limits/tokens/acme', '/secrets/prod/stripe', '/app/DBPWD'])
      expect((await newest(key)).significance).toBe('none')
    const compared = await request('compare', { from })
    expect(compared.items.map(({ summary }) => summary)).toEqual(['mode fast → slow', 'replicas 1 → 2'])
    expect((await request('diff', { key: modelKey, from })).changes.map(({ path }) => path)).not.toContainEqual(
      expect.stringContaining('template'),
    )
    expect(await rolloutCauses()).toEqual(['create', 'template'])
  })

  it('stores a setting in clear text once it changes, and quotes no credential that is replaced', async () => {
    const { put, storedTexts } = await upgraded()
    await put(modelKey, model({ isProtobuf, tokens: '16384', generation: 3 }))
    await put('/app/DBPWD', '$(OTHER)')
    const [edited, replaced] = (await storedTexts()).slice(writes.length)
    expect(edited).toMatch(/batched-tokens=16384.*MAX_OUTPUT_TOKENS.{1,12}16384.*SESSION_SIZE.{1,12}1024/s)
    expect(edited + replaced).not.toContain('pear')
  })
})

it('tells nobody to purge a history that this release has recorded', async () => {
  const { put, restart, request, logged } = await sealedHistory()
  await put('/app/DBPWD', 'pear')
  await restart({})
  expect([logged, (await request('redaction')).mayHaveEarlierCredentials]).toEqual([[], false])
})

it('shows a field again once its rule is removed', async () => {
  const history = await sealedHistory({ redact: { paths: [{ keyPrefix: '/app/', path: 'license' }] } })
  await history.put('/app/a', { license: 'pear-2', mode: 'fast' })
  await history.restart({})
  await history.put('/app/a', { license: 'pear-2', mode: 'slow' })
  expect(JSON.stringify(await history.request('value', { key: '/app/a' }))).toContain('pear-2')
})

it.each([
  ['that 2.0 made of a setting', { storedBefore: [storedBy.json[3]] }, {}, '/limits/tokens/acme', '50000'],
  ['after the detector was turned off', {}, earlierRelease, '/app/password', 'pear'],
])('labels a file that has opened a seal %s', async (_, before, after, key, value) => {
  const { put, restart, request } = await sealedHistory(before)
  const at = await put(key, value)
  await restart(after)
  await put(key, 'true')
  const answer = JSON.stringify(await request('rollback', { key, at, unseal: 'true' }))
  expect(answer).toContain(value)
  expect(answer).toContain('-with-credentials')
})
