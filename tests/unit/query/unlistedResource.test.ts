// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { freshnessOf } from '@/lib/history/common/freshness'
import { explainAt } from '@/lib/history/explain/explainAt'
import { liveStatus } from '../../support/history/liveStatus'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'

const podKey = '/registry/pods/shop/web'
const objects = {
  '/registry/namespaces/shop': { kind: 'Namespace', metadata: { name: 'shop' } },
  [podKey]: {
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'web' },
    spec: { nodeName: 'a', containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'settings' } }] }] },
    status: { phase: 'Pending' },
  },
}

/** Records a Pod that has not started, and none of the ConfigMaps. */
async function recorded(status: (since: string) => object) {
  const changes = recordedChanges(
    Object.entries(objects).map(([key, object], at) => {
      const [value, revision] = [Buffer.from(JSON.stringify({ apiVersion: 'v1', ...object })), BigInt(at + 1)]
      const numbers = { version: 1n, leaseId: 0n, modRevision: revision, createRevision: revision }
      return { op: 'put', key: Buffer.from(key), value, ...numbers }
    }),
  )
  const database = await openWorkloadDatabase()
  onTestFinished(() => database.close())
  await database.append(changes)
  await database.derive()
  const { reader, writer } = database
  const { atMs } = changes[1]
  const nowMs = atMs + 300_000
  await writer.writeStatusDocument(
    await reader.cluster('prod'),
    liveStatus(nowMs, status(new Date(atMs).toISOString())),
  )
  return { reader, nowMs, cluster: await reader.cluster('prod') }
}

it.each([
  ['configmaps', 'unlisted', false],
  ['configmaps', 'too-slow', false],
  ['shop/configmaps', 'forbidden', false],
  ['secrets', 'unlisted', true],
])('calls a ConfigMap missing while %s is %s: %s', async (resource, reason, isMissing) => {
  const { reader, nowMs, cluster } = await recorded((since) => ({ unreadable: [{ resource, reason, since }] }))
  const point = { epoch: 1, revision: 2n, atMs: nowMs }
  const { symptom } = await explainAt({ reader, nowMs, version: '' }, cluster, point, podKey)
  expect(symptom.summary.includes('settings'), symptom.summary).toBe(isMissing)
})

it.each(['unlisted', 'too-slow'])('counts a resource that is %s as outdated', async (reason) => {
  const { nowMs, cluster } = await recorded((since) => ({ unreadable: [{ resource: 'configmaps', reason, since }] }))
  expect(freshnessOf(cluster, nowMs).resources).toMatchObject([{ resource: 'configmaps', cause: reason }])
})

it('shows the counts of a first read only to those who may see all namespaces', async () => {
  const backfill = { keys: { read: 10, total: null, resources: { listed: 1, total: 2 } }, heldBack: null }
  const { reader } = await recorded(() => ({ state: 'backfilling', backfill }))
  const keysFor = async (namespaces: string[] | null) => {
    const row = await limitedReader(reader, { role: 'viewer', clusters: null, namespaces }).cluster('prod')
    return row.snapshot.document.backfill.keys
  }
  expect([await keysFor(null), await keysFor(['shop'])]).toEqual([backfill.keys, null])
})
