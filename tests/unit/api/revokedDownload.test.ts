// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { createAccess } from '@/lib/access/access'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAccessStore, openOperatorWriter } from '@/lib/store'
import { accessSettings, noChannels } from '../../support/fakes/fakeOperator'
import { change, testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

const keys = 3_000

/** Starts a download of many chunks with a token, and reads the first one. */
async function startDownload(name: 'export' | 'exportChanges') {
  const { reader, databaseUrl, append } = await testDatabase()
  const write = (at: number) => ({ revision: BigInt(at + 1), key: Buffer.from(`/app/${'k'.repeat(200)}${at}`) })
  await append(Array.from({ length: keys }, (_, at) => change(write(at))))
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const store = await openAccessStore({ databaseUrl })
  const clock = { aheadMs: 0, nowMs: () => Date.now() + clock.aheadMs }
  const access = createAccess({ store, operator, clock, settings: accessSettings(), log: () => {} })
  const context = { notify: noChannels, version: '1', startedAtMs: 0, settings: { databaseUrl, clusters: [] } }
  const withdraw = provideServerContext({ ...context, access, operator, reader })
  for (const close of [store.close, operator.close, withdraw]) onTestFinished(close)
  const body = { name: 'job', role: 'viewer', clusters: null, namespaces: null, expiresAt: '1h' }
  const { id, token } = await (await callRoute('createToken', {}, { body })).json()
  const query = { format: 'ndjson', ...(name === 'exportChanges' && { from: '-100y' }) }
  const response = await callRoute(name, query, { headers: { authorization: `Bearer ${token}` } })
  expect(response.status).toBe(200)
  let received = ''
  const chunks = response.body.pipeThrough(new TextDecoderStream())
  const reading = chunks.getReader()
  received += (await reading.read()).value
  reading.releaseLock()
  return {
    expire: () => (clock.aheadMs = 2 * 3_600_000),
    remove: () => callRoute('deleteToken', {}, { params: { id } }),
    lines: () => received.split('\n').length,
    async finish() {
      for await (const text of chunks) received += text
    },
  }
}

it.each([
  ['export', 'remove'],
  ['export', 'expire'],
  ['exportChanges', 'remove'],
] as const)('aborts %s when its token ends: %s', async (name, end) => {
  const download = await startDownload(name)
  await download[end]()
  await expect(download.finish()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' })
  expect(download.lines()).toBeLessThan(keys / 2)
})

it('completes a download whose token stays valid', async () => {
  const download = await startDownload('export')
  await download.finish()
  expect(download.lines()).toBeGreaterThanOrEqual(keys)
})
