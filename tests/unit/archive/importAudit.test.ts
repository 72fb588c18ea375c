import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { importAudit } from '@/lib/archive/importAudit'
import { requestOf } from '@/lib/audit/requestOf'
import { eventsIn } from '@/lib/audit/unwrap'
import { systemClock } from '@/lib/core/clock'
import { openAuditStore } from '@/lib/store'
import { readAuditText } from '../../support/history/recordedAudit'
import { temporaryFolder, testDatabase } from '../store/testDatabase'

const resourceId = (group: string, name: string) =>
  `/subscriptions/0/resourcegroups/${group}/providers/microsoft.containerservice/managedclusters/${name}`

/** A row of Azure Monitor's AKSAudit table. */
const row = (AuditId: string, more: object = {}) => ({
  AuditId,
  Level: 'RequestResponse',
  Stage: 'ResponseComplete',
  Verb: 'delete',
  RequestReceivedTime: '2026-01-01T00:00:00Z',
  ObjectRef: { resource: 'configmaps', namespace: 'shop', name: 'menu' },
  ResponseStatus: { code: 200, details: { uid: 'u-1' } },
  ...more,
})
/** A record from an event hub or a storage account, which spell the resource ID in capitals. */
const record = (auditID: string, id: string) => ({
  resourceId: id.toUpperCase(),
  properties: { log: JSON.stringify({ auditID, stageTimestamp: '2026-01-01T00:00:00Z' }) },
})

it('tells a dry run from a real deletion in the AKSAudit table', () => {
  const [dry, real] = [...eventsIn([row('a', { RequestObject: '{"dryRun":["All"]}' }), row('b')])].map(requestOf)
  const original = requestOf({
    auditID: 'b',
    level: 'RequestResponse',
    verb: 'delete',
    stageTimestamp: '2026-01-01T00:00:00Z',
    responseStatus: { details: { uid: 'u-1' } },
  })
  expect([dry.detail, real.detail]).toEqual(['dry run', ''])
  expect(real.claim).toBe(original.claim)
  expect(real.claim).not.toBe('')
})

it('says how to record an unknown cluster', async () => {
  const { reader } = await testDatabase()
  await expect(importAudit({ file: 'audit.log', cluster: 'customer', reader })).rejects.toThrow(
    /"customer" was not found.*needs a recorded cluster.*etcdscope connect.*import-snapshot/,
  )
})

it('imports one AKS cluster from a shared workspace', async () => {
  const { reader, cluster, databaseUrl } = await testDatabase()
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  const file = join(temporaryFolder(), 'rows.json')
  const rows = [
    row('a', { _ResourceId: resourceId('eu', 'prod') }),
    record('b', resourceId('eu', 'prod')),
    row('c', { _ResourceId: resourceId('eu', 'test') }),
    record('d', resourceId('us', 'test')),
  ]
  writeFileSync(file, JSON.stringify(rows))
  const { signal } = new AbortController()
  const run = (sourceCluster?: string) =>
    importAudit({ file, cluster: cluster.name, sourceCluster, store, reader, log: () => {}, signal })
  const names = `${resourceId('eu', 'test')}, ${resourceId('us', 'test')}, prod.`
  await expect(run()).rejects.toThrow(names)
  await expect(run('test')).rejects.toThrow(names)
  expect((await run('Prod')).stored).toBe(2)
  expect((await run(resourceId('us', 'test'))).stored).toBe(1)
})

describe('the events of an API server', () => {
  const events = readAuditText('audit.log.gz')
    .split('\n')
    .slice(0, 37)
    .map((line) => JSON.parse(line))
  const timeless = events.map(({ requestReceivedTimestamp, stageTimestamp, ...rest }) => rest)
  const lines = (records: object[]) => records.map((one) => `${JSON.stringify(one)}\n`).join('')
  async function run(text: string) {
    const { reader, cluster, databaseUrl } = await testDatabase()
    const store = await openAuditStore({ databaseUrl, clock: systemClock })
    onTestFinished(() => store.close())
    const file = join(temporaryFolder(), 'audit.log')
    writeFileSync(file, text)
    return await importAudit({
      file,
      cluster: cluster.name,
      store,
      reader,
      log() {},
      signal: new AbortController().signal,
    })
  }

  it('are imported with the timestamp of the beta API', async () => {
    const old = timeless.map((one, at) => ({ ...one, timestamp: events[at].requestReceivedTimestamp }))
    expect(await run(lines(old))).toMatchObject({ stored: 37, skipped: [] })
  })

  it('are each either imported or counted with a reason', async () => {
    const others = [...timeless.slice(0, 3), { ...events[0], auditID: '' }, { kind: 'Pod' }, { kind: 'Node' }]
    const { stored, skipped } = await run(`${lines([...events, ...others])}{"auditID":"cut`)
    expect([stored, ...skipped.map((text) => text.split(' ').slice(1, 6).join(' ')).sort()]).toEqual([
      37,
      '1 event without an auditID.',
      '1 line with incomplete or',
      '2 records without a Kubernetes',
      '3 events without an RFC',
    ])
  })

  it.each([
    [/Skipped 37 events without .* requestReceivedTimestamp/, lines(timeless)],
    [/Skipped 37 events without .* requestReceivedTimestamp/, JSON.stringify({ items: timeless }, null, 2)],
    [
      /Skipped 37 events of the stage RequestReceived/,
      lines(events.map((one) => ({ ...one, stage: 'RequestReceived' }))),
    ],
    [/Skipped 1 line in the legacy format/, '2026-01-01T00:00:00Z AUDIT: id="a" stage="ResponseComplete"\n'],
  ])('fail the import if none can be read: %s', async (reason, text) => {
    await expect(run(text)).rejects.toThrow(reason)
  })
})
