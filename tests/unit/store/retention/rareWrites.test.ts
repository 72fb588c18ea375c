// @module-tag slow

import { describe, expect, it } from 'vitest'
import { dayMs, hourMs, minuteMs } from '@/lib/core/time/lengths'
import { seededRandom } from '../../../support/generators/seededRandom'
import { allRoutine, diffQueryOf, prune, request, storedChanges } from '../../../support/history/prunedHistory'
import { replayedCluster } from '../../../support/history/replayedCluster'
import { scriptedWrites } from '../../../support/history/scriptedWrites'
import { shortOrLong } from '../../../support/longRun'
import { bytes, change, testDatabase } from '../testDatabase'

const startMs = Date.parse('2027-01-01T00:00:00Z')
const by = (manager: string | null, more = {}) => ({ manager, ...more })
const controlPlane = by('kube-controller-manager')
const ofStatus = by('kube-controller-manager', { subresource: 'status' })
const web = '/registry/deployments/shop/web'
const namespace = '/registry/namespaces/shop'
const containers = (fields: object) => ({ containers: [{ name: 'web', image: 'web:1', ...fields }] })
const pod = (metadata: object, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata,
  spec: { ...containers({}), ...spec },
})
const ciPod = (spec = {}) => pod({ generateName: 'agent-' }, { restartPolicy: 'Never', ...spec })
const ownedBy = (kind: string, name: string) => ({ ownerReferences: [{ kind, name, uid: name, controller: true }] })
const suffixOf = (count: number) => [...String(count).padStart(5, '0')].map((digit) => 'bcdfghjklm'[digit]).join('')

/** Records what `play` writes to a cluster with an autoscaled Deployment, whose last writer was its controller. */
async function recorded(play, options = {}) {
  const script = scriptedWrites(startMs - dayMs)
  script.create(namespace, { apiVersion: 'v1', kind: 'Namespace' }, by('helm'), false)
  const spec = { replicas: 1, template: { spec: containers({}) } }
  script.create(web, { apiVersion: 'apps/v1', kind: 'Deployment', spec }, by('helm'))
  const autoscaler = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' }
  const scaleTargetRef = { kind: 'Deployment', name: 'web' }
  script.create('/registry/horizontalpodautoscalers/shop/web', { ...autoscaler, spec: { scaleTargetRef } }, by('helm'))
  script.create('/registry/pods/shop/old-x7k2p', pod(ownedBy('ReplicaSet', 'old')), controlPlane)
  script.atMs += minuteMs
  script.patch(web, { status: { replicas: 1 } }, ofStatus)
  script.patch('/registry/pods/shop/old-x7k2p', { status: { phase: 'Running' } }, ofStatus)
  const setup = script.writes.splice(0)
  script.atMs = startMs + 1_000
  play(script)
  const audit = script.audit.length > 0 ? script.audit : undefined
  const cluster = await replayedCluster({ setup, startMs, writes: script.writes, audit, rules: [], ...options })
  await cluster.runUntil(script.atMs + 2 * hourMs, 6 * hourMs)
  const revisions = async () => new Set((await storedChanges(cluster)).map(({ revision }) => revision))
  return {
    ...cluster,
    async keptAmong(writes) {
      const stored = await revisions()
      return writes.filter((write) => stored.has(cluster.revisionOf(write)))
    },
  }
}

const scale = (script, count: number) =>
  script.patch(web, { spec: { replicas: 2 + (count % 5) } }, by('kube-controller-manager', { subresource: 'scale' }))

/** Returns the creation and the deletion. */
function runPod(script, key: string, object, creator = controlPlane, deleter?: string) {
  const creation = script.create(key, object, creator)
  script.patch(key, { status: { phase: 'Succeeded' } }, by('kubelet', { subresource: 'status' }))
  return [creation, script.remove(key, deleter)]
}

describe.each(shortOrLong([1, 2], [1, 2, 3, 4, 5, 6]))('a classifier that is wrong on purpose (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const pick = (list) => list[Math.floor(random() * list.length)]
  const wrongClasses = [
    { significance: 'status', marks: ['routine-scaling'] },
    { significance: 'status', marks: ['routine-run'] },
    { significance: 'status', marks: [] },
    { significance: 'heartbeat', marks: [] },
    { significance: 'none', marks: [] },
  ]
  const settings = (count: number) => `/registry/configmaps/shop/settings-${['a', 'b', 'c'][count % 3]}`
  const configMap = (value: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', data: { value } })
  /** They use the autoscaler's own field manager, so only their fields distinguish them. */
  const ofWeb = (patchOf) => (script, count) => script.patch(web, patchOf(count), controlPlane)
  const edits = [
    ofWeb((count) => ({ spec: { template: { spec: containers({ image: `web:${count}` }) } } })),
    ofWeb((count) => ({ spec: { replicas: 10 + count, minReadySeconds: count } })),
    ofWeb((count) => ({ spec: { template: { spec: { serviceAccountName: `account-${count}` } } } })),
    ofWeb((count) => ({ metadata: { labels: { team: `team-${count}` } } })),
    (script, count) =>
      script.get(settings(count)) === undefined
        ? script.create(settings(count), configMap('first'), by('bot'))
        : script.patch(settings(count), configMap(`${count}`), by('bot')),
    (script, count) =>
      script.get(settings(count)) === undefined
        ? script.create(settings(count), configMap('first'), by('bot'))
        : script.remove(settings(count)),
  ]

  it('loses no edit in 400 days, and the routine work still expires', async () => {
    const planted = new Map()
    const routine = []
    const play = (script) => {
      for (let count = 1; count <= 300; count++) {
        script.atMs += 15 * minuteMs
        routine.push(scale(script, count))
        script.patch(web, { status: { replicas: count } }, ofStatus)
        const owner = `web-5d8f${suffixOf(count)}`
        routine.push(...runPod(script, `/registry/pods/shop/${owner}-x7k2p`, pod(ownedBy('ReplicaSet', owner))))
        if (random() < 0.1) planted.set(pick(edits)(script, count), pick(wrongClasses))
      }
    }
    const cluster = await recorded(play, { overrule: (write) => planted.get(write), isListed: seed % 2 === 0 })
    const evidence = () =>
      Promise.all(
        [...planted.keys()].map(async (write) => {
          const query = diffQueryOf({ key: write.key, revision: cluster.revisionOf(write) })
          const diff = await request(cluster, 'diff', query)
          const { advice, ...undo } = await request(cluster, 'rollback', { key: query.key, undo: query.to })
          return { diff, undo }
        }),
      )
    const before = await evidence()
    expect(before.length).toBeGreaterThan(15)

    // The horizons pass through the history in uneven steps, as those of hourly runs with pauses do.
    for (const ageMs of [7 * dayMs, 90 * dayMs]) {
      for (let nowMs = startMs + ageMs; nowMs < startMs + ageMs + 4 * dayMs; nowMs += Math.ceil(random() * dayMs))
        await prune(cluster, { heartbeats: nowMs - 7 * dayMs, status: Math.max(0, nowMs - 90 * dayMs) })
    }
    await prune(cluster, { heartbeats: startMs + 393 * dayMs, status: startMs + 310 * dayMs })

    expect(await evidence()).toEqual(before)
    // A routine write stays only as the version before an edit.
    expect((await cluster.keptAmong(routine)).length).toBeLessThanOrEqual(planted.size)
    expect((await cluster.reader.verify(cluster.cluster)).firstBad).toBeNull()
  }, 120_000)
})

describe('a series', () => {
  const agent = (count: number) => `/registry/pods/ci/agent-${suffixOf(count)}`
  const repeat = (script, times: number, everyMs: number, write) =>
    Array.from({ length: times }, (_, count) => {
      script.atMs += everyMs
      return write(count)
    }).flat()
  const busyAgents = (script, deleter?: string) =>
    repeat(script, 30, 5 * minuteMs, (count) => runPod(script, agent(count), ciPod(), by('ci'), deleter))
  const agentProgram = { command: ['make', 'test'] }
  const lastAgentWith = (spec: object) => (script) => {
    const usual = { ...containers(agentProgram), serviceAccountName: 'builder1' }
    repeat(script, 30, 5 * minuteMs, (count) => runPod(script, agent(count), ciPod(usual), by('ci')))
    return runPod(script, agent(99), ciPod({ ...usual, ...spec }), by('ci'))
  }
  const cleanup = () => ({ args: ['--dry-run', '--old'], env: [{ name: 'DB', value: 'test' }] })
  const build = (count: number) => ({
    image: `web:${count}`,
    args: [`--commit=${count}`, '--test'],
    env: [{ name: `BUILD_${count}`, value: `${count}` }],
  })
  const cpuLimit = (cpu: string) => ({ resources: { limits: { cpu } } })
  const asUser = (runAsUser: number) => ({ securityContext: { runAsUser } })
  const dropping = (...drop: string[]) => ({ securityContext: { capabilities: { drop } } })
  const hourlyRuns = (script, containerOf, times = 30) =>
    repeat(script, times, hourMs, (count) => {
      const key = `/registry/jobs/shop/cleanup-${29_012_345 + count}`
      const spec = { template: { spec: containers(containerOf(count)) } }
      const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: ownedBy('CronJob', 'cleanup'), spec }
      const creation = script.create(key, job, controlPlane)
      script.patch(key, { status: { conditions: [{ type: 'Complete', status: 'True' }] } }, ofStatus)
      return [creation, script.remove(key)]
    })
  const oddRun =
    (usualOf, difference: object, others = 30) =>
    (script) =>
      hourlyRuns(script, (count) => ({ ...usualOf(count), ...(count === 10 && difference) }), others + 1).slice(20, 22)
  const backup = (count: number) => `/registry/example.com/backups/shop/nightly-2027010${count}`
  const finished = {
    apiVersion: 'example.com/v1',
    kind: 'Backup',
    status: { completionTimestamp: '2027-01-01T00:00:00Z' },
  }
  const ofOwner = (kind: string, nameOf) => (script) =>
    repeat(script, 24, hourMs, (count) =>
      runPod(script, `/registry/pods/shop/${nameOf(count)}-pod`, pod(ownedBy(kind, nameOf(count)))),
    )

  it.each<[string, (script) => unknown[], 'kept' | 'removed', object?]>([
    ['19 scalings in a day', (script) => repeat(script, 19, hourMs, (count) => scale(script, count)), 'kept'],
    ['20 scalings in a day', (script) => repeat(script, 20, hourMs, (count) => scale(script, count)), 'removed'],
    ['a scaling on each of 30 days', (script) => repeat(script, 30, dayMs, (count) => scale(script, count)), 'kept'],
    ['the Pods of a CronJob', ofOwner('Job', (count) => `report-${29_012_345 + count}`), 'removed'],
    ['the Pods of builds', ofOwner('TaskRun', (count) => `build-${suffixOf(count)}-test`), 'removed'],
    ['Pods of different owners', ofOwner('StatefulSet', (count) => `db-${'abcdefghijklmnopqrstuvwx'[count]}`), 'kept'],
    ['CI Pods after the first three', (script) => busyAgents(script).slice(6), 'removed'],
    [
      'a privileged Pod with the name of CI Pods',
      (script) =>
        [
          busyAgents(script),
          script.create(agent(99), ciPod({ hostPID: true }), by('ci')),
          script.remove(agent(99)),
        ].slice(1),
      'kept',
    ],
    ['a CI Pod with another image', lastAgentWith(containers({ ...agentProgram, image: 'toolbox:1' })), 'kept'],
    ['a CI Pod with another program', lastAgentWith(containers({ command: ['nsenter', '1'] })), 'kept'],
    ['a CI Pod with another service account', lastAgentWith({ serviceAccountName: 'admin1' }), 'kept'],
    ['a CI Pod with another tag', lastAgentWith(containers({ ...agentProgram, image: 'web:next' })), 'kept'],
    ['a CI Pod with other arguments', lastAgentWith(containers({ command: ['make', 'docs'] })), 'kept'],
    [
      'a CI Pod that mounts another claim',
      (script) => {
        const withClaim = (claimName: string) =>
          ciPod({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] })
        repeat(script, 30, 5 * minuteMs, (count) => runPod(script, agent(count), withClaim('test'), by('ci')))
        return runPod(script, agent(99), withClaim('prod'), by('ci'))
      },
      'kept',
    ],
    ['a run with one more argument', oddRun(cleanup, { args: ['--dry-run', '--old', '--drop-all'] }), 'kept'],
    ['a run with one argument fewer', oddRun(cleanup, { args: ['--dry-run'] }), 'kept'],
    ['a run with another variable', oddRun(cleanup, { env: [{ name: 'DB', value: 'prod' }] }), 'kept'],
    ['a run with another limit', oddRun(() => cpuLimit('1'), cpuLimit('64')), 'kept'],
    ['a run with another script', oddRun(() => ({ script: 'make test' }), { script: 'make drop' }), 'kept'],
    ['a run as another user', oddRun(() => asUser(1000), asUser(999)), 'kept'],
    [
      'runs that each have their own limit',
      (script) => hourlyRuns(script, (count) => cpuLimit(`${count}m`)),
      'removed',
    ],
    ['a run as root', oddRun(cleanup, asUser(0)), 'kept'],
    ['a run that drops one capability fewer', oddRun(() => dropping('KILL', 'NET_RAW'), dropping('KILL')), 'kept'],
    ['a run that differs from only 19 others', oddRun(cleanup, { image: 'web:2' }, 19), 'kept'],
    ['a run that differs where builds agree', oddRun(build, { args: ['--commit=x', '--drop-all'] }), 'kept'],
    [
      'the runs around one that differs',
      (script) =>
        hourlyRuns(script, (count) => ({ ...cleanup(), ...(count === 10 && { image: 'web:2' }) })).toSpliced(20, 2),
      'removed',
    ],
    ['runs that each have their own tag, argument and variable', (script) => hourlyRuns(script, build), 'removed'],
    [
      'runs of which every second has its own tag',
      (script) => hourlyRuns(script, (count) => build(count % 2 && count), 48),
      'removed',
    ],
    [
      'runs before and after a release',
      (script) => hourlyRuns(script, (count) => build(Number(count < 24)), 48),
      'removed',
    ],
    [
      "another account's deletion of a CI Pod",
      (script) => {
        busyAgents(script, 'system:serviceaccount:ci:runner')
        return runPod(script, agent(99), ciPod(), by('ci'), 'system:serviceaccount:ops:script').slice(1)
      },
      'kept',
    ],
    [
      'the deletion of all backups with one command',
      (script) => {
        repeat(script, 60, hourMs, (count) => script.create(backup(count), finished, by('operator')))
        return repeat(script, 60, 0, (count) => script.remove(backup(count)))
      },
      'kept',
    ],
    [
      'the slow deletion of all backups of a schedule',
      (script) => {
        const owned = { ...finished, metadata: ownedBy('Schedule', 'nightly') }
        repeat(script, 60, hourMs, (count) => script.create(backup(count), owned, by('operator')))
        return repeat(script, 60, 30_000, (count) => script.remove(backup(count)))
      },
      'kept',
    ],
    [
      'a backup and its deletion in every hour',
      (script) =>
        repeat(script, 24, hourMs, (count) => [
          script.create(backup(count), finished, by('operator')),
          script.remove(backup(count)),
        ]).slice(6),
      'removed',
    ],
    [
      'the claims of builds',
      (script) =>
        repeat(script, 24, hourMs, (count) => {
          const key = `/registry/persistentvolumeclaims/ci/pvc-${suffixOf(count)}`
          const metadata = {
            ownerReferences: [{ kind: 'PipelineRun', name: `build-${suffixOf(count)}`, controller: true }],
          }
          script.create(key, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: {} }, controlPlane)
          const binding = script.patch(key, { spec: { volumeName: 'volume' } }, controlPlane)
          for (const phase of ['Bound', 'Lost']) script.patch(key, { status: { phase } }, ofStatus)
          return binding
        }),
      'removed',
    ],
    [
      'one backup that the setting calls routine',
      (script) => [script.create(backup(1), finished, by('operator')), script.remove(backup(1))],
      'removed',
      { routine: { backups: true } },
    ],
    [
      'one status change, Event and Lease',
      (script) => [
        script.patch(web, { status: { replicas: 7 } }, ofStatus),
        ...['events', 'leases'].flatMap((resource) => [
          script.create(`/registry/${resource}/shop/a`, { apiVersion: 'v1', kind: 'Any', spec: {} }, controlPlane),
          script.remove(`/registry/${resource}/shop/a`),
        ]),
      ],
      'removed',
    ],
  ])('with %s', async (_, play, outcome, settings) => {
    let writes = []
    const cluster = await recorded(
      (script) => {
        writes = play(script)
        script.patch(web, { status: { replicas: 99 } }, ofStatus)
      },
      { settings },
    )
    await prune(cluster, allRoutine, settings)
    expect(await cluster.keptAmong(writes)).toEqual(outcome === 'kept' ? writes : [])
  })

  it('expires if its authors are removed at the same age', async () => {
    const writer = by('kube-controller-manager', { subresource: 'scale', user: 'system:kube-controller-manager' })
    let writes = []
    const cluster = await recorded((script) => {
      writes = repeat(script, 48, hourMs, (count) => script.patch(web, { spec: { replicas: count + 2 } }, writer))
    })
    await prune(cluster, { status: startMs + 2.5 * hourMs })
    for (let atMs = startMs + 6 * hourMs; atMs < startMs + 56 * hourMs; atMs += 6 * hourMs) {
      await cluster.auditStore.drop(cluster.cluster, atMs, atMs)
      await prune(cluster, { status: atMs })
    }
    expect(await cluster.keptAmong(writes)).toEqual(writes.slice(-1))
  })

  it('of ReplicaSets expires if a pass ends during their lives', async () => {
    const key = (count: number) => `/registry/replicasets/shop/web-5d8f${suffixOf(count)}`
    const set = {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: ownedBy('Deployment', 'web'),
      spec: { replicas: 1 },
    }
    const report = (script, count: number) => script.patch(key(count), { status: { at: script.atMs } }, ofStatus)
    const cluster = await recorded((script) => {
      repeat(script, 30, 0, (count) => [script.create(key(count), set, controlPlane), report(script, count)])
      script.atMs += 3 * hourMs
      repeat(script, 30, 0, (count) => [report(script, count), script.remove(key(count))])
    })
    await prune(cluster, { status: startMs + hourMs })
    await prune(cluster, allRoutine)
    expect(await storedChanges(cluster, { resources: ['replicasets'] })).toEqual([])
  })

  it('that is rare stays while it is the configuration of its object', async () => {
    const release = (script, tag: number) =>
      script.patch(web, { spec: { template: { spec: containers({ image: `web:${tag}` }) } } }, by('bot'))
    const report = (script) =>
      repeat(script, 3, dayMs, () => script.patch(web, { status: { at: script.atMs } }, ofStatus))
    const hidden = []
    const play = (script) => {
      release(script, 2)
      for (const tag of [3, 4]) {
        hidden.push(release(script, tag))
        report(script)
      }
    }
    const cluster = await recorded(play, { overrule: (write) => hidden.includes(write) && { significance: 'status' } })
    await prune(cluster, { ...allRoutine, configuration: startMs + hourMs })
    expect(await cluster.keptAmong(hidden)).toEqual(hidden)
    await prune(cluster, { ...allRoutine, configuration: hidden[1].atMs - 1 })
    await prune(cluster, { ...allRoutine, configuration: startMs + 30 * dayMs })
    expect(await cluster.keptAmong(hidden)).toEqual([hidden[1]])
  })

  it('of a Node keeps a rare write after heartbeats that an earlier release has removed', async () => {
    const node = '/registry/minions/one'
    const kubelet = by('kubelet', { subresource: 'status' })
    const beat = (script) =>
      repeat(script, 2, minuteMs, () => script.patch(node, { status: { lastHeartbeatTime: script.time() } }, kubelet))
    let writes = []
    const cluster = await recorded((script) => {
      script.create(
        node,
        { apiVersion: 'v1', kind: 'Node', spec: {}, status: { lastHeartbeatTime: '' } },
        by('kubelet'),
        false,
      )
      writes = [{ spec: { taints: [{ key: 'unreachable' }] } }, { status: { phase: 'Running' } }].map((patch) => {
        beat(script)
        return script.patch(node, patch, controlPlane)
      })
      beat(script)
    })
    await prune(cluster, { heartbeats: allRoutine.heartbeats }, { createSeriesOf: undefined })
    await prune(cluster, allRoutine)
    expect(await cluster.keptAmong(writes)).toEqual([writes[0]])
  })

  it('that is rare expires with configuration', async () => {
    let writes = []
    const cluster = await recorded((script) => {
      writes = [scale(script, 1), ...runPod(script, agent(1), pod(ownedBy('StatefulSet', 'db')))]
      script.atMs += dayMs
      script.patch(web, { spec: { paused: true } }, by('kubectl'))
    })
    await prune(cluster, { ...allRoutine, configuration: startMs })
    expect(await cluster.keptAmong(writes)).toEqual(writes)
    await prune(cluster, { ...allRoutine, configuration: startMs + 2 * dayMs })
    expect(await cluster.keptAmong(writes)).toEqual([])
  })

  it('of a plain key keeps a heartbeat that changed another field', async () => {
    const record = await testDatabase()
    const writes = Array.from({ length: 50 }, (_, count) =>
      change({
        ...{ key: bytes('/services/web'), leaseId: 7n, createRevision: 2n, version: BigInt(count + 1) },
        ...(count > 0 && { op: 'update', significance: 'heartbeat' }),
        revision: BigInt(count + 2),
        value: bytes(JSON.stringify({ seen: count, weight: count < 30 ? 1 : 0 })),
      }),
    )
    await record.append(writes)
    await prune(record, allRoutine)
    expect((await storedChanges(record)).map(({ version }) => version)).toEqual([1n, 30n, 31n, 50n])
  })

  it.each([
    ['keeps a new lease that release 2.0 stored as no change', (count) => count >= 30, [1n, 30n, 31n, 50n]],
    ['lets the leases of a key that keeps switching expire', (count) => count % 2 === 1, [1n, 50n]],
  ])('of a plain key %s', async (_, isLeased, kept) => {
    const record = await testDatabase()
    const writes = Array.from({ length: 50 }, (_, count) =>
      change({
        ...{ key: bytes('/features/checkout'), value: bytes('on'), createRevision: 2n, version: BigInt(count + 1) },
        ...(count > 0 && { op: 'update', significance: 'none' }),
        revision: BigInt(count + 2),
        leaseId: isLeased(count) ? 7n : 0n,
      }),
    )
    await record.append(writes)
    await prune(record, allRoutine)
    expect((await storedChanges(record)).map(({ version }) => version)).toEqual(kept)
  })
})

describe.each([false, true])('an object that is older than the recording (listed: %s)', (isListed) => {
  let deletion = null
  const play = (script) => {
    script.patch(web, { status: { replicas: 2 } }, ofStatus)
    script.atMs += hourMs
    deletion = script.patch(namespace, { metadata: { deletionTimestamp: script.time() } }, by(null))
    script.remove('/registry/pods/shop/old-x7k2p')
    for (const replicas of [1, 0]) script.patch(web, { status: { replicas } }, ofStatus)
    script.remove(web)
    script.remove(namespace)
  }
  const keysOf = async (cluster) => (await storedChanges(cluster)).map(({ name }) => name)

  it('is still in the undo of the deletion of its namespace', async () => {
    const cluster = await recorded(play, { isListed })
    await prune(cluster, allRoutine)
    const at = String(cluster.revisionOf(deletion) - 1n)
    const undo = await request(cluster, 'rollback', { key: namespace, undo: String(cluster.revisionOf(deletion)) })
    expect(JSON.stringify(undo)).toContain('image: web:1')
    expect(await request(cluster, 'value', { key: web, at })).toMatchObject({ object: { spec: { replicas: 1 } } })
  })

  it('expires with the configuration that replaced it', async () => {
    const cluster = await recorded(play, { isListed })
    await prune(cluster, { ...allRoutine, configuration: startMs + 30 * minuteMs })
    expect(await request(cluster, 'value', { key: web, at: '8' })).toMatchObject({ modRevision: '6' })
    await prune(cluster, { ...allRoutine, configuration: startMs + dayMs })
    expect(await keysOf(cluster)).toEqual(['web'])
  })
})

it('removes the first version of an owned Pod, and keeps the oldest one that an earlier release has left', async () => {
  const old = '/registry/pods/shop/old-x7k2p'
  const cluster = await recorded((script) => {
    for (let replicas = 2; replicas < 8; replicas++) {
      script.atMs += hourMs
      script.patch(web, { status: { replicas } }, ofStatus)
      script.patch(old, { status: { message: `${replicas}` } }, ofStatus)
    }
  })
  const versionsOf = async (key: string) =>
    (await storedChanges(cluster, { key: bytes(key) })).map(({ version }) => version)
  await prune(cluster, { status: startMs + 2.5 * hourMs }, { createSeriesOf: undefined })
  await prune(cluster, allRoutine)
  expect([await versionsOf(web), await versionsOf(old)]).toEqual([[4n, 8n], [8n]])
})
