import { expect, it, onTestFinished } from 'vitest'
import { limits } from '@/lib/http/limits'
import { provideServerContext } from '@/lib/query/service/serving'
import { fakeOperator, noChannels, openToAll } from '../../support/fakeOperator'
import { changeRow, clusterRow, emptyRecord, epochRow, fakeReader } from '../../support/fakeReader'
import { ask } from './routes'

it("keeps an export's slot until it ends, and returns 429 with Retry-After above the limit", async () => {
  const record = emptyRecord()
  record.rows = [changeRow('a', 5)]
  record.clusters = [clusterRow({ epochs: [epochRow({ storedRevision: 5n, firstRevision: 5n })] })]
  const withdraw = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: fakeReader(record),
    version: '0.0.0',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [] }] },
  })
  onTestFinished(withdraw)
  const exporting = (address: string, options = {}) =>
    ask('export', { format: 'ndjson' }, { headers: { 'x-forwarded-for': address }, ...options })

  const leaving = new AbortController()
  const open = [await exporting('10.0.0.1', { signal: leaving.signal })]
  while (open.length < limits.costlyPerCaller) open.push(await exporting('10.0.0.1'))
  const refused = await exporting('10.0.0.1')
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([429, '3'])
  expect((await exporting('10.0.0.2')).status).toBe(200)

  const freed = [() => leaving.abort(), () => open[1]?.text(), () => open[2]?.body?.cancel()]
  for (const free of freed) {
    await free()
    expect((await exporting('10.0.0.1')).status).toBe(200)
    expect((await exporting('10.0.0.1')).status).toBe(429)
  }
})
