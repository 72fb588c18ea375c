// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { keepAll } from '@/lib/contract'
import { minuteMs } from '@/lib/core/time/lengths'
import { openAgedHistory } from '../support/history/agedHistory'
import { busyCluster } from '../support/history/busyCluster'
import { busyRequests } from '../support/history/busyRequests'
import { serveInThread } from '../support/history/busyServer'
import { freshDatabase } from '../unit/store/testDatabase'
import { countExaminedRows } from './support/budget/examinedRows'

const fromMs = Date.parse('2026-01-01T00:00:00Z')
const minutes = [120, 360]

/** Each of these must still grow, so that an entry is removed when it is no longer needed. */
const mayGrow = {
  'A summary groups up to 300 edits by their values': /^\/api\/v1\/summary .*whole/,
  'They read up to 10,000 or 20,000 changes': /^\/(authors |fights whole|(restore-preview|recovery) .*earlyRevision)/,
  "The first search for drift reads up to 200,000 of people's edits": /^\/drift$/,
  'They add up the whole range':
    /^(\/activity by=(key|prefix).* whole|\/clients whole|backtest of (all|writes)|\/retention\/preview)/,
  'Counts by user or key need each match':
    /^\/change-times (name=node-0|key=\S+node-0|user=system|author=kubelet|op=delete) whole/,
}

it('reads no more rows for a small answer when the history is three times as long', async () => {
  const databaseUrl = await freshDatabase()
  const history = await openAgedHistory(databaseUrl, fromMs)
  onTestFinished(history.close)
  const batches = busyCluster(fromMs, 0.1)
  const work = []
  for (const length of minutes) {
    await history.record(batches, fromMs + length * minuteMs)
    await history.expire(undefined, keepAll)
    const counter = countExaminedRows()
    const server = await serveInThread(databaseUrl)
    const own = new Map()
    try {
      for (const request of (await busyRequests(server.get)).requests) {
        const rows = await counter.during(async () => {
          const response = await server.send(request)
          const text = await response.text()
          expect.soft(response.status, `${request.name}: ${text.slice(0, 200)}`).toBe(200)
        })
        own.set(request.name, rows)
      }
    } finally {
      counter.stop()
      await server.close()
    }
    work.push(own)
  }
  const [short, long] = work
  const growing = [...long].flatMap(([name, rows]) => {
    const before = short.get(name)
    return rows > 1.5 * before + 1_000 ? { name, before, rows } : []
  })
  expect(long.size).toBeGreaterThan(350)
  expect(growing.filter(({ name }) => !Object.values(mayGrow).some((pattern) => pattern.test(name)))).toEqual([])
  for (const [reason, pattern] of Object.entries(mayGrow))
    expect
      .soft(
        growing.some(({ name }) => pattern.test(name)),
        reason,
      )
      .toBe(true)
})
