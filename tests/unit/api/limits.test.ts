import { expect, it, onTestFinished } from 'vitest'
import { limits } from '@/lib/http/limits'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { changeRow, clusterRow, emptyRecord, epochRow, fakeReader } from '../../support/fakes/fakeReader'
import { callRoute } from './routes'

it("keeps an export's slot until it ends, and returns 429 with Retry-After above the limit", async () => {
  const record = emptyRecord()
  record.rows = [changeRow('a', 5)]
  record.clusters = [clusterRow({ epochs: [epochRow({ storedRevision: 5n, firstRevision: 5n })] })]
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: fakeReader(record),
    version: '0.0.0',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [] }] },
  })
  onTestFinished(dispose)
  const exporting = (address: string, options = {}) =>
    callRoute('export', { format: 'ndjson' }, { headers: { 'x-forwarded-for': address }, ...options })

  const abort = new AbortController()
  const open = [await exporting('10.0.0.1', { signal: abort.signal })]
  while (open.length < limits.costlyPerCaller) open.push(await exporting('10.0.0.1'))
  const rejected = await exporting('10.0.0.1')
  expect([rejected.status, rejected.headers.get('retry-after')]).toEqual([429, '3'])
  expect((await exporting('10.0.0.2')).status).toBe(200)

  const freed = [() => abort.abort(), () => open[1]?.text(), () => open[2]?.body?.cancel()]
  for (const free of freed) {
    await free()
    expect((await exporting('10.0.0.1')).status).toBe(200)
    expect((await exporting('10.0.0.1')).status).toBe(429)
  }
})
