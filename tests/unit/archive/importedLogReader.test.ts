import path from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { importedLogReader } from '@/lib/archive/offline/importedLogReader'
import { systemClock as clock } from '@/lib/core/clock'
import { openAuditStore, openReader, openWriter } from '@/lib/store'
import { temporaryFolder } from '../store/testDatabase'

it.each([1_000, 10_000])('returns what the database returns with up to %i lines in memory', async (maxLines) => {
  const database = { databaseUrl: `file:${path.join(temporaryFolder(), 'log.db')}`, clock }
  const [writer, reader, store] = [
    await openWriter(database),
    await openReader(database),
    await openAuditStore(database),
  ]
  onTestFinished(async () => void (await Promise.all([reader, store, writer].map((one) => one.close()))))
  const cluster = await writer.ensureCluster('files', 'etcd', false)
  const span = { fromMs: 1_000_000, toMs: 8_000_000 }
  const entry = (digest: number) => ({
    atMs: span.fromMs + Math.floor(digest / 2) * 2_000,
    member: 'a',
    level: 'warn',
    message: '',
    fields: {},
    digest,
    kind: digest % 101 === 0 ? 'starting' : 'peer-unhealthy',
  })
  await store.appendLog(
    cluster,
    Array.from({ length: 6_000 }, (_, at) => entry(at)),
  )
  const logEntries = vi.fn(reader.logEntries)
  const imported = await importedLogReader({ ...reader, logEntries }, cluster, span, maxLines)
  for (const kinds of [['starting', 'panic'], ['starting', 'peer-unhealthy'], ['peer-unhealthy']]) {
    for (const order of ['asc', 'desc']) {
      const query = { fromMs: 1_100_000, toMs: 5_000_000, kinds, order, limit: 300 }
      logEntries.mockClear()
      expect(await imported.logEntries(cluster, query)).toEqual(await reader.logEntries(cluster, query))
      expect(logEntries).toHaveBeenCalledTimes(maxLines < 6_000 && kinds.includes('peer-unhealthy') ? 1 : 0)
    }
  }
})
