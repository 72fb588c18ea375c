// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { triage } from '@/lib/api/triage'
import { affectedText } from '@/lib/format/explanation'
import { ProblemFinder } from '@/lib/history/problems/problemFinder'
import { outlineOf } from '@/lib/history/problems/read/problemOutline'
import { listedEpisodes, symptomItem } from '@/lib/history/problems/read/problemWords'
import { episodeOf } from '@/lib/history/problems/record/episodesOf'
import { regroup } from '@/lib/history/problems/record/regroup'
import { recordProblems } from '../../support/history/recordProblems'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'

/** Records these objects, each as a key below `/registry`, a kind and a content. */
async function recorded(objects) {
  const changes = recordedChanges(
    objects.map(([path, kind, content], index) => {
      const [name, namespace] = path.split('/').slice(1).reverse()
      const [apiVersion, revision] = [kind === 'Node' ? 'v1' : 'apps/v1', BigInt(index + 1)]
      const value = Buffer.from(JSON.stringify({ apiVersion, kind, metadata: { namespace, name }, ...content }))
      const key = Buffer.from(`/registry/${path}`)
      return { op: 'put', key, value, version: 1n, leaseId: 0n, modRevision: revision, createRevision: revision }
    }),
  )
  const database = await openWorkloadDatabase()
  onTestFinished(() => database.close())
  await database.append(changes)
  await database.derive()
  const { atMs, revision } = changes.at(-1)
  const scopeAt = (nowMs: number) => ({ reader: database.reader, nowMs, version: '' })
  const cluster = await database.reader.cluster('prod')
  return {
    rows: async () => {
      await recordProblems(database, atMs)
      const scope = { ...scopeAt(atMs), caller: { role: 'viewer', clusters: null, namespaces: null } }
      return (await triage(scope, { cluster: 'prod', from: '-1h', to: 'now', kubernetes: 'true' })).items
    },
    symptomsAfter: async (ms: number) => {
      const point = { epoch: 1, revision, atMs: atMs + ms }
      const { findings } = await new ProblemFinder(database.reader, cluster).find({
        scope: scopeAt(point.atMs),
        cluster,
        point,
      })
      return findings.map(({ symptom }) => symptom.summary)
    },
  }
}

const node = (name: string, status: string, spec = {}) => [
  `minions/${name}`,
  'Node',
  { spec, status: { conditions: [{ type: 'Ready', status }] } },
]

it('lists a Node that stays not ready, but neither a ready one nor one that is only joining', async () => {
  const cordoned = { unschedulable: true }
  const { symptomsAfter } = await recorded([
    node('a', 'True', cordoned),
    node('b', 'Unknown'),
    node('c', 'False', cordoned),
  ])
  expect(await symptomsAfter(5_000)).toEqual([])
  expect((await symptomsAfter(60_000)).sort()).toEqual(['Node b is not ready', 'Node c is not ready'])
})

it('says that a rollout has failed while its old Pods are available', async () => {
  const conditions = [{ type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded' }]
  const status = { replicas: 4, updatedReplicas: 1, readyReplicas: 3, availableReplicas: 3, conditions }
  const { rows } = await recorded([['deployments/shop/web', 'Deployment', { spec: { replicas: 3 }, status }]])
  expect(await rows()).toMatchObject([
    { severity: 'warning', symptom: expect.stringMatching(/^The rollout failed\. It /) },
  ])
})

const finding = (type: string, name: string, rest = {}) => ({
  symptom: { type, key: name, kind: type, namespace: null, name, since: '2026-01-01T00:00:00Z' },
  ...{ causes: [], evidence: [], suspects: [], reason: 'Failing', revision: 9n, isDiagnosed: true },
  point: { epoch: 1, revision: 9n, atMs: Date.parse('2026-01-01T00:01:00Z') },
  ...rest,
})
const step = (key: string, revision: string, operation: string[] = []) => ({
  ...{ key, revision, release: null, change: {}, at: '2026-01-01T00:00:00Z' },
  operation: operation.map((one) => ({ revision: one })),
})

function grouped(findings) {
  return regroup(
    [],
    findings.map((one) => episodeOf(one, findings)),
  ).map((record) => {
    const { lead } = outlineOf(record)
    return { ...lead.blame, symptoms: listedEpisodes(record).map((one) => symptomItem(one, lead, '')) }
  })
}

it('leads the workloads of one command with the one that has the fewest replicas, and with its own change', () => {
  const web = finding('workload', 'web', { availableShare: 1, suspects: [step('web', '7', ['8'])] })
  const db = finding('workload', 'db', { availableShare: 1 / 3, suspects: [step('db', '8', ['7'])] })
  expect(grouped([web, db])).toMatchObject([
    { symptoms: [{ name: 'db' }, { name: 'web', hasOwnCause: true }], suspects: [{ key: 'db' }] },
  ])
})

it('does not count a workload as affected by the creation of another', () => {
  const [db, web, route] = [
    finding('workload', 'db', { availableShare: 0, causes: [step('db', '7', ['8'])] }),
    finding('workload', 'web', { causes: [step('web', '8', ['7'])] }),
    finding('route', 'shop', { causes: [step('db', '7', ['8'])] }),
  ]
  expect(grouped([db, web, route]).map(affectedText)).toEqual([
    'Affected: route shop, workload db. Traced to other changes of the same operation: workload web.',
  ])
})

it('gives a Node no row of its own if it is the cause of another symptom', () => {
  const web = finding('workload', 'web', { causes: [{ ...step('a', '5'), change: null, summary: 'is not ready' }] })
  const problems = grouped([finding('node', 'a'), finding('node', 'b'), web])
  expect(problems.map(({ symptoms }) => symptoms.map(({ name }) => name))).toEqual([['web'], ['b']])
})
