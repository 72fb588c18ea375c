import { expect, it } from 'vitest'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { systemClock } from '@/lib/core/clock'
import { maskedReader } from '@/lib/query/redaction/maskedReader'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { createDeriver } from '@/lib/workloads/deriver'
import { change, testDatabase } from '../store/testDatabase'

const fingerprintKey = Buffer.alloc(32, 7)
const { signal } = new AbortController()
const secret = 'pear12345'

/** Stores a Deployment whose Pod cannot start, as a version without the redaction rule would. */
async function failingRollout(message: string, { conditions = [], redact = {} } = {}) {
  const { cluster, writer, reader, ownership, databaseUrl, append } = await testDatabase()
  const log = (line: string) => expect.unreachable(line)
  const context = { cluster, writer, fingerprintKey, signal, log, clock: systemClock, ownership: () => ownership }
  const deriver = createDeriver(context)
  let revision = 1n
  async function put(kind: string, name: string, owner: string | null, content: object, update = {}) {
    revision++
    const resource = `${kind.toLowerCase()}s`
    const ownerReferences = owner
      ? [{ apiVersion: 'apps/v1', kind: owner, name: 'web', uid: `${owner}-web`, controller: true }]
      : []
    const metadata = { name, namespace: 'shop', uid: `${kind}-${name}`, generation: 1, ownerReferences }
    const object = { apiVersion: kind === 'Pod' ? 'v1' : 'apps/v1', kind, metadata, ...content }
    const key = Buffer.from(`/registry/${resource}/shop/${name}`)
    const value = Buffer.from(JSON.stringify(object))
    const version = { revision, createRevision: revision, version: 1n, op: 'create', significance: 'spec' }
    await append([change({ ...version, ...update, key, value, resource, namespace: 'shop', name })])
    await deriver.catchUp()
  }
  const addPod = (name: string, text: string) => {
    const containerStatuses = [{ name: 'web', state: { waiting: { reason: 'CreateContainerError', message: text } } }]
    return put('Pod', name, 'ReplicaSet', {
      spec: { nodeName: 'a' },
      status: { phase: 'Pending', containerStatuses },
    })
  }
  await put('Deployment', 'web', null, { spec: { replicas: 2 }, status: { observedGeneration: 1, conditions } })
  await put('ReplicaSet', 'web', 'Deployment', { spec: { replicas: 2 } })
  await addPod('web-1', message)
  const withPod = { spec: { replicas: 2 }, status: { observedGeneration: 1, replicas: 1, conditions } }
  await put('Deployment', 'web', null, withPod, { op: 'update', createRevision: 2n, version: 2n })

  const clusters = [{ name: 'prod', kubernetesPrefixes: [], redact: redactOf({ redact }, String) }]
  async function textsOf(source: typeof reader) {
    const rows = await source.trackedAt(cluster, 1, revision, 'workload')
    const [{ keyId }] = rows
    const range = { from: 0n, to: revision, limit: 99, withEarlierInsights: true }
    const results = [
      rows,
      (await source.trackedPage(cluster, 1, revision, 'workload', { atMs: Date.now(), offset: 0, limit: 9 })).rows,
      await source.trackedStep(cluster, 1, keyId, revision),
      await source.workloadSteps(cluster, 1, keyId, range),
      await source.rollouts(cluster, 1, [keyId], revision),
      await source.latestRollouts(cluster, 1, [keyId], revision),
      await source.rolloutsWithin(cluster, 1, range),
    ]
    return results.map((result) => JSON.stringify(result, (_, value) => (typeof value === 'bigint' ? 0 : value)))
  }
  return {
    addPod,
    async search(text: string) {
      const query = { text, atMs: Date.now(), offset: 0, limit: 9 }
      const masked = maskedReader(reader, clusters, fingerprintKey)
      return (await masked.trackedPage(cluster, 1, revision, 'workload', query)).rows.length
    },
    stored: () => textsOf(reader),
    shown: () => textsOf(maskedReader(reader, clusters, fingerprintKey)),
    purge: (apply: boolean) => purgeHistory({ settings: { databaseUrl, clusters }, fingerprintKey, apply, signal }),
  }
}

it.each([
  ['a URL', `cannot fetch https://registry.example/web?token=${secret}`],
  ['a shortened URL', `cannot fetch https://registry.example/${'layer/'.repeat(60)}?token=${secret}`],
])("hides and purges the token of %s in a Pod's message", async (_, message) => {
  const { addPod, stored, shown, purge } = await failingRollout(message)
  const expectRedacted = (texts: string[]) => {
    for (const text of texts)
      expect([text.includes(secret), text.includes('cannot fetch')], text).toEqual([false, true])
  }
  expect((await purge(false)).logTexts).toBeGreaterThan(0)
  for (const text of await stored()) expect(text).toContain(secret)
  expectRedacted(await shown())
  await purge(true)
  expectRedacted(await stored())
  // The running deriver now writes the rollout and the insight again.
  await addPod('web-2', 'timeout')
  expectRedacted(await stored())
  expect((await purge(false)).logTexts).toBe(0)
})

it('does not let a search confirm the hidden part of a message', async () => {
  const { search } = await failingRollout(`cannot fetch https://registry.example/web?token=${secret}`)
  expect([await search('token=pear'), await search('cannot fetch')]).toEqual([0, 1])
})

it('keeps a message without a credential', async () => {
  const { stored, shown, purge } = await failingRollout('no anonymous token: https://registry.example/token?scope=web')
  const before = await stored()
  expect((await purge(true)).logTexts).toBe(0)
  expect([await stored(), await shown()]).toEqual([before, before])
})

it("purges a workload's own messages with its value, because they can quote any of its fields", async () => {
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: `denied: ${secret}` }]
  const redact = { paths: [{ resource: 'deployments', path: 'status.conditions[*].message' }] }
  const { stored, purge } = await failingRollout('timeout', { conditions, redact })
  for (const text of await stored()) expect(text).toContain(secret)
  await purge(true)
  for (const text of await stored())
    expect([text.includes(secret), text.includes('timeout')], text).toEqual([false, true])
})
