// @module-tag slow

import { afterEach, describe, expect, it } from 'vitest'
import { endpoints } from '@/lib/contract'
import type { AppError } from '@/lib/core/errors'
import { statusOf } from '@/lib/kubernetes/kinds/statusOf'
import { workload } from '@/lib/query/workloads/detail'
import { workloadLanes } from '@/lib/query/workloads/lanes'
import { workloads } from '@/lib/query/workloads/list'
import type { ChangeInput, TrackedRow, WorkloadStepRow } from '@/lib/store'
import { insightsAt } from '@/lib/store/interfaces/workloads'
import { seededRandom } from '../../support/generators/seededRandom'
import { openTables } from '../../support/history/databaseTables'
import { openWorkloadDatabase, type WorkloadDatabase } from '../../support/history/workloadDatabase'
import {
  change,
  deployment,
  isoOf,
  node,
  pod,
  replicaSet,
  running,
  type TestObject,
  timeOf,
  waiting,
} from './testObjects'

/** Tests how workload states, rollouts and insights are derived from synthetic histories. */

let record: WorkloadDatabase | null = null
afterEach(async () => {
  await record?.close()
  record = null
})

async function derived(changes: readonly ChangeInput[]): Promise<WorkloadDatabase> {
  record = await openWorkloadDatabase()
  await record.append(changes)
  await record.derive()
  return record
}

async function tracked(
  { reader, cluster }: WorkloadDatabase,
  at: number,
  name = 'web',
): Promise<TrackedRow | undefined> {
  return (await reader.trackedAt(cluster, 1, BigInt(at), 'workload')).find((row) => row.name === name)
}

async function stepsOf({ reader, cluster }: WorkloadDatabase, keyId: number): Promise<WorkloadStepRow[]> {
  return reader.workloadSteps(cluster, 1, keyId, { from: 0n, to: 1_000_000n, limit: 100_000 })
}

async function insightsOfWorkload(history: WorkloadDatabase, revision: number, atMs = timeOf(revision), name = 'web') {
  const row = await tracked(history, revision, name)
  return insightsAt(row?.step.insights ?? [], atMs).map(({ kind, count, detail }) => [kind, count, detail])
}

const webSet = replicaSet('web-1', 'web')
const up = deployment('web', { generation: 1, replicas: 2, ready: 2 })

describe('derived steps', () => {
  interface Live {
    object: TestObject
    revision: number
  }

  it('match a reference model for random writes', async () => {
    const random = seededRandom(77)
    const pick = (n: number) => Math.floor(random() * n)
    const names = ['a', 'b', 'c', 'd']
    const live = new Map<string, Live>()
    const model = new Map<string, object[]>()
    const changes: ChangeInput[] = []
    for (let revision = 1; revision <= 1_500; revision++) {
      const name = names[pick(names.length)] ?? ''
      const before = live.get(name)
      const steps = model.get(name) ?? []
      model.set(name, steps)
      if (before !== undefined && pick(12) === 0) {
        live.delete(name)
        changes.push(change(revision, 'deployments', null, name))
        steps.push({ revision: BigInt(revision), status: 'gone' })
        continue
      }
      const last = before?.object.metadata.generation ?? 0
      const object = deployment(name, {
        generation: last + pick(2),
        observed: last,
        replicas: pick(3),
        ready: pick(3),
        deadline: pick(15) === 0,
      })
      object.metadata.uid = `uid-${name}-${before === undefined ? revision : before.object.metadata.uid.split('-')[2]}`
      live.set(name, { object, revision })
      const op = before === undefined ? ('create' as const) : ('update' as const)
      changes.push(change(revision, 'deployments', object, name, { op }))
      const { status, reason } = statusOf(object, timeOf(revision))
      const {
        spec,
        status: own,
        metadata,
      } = object as unknown as {
        spec: { replicas: number }
        status: { observedGeneration: number; readyReplicas: number; replicas: number }
        metadata: { generation: number }
      }
      const step = {
        status,
        reason,
        generation: metadata.generation,
        observedGeneration: own.observedGeneration,
        desired: spec.replicas,
        current: own.replicas,
        updated: own.replicas,
        ready: own.readyReplicas,
        available: own.readyReplicas,
      }
      const { revision: _, ...previous } = { revision: 0, ...steps.at(-1) }
      if (JSON.stringify(previous) !== JSON.stringify(step)) steps.push({ revision: BigInt(revision), ...step })
    }
    const history = await derived(changes)
    for (const name of names) {
      const found = await history.reader.findTracked(history.cluster, 1, {
        kind: 'Deployment',
        group: 'apps',
        namespace: 'shop',
        name,
      })
      const stored = await stepsOf(history, found?.keyId ?? -1)
      const actual = stored.map(
        ({ keyId: _k, atMs: _a, sinceMs: _s, insights: _i, health, healthReason, healthSinceMs, run, ...step }) =>
          step.status === 'gone' ? { revision: step.revision, status: step.status } : step,
      )
      expect(actual).toEqual(model.get(name))
      expect(stored.length).toBeGreaterThan(100)
      // `sinceMs` is the time of the first step in a run of steps with the same status.
      for (const [at, step] of stored.entries()) {
        let first = at
        while (first > 0 && stored[first - 1]?.status === step.status) first--
        expect(step.sinceMs).toBe(stored[first]?.atMs)
      }
    }
  })

  it('include one step for each object of a transaction', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'deployments', deployment('web', { generation: 2, observed: 1, replicas: 3, ready: 2 }), 'web'),
      change(2, 'deployments', deployment('api', { generation: 1, replicas: 1, ready: 1 }), 'api', {
        op: 'create',
        ordinal: 1,
      }),
    ])
    expect((await tracked(history, 2))?.step.desired).toBe(3)
    expect((await tracked(history, 1, 'api'))?.step).toBeUndefined()
    expect((await tracked(history, 2, 'api'))?.step.desired).toBe(1)
  })
})

describe('a gap in the history', () => {
  it('marks every workload as unrecorded, and restarts its series afterwards', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'deployments', deployment('gone', { generation: 1, replicas: 1, ready: 1 }), 'gone', { op: 'create' }),
      change(
        3,
        'deployments',
        deployment('web', { generation: 2, observed: 1, replicas: 2, ready: 2, image: 'app:2' }),
        'web',
      ),
    ])
    const { writer, cluster, ownership } = history
    const converged = deployment('web', { generation: 2, replicas: 2, ready: 2, image: 'app:2' })
    await writer.appendResync({
      cluster,
      epoch: 1,
      ownership,
      changes: [
        change(15, 'deployments', converged, 'web', { origin: 'resync' }),
        change(20, 'deployments', null, 'gone', { origin: 'resync' }),
      ],
    })
    const gap = { kind: 'lost', fromRevision: 4n, toRevision: 20n, reason: 'compacted', atMs: timeOf(20) }
    await writer.finishResync(cluster, 1, ownership, { through: 20n, gap })
    await history.append([
      change(21, 'deployments', deployment('web', { generation: 3, observed: 2, replicas: 1, ready: 2 }), 'web'),
    ])
    await history.derive()

    const web = await tracked(history, 21)
    const steps = await stepsOf(history, web?.keyId ?? -1)
    expect(steps.map(({ revision, status }) => [Number(revision), status])).toEqual([
      [1, 'Current'],
      [3, 'InProgress'],
      [4, 'unrecorded'],
      [20, 'Current'],
      [21, 'InProgress'],
    ])
    expect(steps[3]?.sinceMs).toBe(timeOf(20))
    expect(await tracked(history, 10)).toBeUndefined()
    expect(await tracked(history, 21, 'gone')).toBeUndefined()

    const rollouts = await history.reader.rollouts(cluster, 1, [web?.keyId ?? -1], 100n)
    // The rollout is known to have converged, but its duration is unknown.
    expect(
      rollouts.map(({ outcome, endedRevision, convergedMs }) => [outcome, Number(endedRevision ?? 0), convergedMs]),
    ).toEqual([
      ['converged', 1, 0],
      ['converged', 20, null],
      ['in-progress', 0, null],
    ])
  })

  it.each([
    ['before', 5, ['Degraded']],
    ['inside', 15, []],
  ])('charts an expiry %s it only if the cluster was observed then', async (_, expiry, expected) => {
    const certificate = {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Certificate',
      metadata: { name: 'web', namespace: 'shop' },
      spec: {},
      status: { conditions: [{ type: 'Ready', status: 'True' }], notAfter: isoOf(expiry) },
    }
    const history = await derived([
      change(1, 'certificates.cert-manager.io', certificate, 'web', { op: 'create' }),
      change(10, 'leases', { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' }, 'lock', { op: 'create' }),
    ])
    const gap = { kind: 'lost', fromRevision: 11n, toRevision: 20n, reason: 'compacted', atMs: timeOf(20) }
    await history.writer.finishResync(history.cluster, 1, history.ownership, { through: 20n, gap })
    await history.derive()
    const input = { cluster: history.cluster.name, from: isoOf(1), to: isoOf(20), limit: 10 }
    const { items } = await workloadLanes({ reader: history.reader, nowMs: timeOf(21) }, input)
    const spans = items.flatMap((lane) => lane.spans).filter(({ from }) => Date.parse(from) < timeOf(20))
    expect(spans.map(({ health, from }) => [health, Date.parse(from)])).toEqual(expected.map((one) => [one, timeOf(5)]))
  })

  it('keeps the initial Pod templates if it precedes the history, so a return to one is a rollback', async () => {
    record = await openWorkloadDatabase()
    const { writer, cluster, ownership } = record
    await writer.appendResync({
      cluster,
      epoch: 1,
      ownership,
      changes: [change(5, 'deployments', up, 'web', { origin: 'resync' })],
    })
    const gap = { kind: 'lost', fromRevision: 1n, toRevision: 9n, reason: 'compacted before', atMs: timeOf(9) }
    await writer.finishResync(cluster, 1, ownership, { through: 9n, gap })
    await record.append([
      change(
        10,
        'deployments',
        deployment('web', { generation: 2, observed: 1, replicas: 2, ready: 2, image: 'app:2' }),
        'web',
      ),
      change(
        11,
        'deployments',
        deployment('web', { generation: 3, observed: 1, replicas: 2, ready: 2, image: 'app:1' }),
        'web',
      ),
    ])
    await record.derive()
    const web = await tracked(record, 11)
    const rollouts = (await record.reader.rollouts(cluster, 1, [web?.keyId ?? -1], 100n)).filter(
      ({ cause }) => cause !== 'baseline',
    )
    expect(rollouts.map(({ cause, outcome }) => [cause, outcome])).toEqual([
      ['template', 'rolled-back'],
      ['rollback', 'in-progress'],
    ])
  })
})

describe('a partial gap', () => {
  const declare = ({ writer, cluster, ownership }: WorkloadDatabase, keyPrefixes: string[], from: number, to: number) =>
    writer.finishResync(cluster, 1, ownership, {
      through: BigInt(to),
      gap: {
        kind: 'lost',
        fromRevision: BigInt(from),
        toRevision: BigInt(to),
        reason: 'dropped',
        atMs: timeOf(to),
        keyPrefixes,
      },
    })
  const rolling = deployment('web', { generation: 2, observed: 1, replicas: 2, ready: 2, image: 'app:2' })
  const rolledOut = deployment('web', { generation: 2, replicas: 2, ready: 2, image: 'app:2' })
  const widget = {
    apiVersion: 'acme.example/v1',
    kind: 'Widget',
    metadata: { name: 'gear', namespace: 'shop', uid: 'uid-gear', generation: 1 },
    status: { observedGeneration: 1 },
  }

  async function rolledOutOver(keyPrefix: string) {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'widgets.acme.example', widget, 'gear', { op: 'create' }),
      change(3, 'deployments', rolling, 'web'),
    ])
    await history.append([change(8, 'deployments', rolledOut, 'web')])
    await declare(history, [keyPrefix], 5, 10)
    await history.append([change(11, 'nodes', node('node-1', true), 'node-1', { op: 'create' })])
    await history.derive()
    const [web, gear] = [await tracked(history, 11), await tracked(history, 11, 'gear')]
    const rollouts = await history.reader.rollouts(history.cluster, 1, [web?.keyId ?? -1], 100n)
    const statusesOf = async (keyId = -1) =>
      (await stepsOf(history, keyId)).map(({ revision, status }) => [Number(revision), status])
    const input = { cluster: 'prod', ...endpoints.workloads.query.parse({ at: '7' }) }
    const scope = { reader: history.reader, nowMs: timeOf(11), version: 'test' }
    const within = workloads(scope, input).then(({ items }) => items.map(({ name }) => name))
    return {
      web: await statusesOf(web?.keyId),
      gear: await statusesOf(gear?.keyId),
      tookMs: rollouts.at(-1)?.convergedMs,
      listedWithin: await within.catch((error: AppError) => error.code),
    }
  }

  it('does not affect other resources', async () => {
    expect(await rolledOutOver('/registry/acme.example/widgets/')).toEqual({
      web: [
        [1, 'Current'],
        [3, 'InProgress'],
        [8, 'Current'],
      ],
      gear: [
        [2, 'Current'],
        [5, 'unrecorded'],
        [10, 'Current'],
      ],
      tookMs: 5_000,
      listedWithin: ['web'],
    })
  })

  it('interrupts the series of its resources', async () => {
    expect(await rolledOutOver('/registry/deployments/')).toEqual({
      web: [
        [1, 'Current'],
        [3, 'InProgress'],
        [5, 'unrecorded'],
        [10, 'Current'],
      ],
      gear: [[2, 'Current']],
      tookMs: null,
      listedWithin: 'NOT_COVERED',
    })
  })

  it('suspends the insights about its resources', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'replicasets', webSet, 'web-1', { op: 'create' }),
      change(3, 'pods', pod('web-1-x', 'web-1', waiting('ErrImagePull')), 'web-1-x', { op: 'create' }),
    ])
    await declare(history, ['/registry/pods/'], 5, 10)
    await history.derive()
    const kindsAt = async (revision: number) => (await insightsOfWorkload(history, revision)).map(([kind]) => kind)
    expect([await kindsAt(4), await kindsAt(6), await kindsAt(10)]).toEqual([['PodsImage'], [], ['PodsImage']])
    expect((await tracked(history, 6))?.step.status).toBe('Current')
  })
})

describe('history that was pruned before derivation', () => {
  it('counts as a gap, so derivation starts at the retention horizon', async () => {
    record = await openWorkloadDatabase()
    await record.append([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(9, 'deployments', deployment('web', { generation: 2, observed: 1, replicas: 2, ready: 2 }), 'web'),
      change(12, 'deployments', deployment('web', { generation: 2, replicas: 2, ready: 2 }), 'web'),
    ])
    const db = openTables(record.databaseUrl)
    db.run('INSERT INTO horizon (epoch_id, class, revision, at_ms) VALUES (1, 1, 10, ?)', timeOf(10))
    db.close()
    await record.derive()
    const web = await tracked(record, 12)
    const steps = await stepsOf(record, web?.keyId ?? -1)
    expect(steps.map(({ revision, status, sinceMs }) => [Number(revision), status, sinceMs])).toEqual([
      [10, 'InProgress', timeOf(10)],
      [12, 'Current', timeOf(12)],
    ])
  })
})

describe('rollouts', () => {
  const version = (generation: number, more: Partial<Parameters<typeof deployment>[1]> = {}) =>
    deployment('web', { generation, observed: generation - 1, replicas: 2, ready: 2, ...more })
  const done = (generation: number, more = {}) => version(generation, { observed: generation, ...more })

  it.each<[string, TestObject[], [string, string, number | null][]]>([
    [
      'converge after scaling',
      [done(1), version(2, { replicas: 3 }), done(2, { replicas: 3, ready: 3 })],
      [
        ['create', 'converged', 0],
        ['scale', 'converged', 1000],
      ],
    ],
    [
      'do not start on a pause',
      [done(1), version(2, { paused: true }), done(2, { paused: true })],
      [['create', 'converged', 0]],
    ],
    [
      'do not end on a pause',
      [done(1), version(2, { image: 'b' }), version(3, { image: 'b', paused: true }), done(3, { image: 'b' })],
      [
        ['create', 'converged', 0],
        ['template', 'converged', 2000],
      ],
    ],
    [
      'have the cause template if the replicas change too',
      [done(1), version(2, { image: 'b', replicas: 5 })],
      [
        ['create', 'converged', 0],
        ['template', 'in-progress', null],
      ],
    ],
    [
      'are superseded by another template',
      [done(1), version(2, { image: 'b' }), version(3, { image: 'c' })],
      [
        ['create', 'converged', 0],
        ['template', 'superseded', null],
        ['template', 'in-progress', null],
      ],
    ],
    [
      'are rolled back by an earlier template',
      [done(1), version(2, { image: 'b' }), version(3)],
      [
        ['create', 'converged', 0],
        ['template', 'rolled-back', null],
        ['rollback', 'in-progress', null],
      ],
    ],
    [
      'fail at the deadline, even if the workload recovers later',
      [done(1), version(2, { image: 'b' }), done(2, { image: 'b', deadline: true }), done(2, { image: 'b' })],
      [
        ['create', 'converged', 0],
        ['template', 'failed', null],
      ],
    ],
    ['do not start on a status write', [done(1), done(1, { ready: 1 }), done(1)], [['create', 'converged', 0]]],
  ])('%s', async (_, versions, expected) => {
    const history = await derived(
      versions.map((object, at) => change(at + 1, 'deployments', object, 'web', at === 0 ? { op: 'create' } : {})),
    )
    const web = await tracked(history, versions.length)
    const rows = await history.reader.rollouts(history.cluster, 1, [web?.keyId ?? -1], 100n)
    expect(rows.map(({ cause, outcome, convergedMs }) => [cause, outcome, convergedMs])).toEqual(expected)
  })

  it('exclude scaling from the usual convergence time', async () => {
    const at = (revision: number, object: TestObject) =>
      change(revision, 'deployments', object, 'web', revision === 1 ? { op: 'create' } : {})
    const history = await derived([
      at(1, version(1)),
      at(31, done(1)),
      at(40, version(2, { image: 'b' })),
      at(75, done(2, { image: 'b' })),
      ...[3, 4, 5, 6].flatMap((generation) => {
        const wanted = { image: 'b', replicas: generation, ready: generation }
        return [at(generation * 100, version(generation, wanted)), at(generation * 100 + 1, done(generation, wanted))]
      }),
    ])
    const where = { cluster: 'prod', kind: 'Deployment', namespace: 'shop', name: 'web' }
    const scope = { reader: history.reader, nowMs: timeOf(700), version: 'test' }
    const { current, rollouts, converge } = await workload(scope, { ...where, ...endpoints.workload.query.parse({}) })
    expect([current?.usualConvergeMs, converge.count]).toEqual([35_000, 2])
    expect(rollouts.map(({ cause, usualMs }) => [cause, usualMs]).slice(-3)).toEqual([
      ['scale', null],
      ['template', 30_000],
      ['create', null],
    ])
  })

  it('end when the workload is deleted', async () => {
    const history = await derived([
      change(1, 'deployments', done(1), 'web', { op: 'create' }),
      change(2, 'deployments', version(2, { image: 'b' }), 'web'),
      change(3, 'deployments', null, 'web'),
    ])
    const found = await history.reader.findTracked(history.cluster, 1, {
      kind: 'Deployment',
      group: null,
      namespace: 'shop',
      name: 'web',
    })
    const rows = await history.reader.rollouts(history.cluster, 1, [found?.keyId ?? -1], 100n)
    expect(rows.at(-1)).toMatchObject({ outcome: 'deleted', endedRevision: 3n })
  })

  it('count only the deleted Pods that existed at their start', async () => {
    const history = await derived([
      change(1, 'deployments', done(1), 'web', { op: 'create' }),
      change(2, 'replicasets', webSet, 'web-1', { op: 'create' }),
      change(3, 'pods', pod('web-1-x', 'web-1', running(true, 3)), 'web-1-x', { op: 'create' }),
      change(4, 'deployments', version(2, { image: 'b' }), 'web'),
      change(5, 'pods', pod('web-1-y', 'web-1', running(true, 5)), 'web-1-y', { op: 'create' }),
      change(6, 'pods', null, 'web-1-x'),
      change(7, 'pods', null, 'web-1-y'),
      change(8, 'deployments', done(2, { image: 'b' }), 'web'),
    ])
    const web = await tracked(history, 8)
    const rows = await history.reader.rollouts(history.cluster, 1, [web?.keyId ?? -1], 100n)
    expect(rows.at(-1)).toMatchObject({ replacedAt: [6n], outcome: 'converged', convergedMs: 4000 })
  })
})

describe('insights', () => {
  const base = [
    change(1, 'nodes', node('node-1', true), 'node-1', { op: 'create' }),
    change(2, 'deployments', up, 'web', { op: 'create' }),
    change(3, 'replicasets', webSet, 'web-1', { op: 'create' }),
  ]

  it('report failing Pods on their workload until the Pods recover', async () => {
    const history = await derived([
      ...base,
      change(4, 'pods', pod('web-1-x', 'web-1', waiting('ErrImagePull')), 'web-1-x', { op: 'create' }),
      change(5, 'pods', pod('web-1-y', 'web-1', waiting('ImagePullBackOff')), 'web-1-y', { op: 'create' }),
      change(6, 'pods', pod('web-1-x', 'web-1', waiting('CrashLoopBackOff')), 'web-1-x'),
      change(7, 'pods', null, 'web-1-y'),
      change(8, 'pods', pod('web-1-x', 'web-1', running(true, 8)), 'web-1-x'),
    ])
    expect(await insightsOfWorkload(history, 3)).toEqual([])
    expect(await insightsOfWorkload(history, 4)).toEqual([['PodsImage', 1, 'ErrImagePull, app:2']])
    expect(await insightsOfWorkload(history, 5)).toEqual([['PodsImage', 2, 'ErrImagePull, app:2']])
    expect((await insightsOfWorkload(history, 6)).map(([kind, count]) => [kind, count])).toEqual([
      ['PodsImage', 1],
      ['PodsCrashing', 1],
    ])
    expect((await insightsOfWorkload(history, 7)).map(([kind]) => kind)).toEqual(['PodsCrashing'])
    expect(await insightsOfWorkload(history, 8)).toEqual([])
  })

  const evicted = (name: string, created: number, at: number) => {
    const object = pod(name, 'web-1', { ...running(false, at), phase: 'Failed', reason: 'Evicted', message: 'Full.' })
    return change(at, 'pods', { ...object, metadata: { ...object.metadata, creationTimestamp: isoOf(created) } }, name)
  }
  const unrelated = (at: number) => change(at, 'nodes', node('node-9', true), 'node-9')
  const healthAt = async (history: WorkloadDatabase, at: number) => {
    const { health, healthReason } = (await tracked(history, at)).step
    return healthReason ?? health
  }

  it('degrade a workload from the eviction of a replacement Pod until one has lasted', async () => {
    const history = await derived([
      ...base,
      ...[evicted('web-1-x', 0, 100), evicted('web-1-y', 0, 110), evicted('web-1-z', 100, 130)],
      ...[unrelated(300), unrelated(320)],
    ])
    const health = await Promise.all([110, 130, 300, 320].map((at) => healthAt(history, at)))
    expect(health).toEqual(['Healthy', 'PodsEvicted', 'PodsEvicted', 'Healthy'])
    expect(await insightsOfWorkload(history, 300)).toContainEqual(['PodsEvicted', 2, 'Evicted, Full.'])
  })

  it.each([
    [30, 'PodsTerminating'],
    [3600, 'Healthy'],
  ])('judge a Pod that terminates for 10 minutes by its grace period of %i s', async (grace, expected) => {
    const object = pod('web-1-x', 'web-1', running(true, 4))
    Object.assign(object.metadata, { deletionTimestamp: isoOf(4 + grace), deletionGracePeriodSeconds: grace })
    const history = await derived([...base, change(4, 'pods', object, 'web-1-x'), unrelated(100), unrelated(604)])
    expect([await healthAt(history, 100), await healthAt(history, 604)]).toEqual(['Healthy', expected])
  })

  it('do not call a Pod stuck whose deletion is dated by a clock that is behind', async () => {
    const object = pod('web-1-x', 'web-1', running(true, 4))
    Object.assign(object.metadata, { deletionTimestamp: isoOf(-3_600), deletionGracePeriodSeconds: 30 })
    const history = await derived([...base, change(4, 'pods', object, 'web-1-x'), change(8, 'pods', null, 'web-1-x')])
    expect(await healthAt(history, 4)).toBe('Healthy')
  })

  it('appear when a time limit passes, without any change of the workload', async () => {
    const history = await derived([
      ...base,
      change(4, 'pods', pod('web-1-x', 'web-1', running(false, 4)), 'web-1-x', { op: 'create' }),
      // A much later change of an unrelated object advances the time.
      change(100, 'deployments', deployment('api', { generation: 1, replicas: 1, ready: 1 }), 'api', { op: 'create' }),
    ])
    expect(await insightsOfWorkload(history, 4)).toEqual([])
    expect(await insightsOfWorkload(history, 4, timeOf(4 + 59))).toEqual([])
    expect(await insightsOfWorkload(history, 4, timeOf(4 + 60))).toEqual([
      ['PodsNotReady', 1, 'NotReady, not ready: app'],
    ])
    expect(await insightsOfWorkload(history, 100)).toEqual([['PodsNotReady', 1, 'NotReady, not ready: app']])
  })

  it('are not written for a Pod that becomes ready in time', async () => {
    const history = await derived([
      ...base,
      change(4, 'pods', pod('web-1-x', 'web-1', running(false, 4)), 'web-1-x', { op: 'create' }),
      change(40, 'pods', pod('web-1-x', 'web-1', running(true, 40)), 'web-1-x'),
      change(200, 'deployments', deployment('api', { generation: 1, replicas: 1, ready: 1 }), 'api', { op: 'create' }),
    ])
    for (const second of [4, 64, 150, 200]) expect(await insightsOfWorkload(history, 200, timeOf(second))).toEqual([])
  })

  it('report a lost node only for the Pods on it', async () => {
    const history = await derived([
      ...base,
      change(4, 'pods', pod('web-1-x', 'web-1', running(true, 4)), 'web-1-x', { op: 'create' }),
      change(5, 'pods', pod('web-1-y', 'web-1', running(true, 5), 'node-2'), 'web-1-y', { op: 'create' }),
      change(6, 'nodes', node('node-1', false), 'node-1'),
      change(7, 'nodes', node('node-1', true), 'node-1'),
    ])
    expect(await insightsOfWorkload(history, 6)).toEqual([['NodeNotReady', 1, 'node-1']])
    expect(await insightsOfWorkload(history, 7)).toEqual([])
  })

  it('report flapping after the third departure from Current, until the window passes', async () => {
    const flips = Array.from({ length: 6 }, (_, at) =>
      change(
        10 + at,
        'deployments',
        deployment('web', { generation: 1, replicas: 2, ready: at % 2 === 0 ? 1 : 2 }),
        'web',
      ),
    )
    const history = await derived([...base, ...flips])
    expect(await insightsOfWorkload(history, 13)).toEqual([])
    expect((await insightsOfWorkload(history, 14)).map(([kind]) => kind)).toEqual(['Flapping'])
    expect(await insightsOfWorkload(history, 15, timeOf(10) + 1_800_000)).toEqual([])
  })
})

describe('ownership', () => {
  const at = async (history: WorkloadDatabase, revision: number) =>
    (await history.reader.trackedAt(history.cluster, 1, BigInt(revision), 'workload'))
      .map(({ kind, name }) => `${kind} ${name}`)
      .sort()

  it('lists a Pod only while no workload owns it, and records each ownership interval', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'replicasets', webSet, 'web-1', { op: 'create' }),
      change(3, 'pods', pod('web-1-x', 'web-1', running(true, 3)), 'web-1-x', { op: 'create' }),
      change(4, 'pods', pod('web-1-x', null, running(true, 3)), 'web-1-x'),
      change(5, 'pods', pod('web-1-x', 'web-1', running(true, 3)), 'web-1-x'),
    ])
    expect(await at(history, 3)).toEqual(['Deployment web'])
    expect(await at(history, 4)).toEqual(['Deployment web', 'Pod web-1-x'])
    expect(await at(history, 5)).toEqual(['Deployment web'])
    const [set] = await history.reader.ownedBy(history.cluster, 1, [(await tracked(history, 5))?.keyId ?? -1], {
      from: 0n,
      to: 9n,
      limit: 10,
    })
    const intervals = await history.reader.ownedBy(history.cluster, 1, [set?.keyId ?? -1], {
      from: 0n,
      to: 9n,
      limit: 10,
    })
    expect(intervals.map(({ fromRevision, toRevision }) => [fromRevision, toRevision])).toEqual([
      [3n, 4n],
      [5n, null],
    ])
  })

  it('keeps a Pod linked to its deleted ReplicaSet', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'replicasets', webSet, 'web-1', { op: 'create' }),
      change(3, 'pods', pod('web-1-x', 'web-1', running(true, 3)), 'web-1-x', { op: 'create' }),
      change(4, 'replicasets', null, 'web-1'),
      change(5, 'pods', null, 'web-1-x'),
    ])
    expect(await at(history, 4)).toEqual(['Deployment web'])
    const keyId = (await tracked(history, 5))?.keyId ?? -1
    const [set] = await history.reader.ownedBy(history.cluster, 1, [keyId], { from: 0n, to: 9n, limit: 10 })
    const [interval] = await history.reader.ownedBy(history.cluster, 1, [set?.keyId ?? -1], {
      from: 0n,
      to: 9n,
      limit: 10,
    })
    expect([set?.toRevision, interval?.toRevision]).toEqual([4n, 5n])
  })

  it('tolerates a cycle of owner references', async () => {
    const cyclicSet = (name: string, owner: string): TestObject => ({
      ...replicaSet(name, owner),
      metadata: {
        ...replicaSet(name, owner).metadata,
        ownerReferences: [
          { apiVersion: 'apps/v1', kind: 'ReplicaSet', controller: true, uid: `uid-${owner}`, name: owner },
        ],
      },
    })
    const history = await derived([
      change(1, 'replicasets', cyclicSet('a', 'b'), 'a', { op: 'create' }),
      change(2, 'replicasets', cyclicSet('b', 'a'), 'b', { op: 'create' }),
      change(3, 'pods', pod('x', 'a', waiting('ErrImagePull')), 'x', { op: 'create' }),
      change(4, 'replicasets', cyclicSet('a', 'a'), 'a'),
    ])
    expect(await at(history, 4)).toEqual([])
  })
})

describe('derivation of malformed objects', () => {
  const malformed: [string, unknown][] = [
    ['a status without a spec', { status: { replicas: 2, readyReplicas: 2 } }],
    ['a spec of text', { spec: 'three' }],
    [
      'negative numbers',
      {
        metadata: { name: 'web', generation: -4 },
        spec: { replicas: -3 },
        status: { replicas: -1, observedGeneration: -4 },
      },
    ],
    [
      'huge numbers',
      {
        metadata: { name: 'web', generation: 9_007_199_254_740_991 },
        spec: { replicas: 9_007_199_254_740_991 },
        status: { replicas: 1e300 },
      },
    ],
    ['conditions of text', { spec: { replicas: 1 }, status: { conditions: 'all good' } }],
    ['owners that are not a list', { metadata: { name: 'web', ownerReferences: 'me' } }],
    [
      'labels that are a list',
      { metadata: { name: 'web', labels: ['a'] }, spec: { template: { metadata: { labels: [1] } } } },
    ],
  ]
  it.each(malformed)('gives a status to a Deployment with %s, and recovers on the next version', async (_, parts) => {
    const object = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', uid: 'u' },
      ...(parts as object),
    } as TestObject
    const history = await derived([
      change(1, 'deployments', object, 'web', { op: 'create' }),
      change(2, 'deployments', { ...up, metadata: { ...up.metadata, uid: 'u' } }, 'web'),
    ])
    expect(['Current', 'InProgress', 'Failed', 'Unknown']).toContain((await tracked(history, 1))?.step.status)
    expect((await tracked(history, 2))?.step.status).toBe('Current')
  })

  it.each<[string, string, unknown]>([
    ['a Pod', 'pods', { status: { phase: 7, containerStatuses: [null, { state: 'x', restartCount: -2 }] } }],
    ['a Service', 'services', { spec: { selector: 'all', type: 9 } }],
    ['an EndpointSlice', 'endpointslices', { endpoints: [null, 3, { conditions: 'yes' }] }],
    ['an autoscaler', 'horizontalpodautoscalers', { spec: { scaleTargetRef: [] }, status: { conditions: {} } }],
    ['a CronJob', 'cronjobs', { spec: { schedule: '99 99 * *', timeZone: 'Mars/Olympus' }, status: { active: 4 } }],
    ['a Job', 'jobs', { spec: { suspend: 'no' }, status: { startTime: 5, completionTime: 'never' } }],
    ['a claim', 'persistentvolumeclaims', { status: { phase: {} } }],
    ['a Node', 'nodes', { status: { conditions: [{ type: 'Ready' }] } }],
    ['a custom resource', 'databases.db.acme.example', { spec: { replicas: 'many' }, status: { conditions: [7] } }],
  ])('continues after %s with invalid fields', async (_, resource, parts) => {
    const object = {
      apiVersion: 'v1',
      kind: 'Odd',
      metadata: { name: 'odd', uid: 'u' },
      ...(parts as object),
    } as TestObject
    const history = await derived([
      change(1, resource, object, 'odd', { op: 'create', significance: 'spec' }),
      change(2, resource, null, 'odd'),
      change(3, 'deployments', up, 'web', { op: 'create' }),
    ])
    expect((await tracked(history, 3))?.step.status).toBe('Current')
    expect(await history.reader.derivedThrough(history.cluster, 1)).toBe(3n)
  })

  it('marks an unreadable version as Unknown, and keeps the previous counts', async () => {
    const history = await derived([
      change(1, 'deployments', up, 'web', { op: 'create' }),
      change(2, 'deployments', up, 'web', { value: Buffer.from([0x6b, 0x38, 0x73, 0x00, 0xff, 0xff]) }),
      change(3, 'deployments', up, 'web', { value: Buffer.from('k8s:enc:aescbc:v1:key:…') }),
    ])
    expect((await tracked(history, 2))?.step).toMatchObject({ status: 'Unknown', reason: 'Unreadable', desired: 2 })
    expect((await tracked(history, 3))?.step).toMatchObject({ status: 'Unknown', reason: 'Unreadable', desired: 2 })
  })
})

it('ends an ownership when a Pod moves to an owner that is not recorded', async () => {
  const history = await derived([
    change(1, 'replicasets', webSet, 'web-1'),
    change(2, 'pods', pod('a', 'web-1', running(true, 2)), 'a'),
    change(3, 'pods', pod('a', 'other-1', running(true, 2)), 'a'),
  ])
  const tables = openTables(history.databaseUrl)
  const end = tables.cell('SELECT to_revision FROM owned_object WHERE from_revision = 2')
  tables.close()
  expect(Number(end)).toBe(3)
})
