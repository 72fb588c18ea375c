// @module-tag exhaustive

import { describe, expect, it } from 'vitest'
import { recentConfigChanges, withoutDerived } from '@/app/_screens/overview/recentConfigChanges'
import { limitedReader } from '@/lib/access/limitedReader'
import { eachChangeRule } from '../../support/history/feedHistory'
import { operatorRecording } from '../../support/history/operatorRecording'
import { replayedCluster } from '../../support/history/replayedCluster'

/** The expected values come from the README and `edits.json` of the recording. */

const otherNames = Object.entries({
  tekton: 'zorbix',
  keda: 'quux',
  PipelineRun: 'AssemblyLot',
  pipelinerun: 'assemblylot',
  TaskRun: 'StepLot',
  taskrun: 'steplot',
  ScaledObject: 'ElasticThing',
  scaledobject: 'elasticthing',
  ScaledJob: 'ElasticOp',
  scaledjob: 'elasticop',
  eventlistenersink: 'sender-of-batches',
  '"manager":"controller"': '"manager":"lot-keeper"',
  '\n\ncontroller': '\n\nlot-keeper',
  '"controller/': '"lot-keeper/',
})
const renamed = (text: string) => otherNames.reduce((result, [from, to]) => result.replaceAll(from, to), text)

const edits = ['create report-now', 'delete support', 'update worker', 'update web', 'update prices']
const firstBuilds = ['create build-k6vbl', 'create build-qcb57', 'create build-s5vrq']
const named = ({ op, name }) => `${op} ${name}`

describe.each([
  ['with its own names', undefined],
  ['with other groups, kinds and managers', renamed],
])('a healthy cluster with KEDA and Tekton, %s', (_name, rename) => {
  it.each([false, true])(
    'is quiet, and shows the five edits (audit log: %s)',
    async (hasAuditLog) => {
      const recording = operatorRecording(rename)
      const cluster = await replayedCluster({ ...recording, audit: hasAuditLog ? recording.audit : undefined })
      await cluster.runUntil(recording.startMs + 150_000)
      cluster.restart()
      await cluster.runUntil(recording.endMs)
      // A failed run would notify after 16 minutes.
      await cluster.runUntil(recording.endMs + 1_200_000, 60_000)

      const configuration = await cluster.changes({ significance: 'spec,metadata' })
      expect(configuration.map(named).sort()).toEqual(
        [...edits, ...firstBuilds, `update ${rename?.('keda') ?? 'keda'}-hpa-worker`].sort(),
      )
      const people = await cluster.changes({ significance: 'spec,metadata,status', people: 'true' })
      expect(people.map(named)).toEqual(edits)
      const query = { significance: 'spec,metadata', resource: withoutDerived.join(), grouping: 'true' }
      const overview = recentConfigChanges(await cluster.changes(query), 8)
      expect(overview.map(({ change }) => named(change))).toEqual(expect.arrayContaining(edits))
      expect((await cluster.fired()).map(({ summary }) => summary)).toEqual([])
      expect(await cluster.problems()).toEqual([])
      expect((await cluster.request('fights', { from: '-1h' })).items).toEqual([])

      const list = await cluster.request('workloads', { runs: 'grouped' })
      expect(list.healthCounts).toMatchObject({ total: 5, Healthy: 5 })
      expect(list.items.at(-1)).toMatchObject({
        health: 'Healthy',
        run: { series: 'build', count: 5, isProblem: false },
      })
      expect([list.total, (await cluster.request('workloads', { runs: 'all' })).total]).toEqual([6, 24])
    },
    60_000,
  )
})

it('shows the failed build as one problem and one lane, until the next build succeeds', async () => {
  const recording = operatorRecording()
  const cluster = await replayedCluster({ ...recording, rules: [] })
  await cluster.runUntil(recording.startMs + 25_000)
  expect((await cluster.problems()).map(({ name }) => name)).toEqual(['build-qcb57'])
  await cluster.runUntil(recording.endMs, 600_000)
  const from = new Date(recording.startMs).toISOString()
  const { items } = await cluster.request('workloadLanes', { from })
  expect(items.map(({ name, series }) => series ?? name).sort()).toEqual(['build', 'web', 'worker'])
  expect(items.at(-1)).toMatchObject({ name: 'build-qcb57', health: 'Healthy', spans: [{ health: 'Degraded' }] })
  const { groups } = await cluster.request('workloadSummary', { from })
  const { outcomes } = groups.find(({ label }) => label === 'shop')
  expect(Object.values(outcomes).reduce((sum, count) => sum + count)).toBe(1)

  const builds = await cluster.request('workloads', { kind: 'PipelineRun', series: 'build' })
  expect(builds.items.map(({ health }) => health)).toEqual(['Healthy', 'Healthy', 'Healthy', 'Healthy', 'Degraded'])
  const page = await cluster.request('workload', { kind: 'TaskRun', namespace: 'ci', name: 'build-qcb57-test' })
  expect(page.current).toMatchObject({ health: 'Degraded', run: { series: 'build', isProblem: false } })
  const worker = await cluster.request('workload', { kind: 'Deployment', namespace: 'shop', name: 'worker' })
  expect(worker.rollouts.filter(({ cause }) => cause === 'scale')).toHaveLength(20)

  const viewer = limitedReader(cluster.reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  const visible = await Promise.all([
    cluster.request('workloads', { runs: 'grouped' }, viewer),
    cluster.request('workloadLanes', { from }, viewer),
    cluster.request('workloads', { series: 'build' }, viewer),
  ])
  expect(JSON.stringify(visible)).not.toContain('build')
  expect(visible.map(({ sectionCounts }) => sectionCounts?.runs ?? 0)).toEqual([0, 0, 0])
}, 60_000)

it('still reports routine work to the saved rules that name its resource or field', async () => {
  const recording = operatorRecording()
  const significances = ['spec']
  const rules = [
    eachChangeRule('Builds', { resources: ['pipelineruns'], ops: ['create'], significances }),
    eachChangeRule('Replicas', { namespaces: ['shop'], path: 'spec.replicas', significances }),
    eachChangeRule('Edits', { namespaces: ['shop', 'ci'], significances }),
    eachChangeRule('FromHistory', { resources: ['deployments'], significances, routine: false }),
  ]
  const cluster = await replayedCluster({ ...recording, rules })
  await cluster.runUntil(recording.endMs)
  const fired = await cluster.fired()
  expect(rules.map(({ name }) => fired.filter(({ rule }) => rule === name).length)).toEqual([14, 20, 9, 1])
}, 60_000)

it('lets a setting decide for a resource, in both directions', async () => {
  const recording = operatorRecording()
  const settings = { routine: { PipelineRun: false, hpa: true, cm: true, '*.rbac.authorization.k8s.io': true } }
  const cluster = await replayedCluster({ ...recording, audit: undefined, rules: [], settings })
  await cluster.runUntil(recording.endMs, 600_000)
  const changes = await cluster.changes({ significance: 'spec,metadata' })
  const isBuild = ({ resource }) => resource === 'pipelineruns.tekton.dev'
  expect(changes.filter((change) => !isBuild(change)).map(named)).toEqual(edits)
  expect(changes.filter((change) => isBuild(change) && change.op === 'create')).toHaveLength(14)
}, 60_000)
