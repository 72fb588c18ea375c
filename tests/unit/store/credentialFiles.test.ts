// @module-tag slow

import { text as textOf } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { openingOf } from '@/lib/api/http/openings'
import { endpoints } from '@/lib/contract'
import { exportKeys } from '@/lib/query/evidence/export'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { deployment, deploymentKey as key, keyOf, sealedHistory } from './sealedHistory'

/** What shows a sealed credential, and how a file says that it has one. */

const credentials = /hunter[23]|opensesame|abracadabra|swordfish/
const notice = /contains credentials|"containsCredentials":true/i
const unseal = 'true'
const configMap = (name: string, data: object) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'shop', uid: name },
  data,
})
const settingsKey = '/registry/configmaps/shop/settings'

async function edited() {
  const history = await sealedHistory()
  await history.put(settingsKey, configMap('settings', { level: 'info' }))
  await history.put('/app/mode', 'fast')
  await history.put('/app/password', 'swordfish')
  const at = await history.put(key, deployment())
  const ofPassword = await history.put(key, deployment({ password: 'hunter3' }))
  const ofLabel = await history.put(key, deployment({ password: 'hunter3', labels: { tier: 'gold' } }))
  await history.put(settingsKey, configMap('settings', { level: 'debug' }))
  await history.put('/app/mode', 'slow')
  await history.put('/app/password', 'marlin')
  const log = async () => (await history.reader.operatorLog({ limit: 99, beforeSeq: null })).map(({ note }) => note)
  async function exported(query: object) {
    const input = { ...endpoints.export.query.parse({ at, ...query }), cluster: 'prod' }
    const { fileName, pieces } = await exportKeys(history.scope(), input)
    return { name: fileName, text: await textOf(pieces) }
  }
  return { ...history, at, ofPassword, ofLabel, log, exported }
}

/** Whether the file has a credential, and whether its name and its content say so. */
const signsOf = ({ name, text }: { name: string; text: string }) => [
  credentials.test(text),
  /-with-credentials\.\w+$/.test(name),
  notice.test(text),
]
const all = [true, true, true]
const none = [false, false, false]

describe('an export', () => {
  it.each([
    [{ namespace: 'shop' }, { key: settingsKey }],
    [{ key }, { prefix: '/registry/configmaps/' }],
    ...['ndjson', 'txn', 'txn-script'].map((format) => [
      { prefix: '/app/', format },
      { key: '/app/mode', format },
    ]),
  ])('of %j has credentials only with unseal, and then says so', async (sealed, plain) => {
    const { exported, log } = await edited()
    expect(signsOf(await exported(sealed))).toEqual(none)
    expect(signsOf(await exported({ ...sealed, unseal: 'false' }))).toEqual(none)
    expect(await log()).toEqual([])
    expect(signsOf(await exported({ ...sealed, unseal }))).toEqual(all)
    expect(await exported({ ...plain, unseal })).toEqual(await exported(plain))
    expect(await log()).toHaveLength(2)
  })

  it('does not claim credentials whose key is missing', async () => {
    const { exported, restart } = await edited()
    await restart({ secretKeys: [keyOf(3)] })
    expect(signsOf(await exported({ namespace: 'shop', unseal }))).toEqual(none)
  })

  it('warns in its name if it must begin before its content is known', () => {
    const nameOf = (input: object) => openingOf('export', { format: 'yaml', ...input })?.headers['content-disposition']
    expect(nameOf({ unseal })).toContain('-may-have-credentials.yaml')
    expect(nameOf({})).not.toContain('credentials')
  })
})

describe('a rollback', () => {
  it.each([{ namespace: 'shop' }, { key }, { key: '/app/password' }])(
    'of %j says that its file has credentials',
    async (selection) => {
      const { request, at } = await edited()
      const { file } = await request('rollback', { ...selection, at })
      expect([file ? signsOf(file) : none, file?.hasCredentials]).toEqual([none, undefined])
      const opened = await request('rollback', { ...selection, at, unseal })
      expect([signsOf(opened.file), opened.file.hasCredentials]).toEqual([all, true])
      const read = opened.commands.join(' ').match(/[\w-]+\.(yaml|txn)\b/g) ?? []
      expect(read.filter((name) => name !== opened.file.name)).toEqual([])
    },
  )

  it('does not say so if only an unchanged object has credentials', async () => {
    const { request, ofLabel } = await edited()
    for (const selection of [{ namespace: 'shop' }, { key: '/app/mode' }])
      expect(signsOf((await request('rollback', { ...selection, at: ofLabel, unseal })).file)).toEqual(none)
  })

  it('labels a patch by its own content, and keeps it a JSON patch', async () => {
    const { request, ofPassword, ofLabel } = await edited()
    const { patch } = await request('rollback', { key, undo: ofPassword, unseal })
    expect(signsOf(patch.file)).toEqual(all)
    expect(patch.command).toContain(`--patch-file ${patch.file.name}`)
    expect(JSON.parse(patch.file.text).every(({ op }) => op)).toBe(true)
    expect(signsOf((await request('rollback', { key, undo: ofLabel, unseal })).patch.file)).toEqual(none)
  })

  it('that is too large to inline has the name of its download', { timeout: 120_000 }, async () => {
    const history = await edited()
    const large = (name: string, word: string) =>
      history.put(`/registry/configmaps/shop/${name}`, configMap(name, { text: `${word}\n`.repeat(120_000) }))
    const names = ['a', 'b', 'c', 'd', 'e']
    await history.put(key, deployment())
    let at = ''
    for (const name of names) at = await large(name, 'old')
    for (const name of names) await large(name, 'new')
    for (const signs of [none, all]) {
      const { file, commands } = await history.request('rollback', { namespace: 'shop', at, unseal })
      const download = await history.exported(file.exportQuery)
      expect([file.text, file.name, signsOf(download)]).toEqual([null, download.name, signs])
      expect(commands.at(-1)).toContain(`-f ${file.name}`)
      await history.put(key, deployment({ password: 'hunter3' }))
    }
  })

  it('refers only other users to an admin', async () => {
    const { request, at } = await edited()
    for (const selection of [{ key }, { key: '/app/password' }]) {
      const adviceFor = async (isAdmin: boolean) =>
        JSON.stringify(await request('rollback', { ...selection, at }, { isAdmin }))
      expect(await adviceFor(false)).toMatch(/an admin/i)
      expect(await adviceFor(true)).not.toMatch(/an admin/i)
    }
  })
})

describe('a diff', () => {
  it('shows both sides to an admin who asks, after the operator log has the request', async () => {
    const { request, log, at, ofPassword } = await edited()
    const query = { key, from: at, to: ofPassword }
    await expect(request('diff', { ...query, unseal }, { isAdmin: false })).rejects.toThrow('Only an admin')
    expect(await log()).toEqual([])
    const opened = await request('diff', { ...query, unseal })
    expect(opened.changes.at(-1)).toMatchObject({ before: 'hunter2', after: 'hunter3' })
    expect(opened.sealed).toBeUndefined()
    const closed = await request('diff', query)
    expect([closed.sealed, credentials.test(JSON.stringify(closed))]).toEqual([true, false])
    expect(await log()).toEqual([`Compared: ${key} at revision ${at} and ${key} at revision ${ofPassword}.`])
    expect((await request('diff', { key: settingsKey, from: at })).sealed).toBeUndefined()
  })

  it('stays sealed without the key of its seal, and keeps what a rule hides', async () => {
    const { request, restart, at, ofPassword } = await edited()
    const opened = async () => JSON.stringify(await request('diff', { key, from: at, to: ofPassword, unseal }))
    const path = 'spec.template.spec.containers[name=web].env[name=DB_PASSWORD].value'
    await restart({ redact: { paths: [{ resource: 'deployments', path }] } })
    expect([/hunter/.test(await opened()), /opensesame/.test(await opened())]).toEqual([false, true])
    await restart({ secretKeys: [keyOf(3)] })
    expect([credentials.test(await opened()), JSON.parse(await opened()).sealed]).toEqual([false, true])
  })
})

it.each(['csv', 'ndjson'])('an export of changes as %s has no credential, whatever is asked for', async (format) => {
  const { scope, log } = await edited()
  expect(Object.keys(endpoints.exportChanges.query.shape)).not.toContain('unseal')
  for (const query of [{}, { key }, { prefix: '/app/' }, { q: 'PASSWORD' }, { significance: 'spec,metadata,status' }]) {
    const input = { ...endpoints.exportChanges.query.parse({ ...query, format }), cluster: 'prod', unseal }
    const text = await textOf((await exportChanges(scope(), input)).pieces)
    expect([/password/i.test(text), credentials.test(text)], JSON.stringify(query)).toEqual([true, false])
  }
  expect(await log()).toEqual([])
})
