// @module-tag gate

import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { importAudit } from '../../../lib/archive/importAudit'
import { importSnapshot } from '../../../lib/archive/importSnapshot'
import { followLog } from '../../../lib/collector/audit/followLog'
import { systemClock } from '../../../lib/core/clock'
import type { Scope } from '../../../lib/history/common/scope'
import { author } from '../../../lib/query/audit/author'
import { clients, requests } from '../../../lib/query/audit/requests'
import { changes } from '../../../lib/query/changes/changes'
import {
  type AuditStore,
  openAuditStore,
  openReader,
  openWriter,
  type StoreReader,
  type StoreWriter,
} from '../../../lib/store'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { recordedCluster } from '../../support/history/readHistory'
import { auditFile, readAuditText } from '../../support/history/recordedAudit'
import { until } from '../../support/until'

/** Tests attribution with a control plane's captured audit log and an etcd snapshot of the same period. */

const cluster = 'recorded'
const range = { from: '2026-12-17T19:00:00Z', to: '2026-12-17T20:00:00Z' }
const signal = new AbortController().signal
let folder: string
let writer: StoreWriter
let reader: StoreReader
let store: AuditStore
const scope = (): Scope => ({ reader, nowMs: Date.parse(range.to), version: 'test' })

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-audit-'))
  const databaseUrl = `file:${path.join(folder, 'record.db')}`
  writer = await openWriter({ databaseUrl, clock: systemClock })
  reader = await openReader({ databaseUrl })
  store = await openAuditStore({ databaseUrl, clock: systemClock })
  await importSnapshot({
    file: auditFile('snapshot.db.gz'),
    settings: clusterSettings([], { name: cluster }),
    writer,
    reader,
    fingerprintKey: Buffer.alloc(32, 7),
    secretKey: Buffer.alloc(32, 8),
    env: {},
    clock: systemClock,
    signal,
    log: () => undefined,
  })
  const result = await importAudit({
    file: auditFile('audit.log.gz'),
    cluster,
    store,
    reader,
    log: () => undefined,
    signal,
  })
  expect(result).toEqual({ stored: 2_842, doubles: 0, skipped: [], isJoined: true })
})

afterAll(async () => {
  await store.close()
  await reader.close()
  await writer.close()
  rmSync(folder, { recursive: true, force: true })
})

const newestOf = async (resource: string, name: string, op: 'delete' | 'update') => {
  const query = { cluster, resource: [resource], name, op: [op], order: 'desc', limit: 1 } as const
  const [found] = (await changes(scope(), { ...query, resource: [resource], op: [op] })).items
  if (found === undefined) throw new Error(`${resource} ${name} has no ${op}`)
  return found
}

describe('attribution', () => {
  it('traces a namespace deletion to the original user, source address and client', async () => {
    const { revision } = await newestOf('namespaces', 'feature-142', 'delete')
    const found = await author(scope(), { cluster, revision })
    expect(found.request).toMatchObject({ user: 'system:serviceaccount:kube-system:namespace-controller' })
    const [cause] = found.because
    expect(cause?.request).toMatchObject({
      user: 'ci@acme.example',
      from: ['192.0.2.180', '127.0.0.1'],
      tool: 'kubectl v1.36.4',
      verb: 'delete',
      allowedBy: expect.stringContaining('robots-admin'),
    })
  })

  it('attributes each captured action to its user, or lists that user as a candidate', async () => {
    const timeline = JSON.parse(readAuditText('timeline.json.gz')) as {
      user: string | null
      resourceVersion: string | null
      requests: { resourceVersion: string | null }[]
    }[]
    const row = await recordedCluster(reader, cluster)
    const counts = { right: 0, wrong: 0, unsure: 0, open: 0 }
    for (const { user, requests: actionRequests } of timeline) {
      for (const { resourceVersion } of actionRequests) {
        if (resourceVersion === null || user === null) continue
        for (const revision of String(resourceVersion).split(',')) {
          const [found] = await reader.authorsOf(row, [{ epoch: 1, revision: BigInt(revision) }])
          const candidates = found === undefined ? [] : [found.request, ...found.alternatives]
          if (found === undefined) counts.open++
          else if (!candidates.some((one) => one.user === user || one.actingAs === user)) counts.wrong++
          else counts[found.certainty === 'oneOf' ? 'unsure' : 'right']++
        }
      }
    }
    expect(counts).toMatchObject({ wrong: 0, open: 0 })
    // Some changes have several candidate users. A snapshot does not store when a change happened, so more requests
    // match each change than in a live recording.
    expect(counts.right, JSON.stringify(counts)).toBeGreaterThan(2 * counts.unsure)
  })

  it('filters changes by user, client and source address, and lists denied requests', async () => {
    const { items } = await changes(scope(), { cluster, user: 'alice', order: 'desc', limit: 100 })
    expect(items.length).toBeGreaterThan(10)
    expect(new Set(items.map(({ by }) => by?.user))).toEqual(new Set(['alice@acme.example']))
    expect(new Set(items.map(({ by }) => by?.actingAs))).toEqual(new Set([null, 'bob@acme.example']))
    const found = async (user: string) =>
      (await changes(scope(), { cluster, user, order: 'desc', limit: 100 })).items.map(({ by }) => by?.tool)
    expect(new Set(await found('Kubectl v1.'))).toEqual(new Set(['kubectl v1.36.4']))
    expect((await found('127.0.0.1')).length).toBeGreaterThan(10)
    expect(await found('192.0.2.200')).toEqual([])
    const refused = await requests(scope(), { cluster, kind: 'refused', ...range, limit: 100 })
    expect(refused.items.map(({ user, code }) => [user, code])).toContainEqual(['bob@acme.example', 403])
  })
})

describe('client statistics', () => {
  it('reports the client that lists all Pods, with its request count', async () => {
    const { items } = await clients(scope(), { cluster, ...range })
    const [topClient] = items.filter(({ verb, everywhere }) => verb === 'list' && everywhere)
    expect(topClient).toMatchObject({
      user: 'system:serviceaccount:monitoring:pod-exporter',
      agent: 'pod-exporter/0.3.1',
      resource: 'pods',
      requests: 210,
    })
  })
})

describe('following an audit log', () => {
  it('reads every event once across rotations, partial lines and restarts', async () => {
    const lines = readAuditText('audit.log.gz').trimEnd().split('\n').slice(0, 400)
    const file = path.join(folder, 'audit.log')
    const row = await writer.ensureCluster('followed', 'etcd', false)
    const count = async () => (await reader.auditSpan(row))?.requests ?? 0
    const follow = async (stop: AbortController) =>
      followLog({
        file,
        sinceMs: (await reader.auditSpan(row))?.lastMs ?? null,
        clock: { ...systemClock, sleep: (_ms, until) => systemClock.sleep(20, until) },
        signal: stop.signal,
        onRequests: async (found) => void (await store.append(row, found)),
      })
    const [first, second] = [new AbortController(), new AbortController()]
    writeFileSync(file, `${lines.slice(0, 100).join('\n')}\n${lines[100]?.slice(0, 80)}`)
    const running = follow(first)
    await until('the first lines', async () => (await count()) === 100)
    appendFileSync(file, `${lines[100]?.slice(80)}\n${lines.slice(101, 200).join('\n')}\n`)
    renameSync(file, path.join(folder, 'audit-2026-12-17T19-27-40.000.log'))
    writeFileSync(file, `${lines.slice(200, 250).join('\n')}\n`)
    await until('both files', async () => (await count()) === 250)
    first.abort()
    await running
    appendFileSync(file, `${lines.slice(250, 300).join('\n')}\n`)
    writeFileSync(path.join(folder, 'audit-2026-12-17T19-27-50.000.log.gz'), gzipSync(readFileSync(file)))
    writeFileSync(file, `${lines.slice(300).join('\n')}\n`)
    const again = follow(second)
    await until('the events written while stopped', async () => (await count()) === 400)
    second.abort()
    await again
  })
})
