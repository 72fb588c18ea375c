// @module-tag slow

import { describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { builtInRules } from '@/lib/alerts/builtin'
import { entriesOf } from '@/lib/format/changeEntries'
import { isNoise } from '@/lib/format/compareNoise'
import { farFutureMs } from '../../support/history/prunedHistory'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'

/** The writes imitate common operators and schedulers. */

const startMs = Date.parse('2027-01-01T00:00:00Z')
const [minuteMs, dayMs] = [60_000, 86_400_000]
const by = (manager: string | null, more = {}) => ({ manager, ...more })
const autoscaler = by('kube-controller-manager', { subresource: 'scale' })
const fightRule = builtInRules.filter(({ name }) => name === 'WritersFight')
const web = '/registry/deployments/shop/web'
const template = (image: string) => ({ template: { spec: { containers: [{ name: 'web', image }] } } })

/** `prepare` writes what exists before the recording. `restarts` replaces the collector before `play` is recorded. */
async function recorded(play, { prepare = (_script) => {}, restarts = false, hasAuditLog = false, ...options } = {}) {
  const script = scriptedWrites(startMs - dayMs)
  script.create(
    web,
    { apiVersion: 'apps/v1', kind: 'Deployment', spec: { replicas: 1, ...template('web:1') } },
    by('helm'),
  )
  prepare(script)
  const setup = script.writes.splice(0)
  script.atMs = startMs + 1_000
  play(script)
  const audit = hasAuditLog ? script.audit : undefined
  const cluster = await replayedCluster({ setup, startMs, writes: script.writes, audit, rules: [], ...options })
  if (restarts) cluster.restart()
  await cluster.runUntil(script.atMs + 3 * minuteMs, minuteMs)
  return cluster
}

const autoscale = (script, kind = 'Deployment', name = 'web') =>
  script.create(
    `/registry/horizontalpodautoscalers/shop/${name}`,
    { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', spec: { scaleTargetRef: { kind, name } } },
    by('helm'),
  )
const named = (changes) => changes.map(({ op, name }) => `${op} ${name}`)
const edits = async (cluster) => named(await cluster.changes({ significance: 'spec,metadata' }))
const people = async (cluster) => named(await cluster.changes({ significance: 'spec,metadata,status', people: 'true' }))
const fights = async (cluster) =>
  (await cluster.fired()).filter(({ rule }) => rule === 'WritersFight').map(({ summary }) => summary)

describe('a name alone does not make a creation routine', () => {
  it('lists `velero restore create --from-backup nightly`', async () => {
    const restore = { apiVersion: 'velero.io/v1', kind: 'Restore', spec: { backupName: 'nightly' }, status: {} }
    const cluster = await recorded((script) =>
      script.create('/registry/velero.io/restores/velero/nightly-20270101000001', restore, by('velero')),
    )
    expect(await edits(cluster)).toEqual(['create nightly-20270101000001'])
    expect(await people(cluster)).toEqual(['create nightly-20270101000001'])
  })

  it("lists a pipeline's route that is named after the pipeline's number", async () => {
    const spec = { hosts: ['shop.example'], http: [{ route: [{ destination: { host: 'web-canary' } }] }] }
    const route = { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService', spec }
    const keyOf = (name: string) => `/registry/networking.istio.io/virtualservices/shop/${name}`
    const cluster = await recorded((script) => script.create(keyOf('web-1589034417'), route, by('deploy-bot')), {
      prepare: (script) => script.create(keyOf('web'), route, by('deploy-bot')),
    })
    expect(await edits(cluster)).toEqual(['create web-1589034417'])
  })

  it('lists a new Crossplane database after a restart of etcdscope', async () => {
    const keyOf = (name: string) => `/registry/rds.aws.m.upbound.io/instances/shop/${name}`
    const database = (generateName: string) => ({
      apiVersion: 'rds.aws.m.upbound.io/v1beta1',
      kind: 'Instance',
      metadata: { generateName },
      spec: { forProvider: { engine: 'postgres' } },
    })
    const prepare = (script) => {
      script.create(keyOf('orders-x7k2p'), database('orders-'), by('crossplane'))
      const status = { conditions: [{ type: 'Ready', status: 'True' }] }
      script.patch(keyOf('orders-x7k2p'), { status }, by('provider', { subresource: 'status' }))
    }
    const play = (script) => script.create(keyOf('billing-b5n8q'), database('billing-'), by('crossplane'))
    expect(await edits(await recorded(play, { prepare, restarts: true }))).toEqual(['create billing-b5n8q'])
  })
})

describe('an autoscaler on an Argo Rollout', () => {
  const [rollout, set] = ['/registry/argoproj.io/rollouts/shop/api', '/registry/replicasets/shop/api-6d4f7c9b58']
  const prepare = (script) => {
    const spec = { replicas: 2, ...template('api:1') }
    script.create(rollout, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', spec }, by('helm'))
    const metadata = script.ownedBy(rollout)
    script.create(set, { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec }, by('rollouts-controller'))
    autoscale(script, 'Rollout', 'api')
  }
  const play = (script) => {
    for (let at = 0; at < 14; at++) {
      script.atMs += 4 * minuteMs
      const spec = { replicas: at % 2 ? 2 : 4 }
      script.patch(rollout, { spec }, autoscaler)
      script.patch(set, { spec }, by('rollouts-controller'))
    }
  }

  it('is no fight', async () => {
    expect(await fights(await recorded(play, { prepare, rules: fightRule }))).toEqual([])
  })

  it('is no configuration', async () => {
    expect(await edits(await recorded(play, { prepare }))).toEqual([])
  })
})

describe('a true fight still alerts', () => {
  it.each(['labels', 'annotations'])(
    'if one controller adds to the %s and another removes it at once',
    async (part) => {
      const play = (script) => {
        for (let at = 0; at < 150; at++) {
          script.patch(web, { metadata: { [part]: { team: 'a' } } }, by('injector'))
          script.atMs += 300
          script.patch(web, { metadata: { [part]: { team: null } } }, by(null))
          script.atMs += 300
        }
      }
      expect(await fights(await recorded(play, { rules: fightRule }))).toHaveLength(1)
    },
  )

  it("if both operators have Kubebuilder's name `manager`, and the audit log tells them apart", async () => {
    const app = '/registry/example.com/apps/shop/app'
    const prepare = (script) =>
      script.create(app, { apiVersion: 'example.com/v1', kind: 'App', spec: { size: 1 } }, by('helm'))
    const play = (script) => {
      for (let at = 0; at < 24; at++) {
        script.atMs += 30_000
        const user = `system:serviceaccount:ops:${at % 2 ? 'one' : 'other'}`
        script.patch(app, { spec: { size: at % 2 ? 1 : 2 } }, by('manager', { user }))
      }
    }
    expect(await fights(await recorded(play, { prepare, hasAuditLog: true, rules: fightRule }))).toHaveLength(1)
  })
})

describe('the requests to an Application of Argo CD', () => {
  const app = '/registry/argoproj.io/applications/argocd/web'
  const refresh = (value: string | null) => ({ metadata: { annotations: { 'argocd.argoproj.io/refresh': value } } })
  const sync = (revision: string | null) => ({ operation: revision && { sync: { revision } } })
  const application = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', spec: {}, ...refresh(null) }

  it.each([
    ['refreshes', refresh, 'argocd-server', true, 0],
    ['automatic syncs', sync, 'argocd-controller', true, 0],
    ['an annotation that the sync of its parent removes', refresh, 'argocd-server', false, 1],
  ])('are judged for %s', async (_name, request, manager, hasStatus, count) => {
    const play = (script) => {
      const status = () => hasStatus && { status: { reconciledAt: script.time() } }
      for (let at = 0; at < 12; at++) {
        script.atMs += 2 * minuteMs
        script.patch(app, { ...request('normal'), ...(manager === 'argocd-controller' && status()) }, by(manager))
        script.atMs += 2_000
        script.patch(app, { ...request(null), ...status() }, by('argocd-controller'))
      }
    }
    const prepare = (script) => script.create(app, application, by('helm'))
    expect(await fights(await recorded(play, { prepare, rules: fightRule }))).toHaveLength(count)
  })
})

describe('the taints of a Node', () => {
  const node = '/registry/minions/node-1'
  const taint = (key: string, value?: string) => ({ key, value, effect: 'NoSchedule' })
  const tainted = (taints: object[]) => ({ spec: { taints: taints.length > 0 ? taints : null } })
  const createNode = (script, taints: object[], Ready = 'True', ageMs = 0) => {
    const lastHeartbeatTime = new Date(script.atMs + ageMs).toISOString()
    const status = { conditions: [{ type: 'Ready', status: Ready, lastHeartbeatTime }] }
    script.create(node, { apiVersion: 'v1', kind: 'Node', ...tainted(taints), status }, by('kubelet'), false)
  }
  const scaler = 'system:serviceaccount:kube-system:cluster-autoscaler'

  it.each([
    ['one autoscaler', { setMs: 60_000, missingMs: 60_000 }, 0],
    ['one autoscaler that seldom needs the Node', { setMs: 200_000, missingMs: 30_000 }, 0],
    ['one autoscaler beside a permanent taint', { others: [taint('gpu')], remover: 'cluster-autoscaler' }, 0],
    ['one autoscaler, as the audit log shows', { missingMs: 5_000, removedBy: scaler }, 0],
    ['an autoscaler that restores its taint at once', { missingMs: 5_000 }, 1],
    ['two controllers', { others: [taint('gpu')], remover: 'node-cleaner' }, 1],
    ['another controller and an unknown remover', { setter: 'node-tainter', setMs: 1_000 }, 1],
    ['two users', { removedBy: 'system:serviceaccount:ops:cleaner' }, 1],
  ])('are judged for %s', async (_name, options, count) => {
    const { setMs = 60_000, missingMs = 60_000, others = [], remover = null, removedBy } = options
    const { setter = 'cluster-autoscaler' } = options
    const play = (script) => {
      for (let at = 0; at < 13; at++) {
        const candidate = taint('DeletionCandidateOfClusterAutoscaler', String(script.atMs))
        script.patch(node, tainted([...others, candidate]), by(setter, { user: scaler }))
        script.atMs += setMs
        script.patch(node, tainted(others), by(remover, { user: removedBy }))
        script.atMs += missingMs
      }
    }
    const prepare = (script) => createNode(script, others)
    const cluster = await recorded(play, { prepare, rules: fightRule, hasAuditLog: removedBy !== undefined })
    expect(await fights(cluster)).toHaveLength(count)
  })

  it.each([
    [['node.kubernetes.io/not-ready'], 'True', []],
    [['node.kubernetes.io/unreachable', 'node.kubernetes.io/unschedulable'], 'True', []],
    [['node.cilium.io/agent-not-ready'], 'True', []],
    [['node.kubernetes.io/not-ready'], 'False', ['update node-1']],
    [['node.kubernetes.io/not-ready', 'dedicated'], 'True', ['update node-1']],
    [['node-role.kubernetes.io/control-plane'], 'True', ['update node-1']],
  ])('judges the removal of %j while Ready is %s', async (keys, ready, expected) => {
    const prepare = (script) =>
      createNode(
        script,
        keys.map((key) => taint(key)),
        ready,
      )
    const cluster = await recorded((script) => script.patch(node, tainted([]), by(null)), { prepare })
    expect(await people(cluster)).toEqual(expected)
  })

  it.each([
    ['from an old Node', 60 * minuteMs, {}],
    ['together with a label', 0, { metadata: { labels: { pool: null } } }],
  ])('lists the removal of a startup taint %s', async (_name, ageMs, also) => {
    const prepare = (script) => {
      createNode(script, [taint('node.cloudprovider.kubernetes.io/uninitialized')], 'True', ageMs)
      script.patch(node, { metadata: { labels: { pool: 'a' } } }, by('kubelet'))
    }
    const cluster = await recorded((script) => script.patch(node, { ...tainted([]), ...also }, by(null)), { prepare })
    expect(await people(cluster)).toEqual(['update node-1'])
  })
})

describe.each(['Endpoints', 'ConfigMap'])("Patroni's lock in %s", (kind) => {
  const key = `/registry/${kind === 'Endpoints' ? 'services/endpoints' : 'configmaps'}/shop/orders-leader`
  const annotations = {
    leader: 'orders-0',
    acquireTime: '2026-12-31T00:00:00.104921+00:00',
    renewTime: '2026-12-31T23:59:50.310422+00:00',
    transitions: '0',
    ttl: '30',
    optime: '50331968',
    slots: '{"cdc":50331900}',
  }
  const renewal = (more = {}, labels = {}) => ({
    metadata: { labels, annotations: { renewTime: '2027-01-01T00:00:00.311870+00:00', ...more } },
  })
  const content = kind === 'Endpoints' ? { subsets: [{ addresses: [{ ip: '10.0.0.2' }] }] } : { data: { a: '1' } }

  it.each([
    ['a renewal', renewal(), 'Patroni', 'heartbeat'],
    ['new positions', renewal({ optime: '50332000', slots: '{"cdc":50331968}' }), 'Patroni', 'heartbeat'],
    ['a new leader', renewal({ leader: 'orders-1', transitions: '1' }), 'Patroni', 'metadata'],
    ['a released lock', renewal({ leader: null }), 'Patroni', 'metadata'],
    ['a new ttl', renewal({ ttl: '60' }), 'Patroni', 'metadata'],
    ['a new slot', renewal({ slots: '{"cdc":50331968,"other":1}' }), 'Patroni', 'metadata'],
    ['a new failsafe member', renewal({ failsafe: '{"orders-1":"http://10.0.0.2"}' }), 'Patroni', 'metadata'],
    ['a renewal with a label', renewal({}, { optime: '1' }), 'Patroni', 'metadata'],
    ['a renewal with content', { ...renewal(), ...content }, 'Patroni', 'spec'],
    ['a renewal by hand', renewal(), 'k9s', 'metadata'],
  ])('classifies %s', async (_name, patch, manager, significance) => {
    const prepare = (script) => script.create(key, { apiVersion: 'v1', kind, metadata: { annotations } }, by('Patroni'))
    const cluster = await recorded((script) => script.patch(key, patch, by(manager)), { prepare })
    expect(await cluster.changes()).toMatchObject([{ significance }])
  })
})

it('lists no CiliumEndpoint as a workload, unlike another resource with the same status', async () => {
  const cluster = await recorded((script) => {
    for (const kind of ['CiliumEndpoint', 'Tunnel']) {
      const object = { apiVersion: 'cilium.io/v2', kind, status: { id: 1204, state: 'ready' } }
      script.create(`/registry/cilium.io/${kind.toLowerCase()}s/shop/web-0`, object, by('cilium-agent'))
    }
  })
  expect((await cluster.request('workloads')).items.map(({ kind }) => kind).sort()).toEqual(['Deployment', 'Tunnel'])
})

it("lists the conflicts of one object, and none of a hidden namespace's", async () => {
  const other = '/registry/deployments/bank/web'
  const cluster = await recorded((script) => {
    script.create(other, { apiVersion: 'apps/v1', kind: 'Deployment', spec: template('web:1') }, by('helm'))
    for (let at = 0; at < 8; at++) {
      script.atMs += minuteMs
      for (const key of [web, other]) script.patch(key, { spec: template(`web:${at % 2}`) }, by(`syncer-${at % 2}`))
    }
  })
  const limited = limitedReader(cluster.reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  const keysOf = async (query, reader?) => (await cluster.request('fights', query, reader)).items.map(({ key }) => key)
  expect((await keysOf({})).sort()).toEqual([other, web])
  expect([await keysOf({ key: other }), await keysOf({ key: web }, limited)]).toEqual([[other], [web]])
  expect(await keysOf({ key: other }, limited)).toEqual([])
})

describe("4. a scheduler's Pods without an owner are routine work after the first three", () => {
  it.each([
    ['Airflow', 'etl-load-mzqoahx?', 'OpenAPI-Generator'],
    ['Airflow', 'etl-load-kdyuwp?7', 'OpenAPI-Generator'],
    ['GitLab', 'runner-t1zx9abcd-project-7-concurrent-0-ubqlaeo?', 'gitlab-runner'],
    ['spark-submit', 'etl-3f9a1c8e5b7d2?40-driver', 'fabric8-kubernetes-client'],
  ])('%s: %s', async (_tool, name, manager) => {
    const names = [...'abcde'].map((letter) => name.replace('?', letter))
    const cluster = await recorded((script) => {
      for (const key of names.map((each) => `/registry/pods/jobs/${each}`)) {
        const spec = { restartPolicy: 'Never', containers: [{ name: 'base', image: 'task:1' }] }
        script.create(key, { apiVersion: 'v1', kind: 'Pod', spec }, by(manager))
        script.atMs += minuteMs
        script.patch(key, { status: { phase: 'Succeeded' } }, by('kubelet', { subresource: 'status' }))
        script.remove(key)
      }
    })
    const listed = await cluster.changes({ significance: 'spec,metadata', order: 'asc' })
    expect(listed.map((change) => `${change.op} ${change.name}`)).toEqual(
      names.slice(0, 3).map((each) => `create ${each}`),
    )
    expect(await people(cluster)).toEqual([])
  })
})

describe("5. a person's write that was stored as routine work is an edit everywhere", () => {
  const scale = (script) => {
    script.atMs += 5 * minuteMs
    script.patch(web, { spec: { replicas: 9 } }, by(null, { subresource: 'scale', user: 'ada' }))
  }
  /** As after `helm install` of an autoscaled Deployment, nobody owns the replicas. */
  const prepare = (script) => {
    script.remove(web)
    script.create(web, { apiVersion: 'apps/v1', kind: 'Deployment', spec: template('web:1') }, by('helm'))
    script.patch(web, { spec: { replicas: 1 } }, by(null))
    autoscale(script)
  }
  const options = { prepare, hasAuditLog: true }

  it('in Compare', async () => {
    const cluster = await recorded(scale, options)
    const [{ revision }] = await cluster.changes({ significance: 'spec,metadata' })
    const { items } = await cluster.request('compare', { from: String(BigInt(revision) - 1n), to: revision })
    expect(items.filter((item) => !isNoise(item)).map(({ name }) => name)).toEqual(['web'])
  })

  it('in the warning of a rollback that discards it', async () => {
    const cluster = await recorded((script) => {
      script.patch(web, { spec: template('web:2') }, by('deploy-bot'))
      scale(script)
    }, options)
    const [release] = await cluster.changes({ manager: 'deploy-bot' })
    const plan = await cluster.request('rollback', { key: web, at: String(BigInt(release.revision) - 1n) })
    expect(JSON.stringify(plan)).toContain('also reverts 1 later change')
  })

  it('after its author has expired', async () => {
    const cluster = await recorded(scale, options)
    expect(await people(cluster)).toEqual(['update web'])
    await cluster.auditStore.drop(cluster.cluster, farFutureMs, farFutureMs)
    expect([await edits(cluster), await people(cluster)]).toEqual([['update web'], ['update web']])
  })
})

describe('what only resembles routine work', () => {
  it("lists the deletion of a StatefulSet's claim with `whenScaled: Delete`", async () => {
    const [pod, claim] = ['/registry/pods/shop/db-2', '/registry/persistentvolumeclaims/shop/data-db-2']
    const controlPlane = by('kube-controller-manager')
    const prepare = (script) => {
      script.create(pod, { apiVersion: 'v1', kind: 'Pod', ...template('db:1').template }, controlPlane)
      script.create(claim, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', spec: { volumeName: 'a' } }, controlPlane)
    }
    const play = (script) => [
      script.patch(claim, { metadata: script.ownedBy(pod) }, controlPlane),
      script.remove(claim),
    ]
    expect(await edits(await recorded(play, { prepare }))).toContain('delete data-db-2')
  })

  it("does not fold the releases of Argo CD's Image Updater as noise", async () => {
    const app = '/registry/argoproj.io/applications/argocd/web'
    const spec = (tag: number) => ({ source: { kustomize: { images: [`web:${tag}.0`] } } })
    const prepare = (script) =>
      script.create(app, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', spec: spec(0) }, by('helm'))
    const play = (script) => {
      for (const tag of [1, 2, 3]) {
        script.atMs += 8 * minuteMs
        script.patch(app, { spec: spec(tag) }, by('argocd-image-updater'))
      }
    }
    const changes = await (await recorded(play, { prepare })).changes({ grouping: 'true' })
    expect(entriesOf(changes).map(({ kind }) => kind)).toEqual(['change', 'change', 'change'])
  })

  it('finds a parameter of a build by search', async () => {
    const spec = { params: [{ name: 'branch', value: 'hotfix-payments' }] }
    const run = { apiVersion: 'tekton.dev/v1', kind: 'PipelineRun', metadata: { generateName: 'build-' }, spec }
    const cluster = await recorded((script) =>
      script.create('/registry/tekton.dev/pipelineruns/ci/build-x7k2p', run, by('eventlistenersink')),
    )
    expect(named(await cluster.changes({ q: 'hotfix-payments', resource: 'pipelineruns' }))).toEqual([
      'create build-x7k2p',
    ])
  })
})

describe('a queue for Jobs', () => {
  const [job, ticket] = ['/registry/jobs/shop/train-x7k2p', '/registry/example.com/tickets/shop/train']
  const submit = (script, writer = by('kubectl-create')) => {
    const spec = { suspend: true, ...template('train:1') }
    script.create(job, { apiVersion: 'batch/v1', kind: 'Job', metadata: { generateName: 'train-' }, spec }, writer)
    script.atMs += 2_000
  }

  it('admits a Job and releases its ticket as routine work, but cannot change its image', async () => {
    const cluster = await recorded((script) => {
      submit(script)
      const metadata = { ...script.ownedBy(job), finalizers: ['example.com/in-use'] }
      script.create(ticket, { apiVersion: 'example.com/v1', kind: 'Ticket', metadata, spec: {} }, by('queue'))
      script.patch(job, { spec: { suspend: false, template: { metadata: { labels: { queue: 'a' } } } } }, by('queue'))
      script.patch(ticket, { metadata: { finalizers: null } }, by(null))
      script.atMs += 2_000
      script.patch(job, { spec: { suspend: true, ...template('other:1') } }, by('queue'))
    })
    const changes = await cluster.changes({ significance: 'spec,metadata' })
    expect(changes.map(({ summary }) => summary.slice(0, 7))).toEqual(['image w', 'created'])
  })

  it.each([
    ['system:serviceaccount:ci:submitter', []],
    ['ada', ['create train-x7k2p']],
  ])('follows the setting for what %s submits with kubectl', async (user, expected) => {
    const options = { hasAuditLog: true, settings: { routine: { jobs: true } } }
    const cluster = await recorded((script) => submit(script, by('kubectl-create', { user })), options)
    expect([await edits(cluster), await people(cluster)]).toEqual([expected, expected])
  })
})

it("lists a person's edit of the cluster autoscaler's status", async () => {
  const key = '/registry/configmaps/kube-system/cluster-autoscaler-status'
  const cluster = await recorded((script) => {
    script.create(key, { apiVersion: 'v1', kind: 'ConfigMap', data: { status: '1' } }, by('cluster-autoscaler'))
    script.patch(key, { data: { status: 'by hand' } }, by('kubectl-patch'))
  })
  expect(await people(cluster)).toEqual(['update cluster-autoscaler-status'])
})
