import { expect, it, onTestFinished } from 'vitest'
import { openAuditStore } from '@/lib/store'
import { FakeClock } from '../../support/fakes/fakeClock'
import { parseLog, recordedLog, slowReadLine, zapLine } from '../../support/history/recordedLogs'
import { testDatabase } from './testDatabase'

const startMs = Date.parse('2026-12-26T16:00:00Z')
const all = { fromMs: 0, toMs: 4e12, limit: 10_000 }

async function setup() {
  const { databaseUrl, reader, cluster } = await testDatabase()
  const clock = new FakeClock()
  const store = await openAuditStore({ databaseUrl, clock })
  onTestFinished(() => store.close())
  const append = (lines: string[]) => store.appendLog(cluster, parseLog(lines).entries)
  const kinds = async () => (await reader.logEntries(cluster, all)).map(({ kind }) => kind)
  return { store, reader, cluster, clock, append, kinds }
}

it('returns the entries of a real log unchanged, and stores them once', async () => {
  const { reader, cluster, append } = await setup()
  const lines = recordedLog('3.5-m1')
  expect(await append(lines.slice(0, 50))).toEqual({ stored: 50, duplicates: 0, dropped: 0 })
  expect(await append(lines)).toEqual({ stored: lines.length - 50, duplicates: 50, dropped: 0 })
  const stored = await reader.logEntries(cluster, all)
  expect(stored).toMatchObject(parseLog(lines).entries.sort((a, b) => a.atMs - b.atMs))
  expect(await reader.logEntries(cluster, { ...all, order: 'desc', after: stored[2] })).toEqual([stored[1], stored[0]])
  expect(await reader.logEntries(cluster, { ...all, minLevel: 'error', member: 'm0', kinds: ['fatal'] })).toEqual([
    stored.at(-1),
  ])
})

it('keeps large requests and other messages during a flood, and counts each dropped line once', async () => {
  const { reader, cluster, append, kinds } = await setup()
  const flood = Array.from({ length: 3_000 }, (_, nth) => slowReadLine(startMs + nth, `/small/${nth}`))
  const lines = [
    ...flood,
    slowReadLine(startMs + 3_000, '/large/', 5e7),
    zapLine(startMs + 3_001, 'boom', { level: 'fatal' }),
  ]
  expect(await append(lines)).toEqual({ stored: 22, duplicates: 0, dropped: 2_980 })
  expect(await append(lines)).toEqual({ stored: 0, duplicates: 22, dropped: 2_980 })
  expect((await kinds()).slice(-2)).toEqual(['slow-apply', 'fatal'])
  expect(await reader.logCounts(cluster, startMs, startMs + 5_000)).toEqual([
    { member: 'm0', kind: 'fatal', stored: 1, dropped: 0 },
    { member: 'm0', kind: 'slow-apply', stored: 21, dropped: 2_980 },
  ])
})

it('deletes the oldest routine lines first at the size limit, and reports them as dropped', async () => {
  const { store, reader, cluster, append, kinds } = await setup()
  const reads = [2, 3, 4].map((nth) => slowReadLine(startMs + nth, '/a'))
  await append([
    zapLine(startMs, 'boom', { level: 'fatal' }),
    zapLine(startMs + 1, 'received signal; shutting down'),
    ...reads,
  ])
  expect(await store.trimLog(cluster, { beforeMs: 0, maxLines: 3 })).toBe(2)
  expect(await kinds()).toEqual(['fatal', 'signal', 'slow-apply'])
  expect(await reader.logCounts(cluster, startMs, startMs)).toContainEqual({
    member: 'm0',
    kind: 'slow-apply',
    stored: 1,
    dropped: 2,
  })
})

it('expires lines and sources by when they were stored', async () => {
  const { store, reader, cluster, clock, append, kinds } = await setup()
  const push = {
    member: 'm0',
    type: 'push',
    name: '',
    lines: 2,
    unrecognized: 1,
    lastLineMs: null,
    error: null,
  } as const
  await append([slowReadLine(startMs, '/a')])
  await store.updateLogSource(cluster, { ...push, lastLineMs: startMs })
  await store.updateLogSource(cluster, push)
  expect(await reader.logSources(cluster)).toMatchObject([{ lines: 4, unrecognized: 2, lastLineMs: startMs }])
  await clock.advance(1_000)
  await append([zapLine(startMs - 86_400_000, 'slow fdatasync')])
  await store.trimLog(cluster, { beforeMs: clock.nowMs(), maxLines: 100 })
  expect([await kinds(), await reader.logSources(cluster), await reader.logCounts(cluster, startMs, startMs)]).toEqual([
    ['slow-fsync'],
    [],
    [],
  ])
})
