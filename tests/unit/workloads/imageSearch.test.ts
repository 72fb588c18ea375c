// @module-tag slow

import { expect, it } from 'vitest'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { workloads } from '@/lib/query/workloads/list'
import { openPurger } from '@/lib/store'
import { createDeriver } from '@/lib/workloads/deriver'
import { testDatabase } from '../store/testDatabase'
import { change, timeOf } from './testObjects'

const { signal } = new AbortController()
const custom = (spec: object) => ({
  apiVersion: 'example.io/v1',
  kind: 'Cluster',
  metadata: { name: 'db', namespace: 'shop', uid: 'db' },
  spec,
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
})

async function historyOf(spec: object) {
  const { writer, reader, cluster, ownership, append, databaseUrl } = await testDatabase()
  await append([change(1, 'clusters.example.io', custom(spec), 'db')])
  await createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    ownership: () => ownership,
    signal,
    cluster,
    writer,
    clock: systemClock,
    log: () => {},
  }).catchUp()
  const count = async (image: string) =>
    (await workloads({ reader, nowMs: timeOf(2) }, { cluster: 'prod', ...endpoints.workloads.query.parse({ image }) }))
      .total
  return { count, cluster, databaseUrl }
}

it.each([
  [{ imageName: 'postgres:17' }, 1],
  [{ taskSpec: { steps: [{ image: 'postgres:17' }] } }, 1],
  [{ values: { image: { repository: 'postgres', tag: '17' } } }, 1],
  [{ description: 'postgres:17' }, 0],
])('finds the image in the spec %j of %i custom resources', async (spec, total) => {
  expect(await (await historyOf(spec)).count('postgres:17')).toBe(total)
})

const digest = `sha256:${'ab'.repeat(32)}`

it.each([
  [{ volumes: [{ name: 'm', image: { reference: 'quay.io/ml/model:v2' } }] }, ['model:v2'], ['docker.io/', ':latest']],
  [{ image: 'busybox' }, ['docker.io/library/busybox', 'busybox:latest'], ['library', 'quay.io/busybox', 'busybox:1']],
  [{ image: 'localhost:5000/web' }, ['localhost:5000/web:latest'], ['docker.io/']],
  [
    { image: { registry: 'quay.io', repository: 'db/postgres', tag: 16, digest } },
    ['quay.io/db/postgres', 'postgres:16', digest, `quay.io/db/postgres@${digest}`],
    ['postgres:latest', 'docker.io/db'],
  ],
])('finds %j by %j, but not by %j', async (spec, found, missed) => {
  const { count } = await historyOf(spec)
  for (const text of [...found, ...missed]) expect(await count(text), text).toBe(Number(found.includes(text)))
})

it('no longer finds a value that was purged', async () => {
  const { count, cluster, databaseUrl } = await historyOf({ image: 'hunter2' })
  expect(await count('hunter2')).toBe(1)
  const purger = await openPurger({ databaseUrl, clock: systemClock })
  const replace = async () => ({ summary: null, fingerprint: null, value: Buffer.from(JSON.stringify(custom({}))) })
  await purger.purge(cluster, { replace, apply: true, by: 'test', signal }).finally(purger.close)
  expect(await count('hunter2')).toBe(0)
})
