import { expect, it } from 'vitest'
import { ProblemFinder } from '@/lib/history/problems/problemFinder'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'

const startMs = Date.parse('2026-12-01T12:00:00Z')
const count = 300

/** Creates ConfigMaps at a fixed interval, and returns the symptoms after half of them and after all. */
async function symptomsOf(everyMs: number, nameOf: (index: number) => string, { areDeleted = false } = {}) {
  const events = Array.from({ length: count }, (_, index) => {
    const metadata = { namespace: 'ci', name: nameOf(index) }
    const key = Buffer.from(`/registry/configmaps/ci/${metadata.name}`)
    const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata }))
    const created = { op: 'put', key, value, version: 1n, leaseId: 0n }
    return areDeleted ? [created, { ...created, op: 'delete', value: Buffer.alloc(0), version: 0n }] : [created]
  })
    .flat()
    .map((event, index) => ({ ...event, modRevision: BigInt(index + 1), createRevision: BigInt(index + 1) }))
  const stepMs = (everyMs * count) / events.length
  const changes = recordedChanges(events).map((change, index) => ({ ...change, atMs: startMs + index * stepMs }))
  const database = await openWorkloadDatabase()
  try {
    await database.append(changes)
    const { reader } = database
    const cluster = await reader.cluster('prod')
    const finder = new ProblemFinder(reader, cluster)
    const found = []
    for (const { revision, atMs } of [changes[changes.length / 2], changes.at(-1)]) {
      const scope = { reader, nowMs: atMs, version: '' }
      const { findings } = await finder.find({ scope, cluster, point: { epoch: 1, revision, atMs } })
      found.push(findings.map(({ symptom }) => symptom.summary))
    }
    return found
  } finally {
    await database.close()
  }
}

const generated = (index: number) => `report-${index.toString(36)}`

it('reports objects that keep piling up under one generated name', async () => {
  expect(await symptomsOf(2_000, generated)).toEqual([
    [],
    ['300 configmaps named ci/report-* were created in 10 minutes'],
  ])
})

it.each([
  ['one burst', 100, generated, {}],
  ['objects with unrelated names', 2_000, (index: number) => `app${index}-settings`, {}],
  ['objects that are deleted again', 2_000, generated, { areDeleted: true }],
])('does not report %s', async (_name, everyMs, nameOf, options) => {
  expect(await symptomsOf(everyMs, nameOf, options)).toEqual([[], []])
})
