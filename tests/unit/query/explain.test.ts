// @module-tag slow

import { describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { objectContext } from '@/lib/alerts/notify/message/objectContext'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { chainText } from '@/lib/format/explanation'
import { withCaveats } from '@/lib/history/common/caveats'
import { desiredPhrase } from '@/lib/kubernetes/describe/phrases'
import { effects } from '@/lib/query/explain/effects'
import { explain } from '@/lib/query/explain/explain'
import { rollback } from '@/lib/query/restore/rollback'
import { createDeriver } from '@/lib/workloads/deriver'
import { testDatabase } from '../store/testDatabase'
import { change, deployment, isoOf, node, pod, replicaSet, running, timeOf, waiting } from '../workloads/testObjects'

/** Covers what the recordings of a real control plane do not: permissions, gaps, coincidences and rare rules. */

const web = '/registry/deployments/shop/web'
const status = { significance: 'status' }
const clusterScoped = [
  'Namespace',
  'MutatingWebhookConfiguration',
  'PriorityClass',
  'RuntimeClass',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'ValidatingWebhookConfiguration',
]

/** Writes objects at the given revisions. An entry with only a resource and a name is a deletion. */
async function recorded(writes) {
  const created = new Map()
  const changes = writes.map(([revision, object, more]) => {
    const { kind, metadata } = object
    const resource = `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`
    const id = `${resource} ${metadata.name}`
    const isNew = !created.has(id)
    if (isNew) created.set(id, BigInt(revision))
    const scope = clusterScoped.includes(kind) && {
      namespace: null,
      key: Buffer.from(`/registry/${resource}/${metadata.name}`),
    }
    const fields = { createRevision: created.get(id), ...(isNew && { op: 'create' }), ...scope, ...more }
    return change(revision, resource, more?.op === 'delete' ? null : object, metadata.name, fields)
  })
  const { cluster, writer, reader, ownership, append } = await testDatabase()
  await append(changes)
  const { signal } = new AbortController()
  await createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    cluster,
    writer,
    ownership: () => ownership,
    clock: systemClock,
    signal,
    log() {},
  }).catchUp()
  const nowMs = timeOf(writes.at(-1)[0])
  const scopeOf = (namespaces) => ({
    reader: limitedReader(reader, { role: 'viewer', clusters: null, namespaces }),
    nowMs,
    version: '',
  })
  return {
    undo: (key, revision) => rollback(scopeOf(null), { cluster: 'prod', key, undo: String(revision) }),
    notified: (labels) =>
      objectContext(scopeOf(null), { cluster: 'prod', labels, annotations: {} }, 'now', true).then(
        (found) => found?.surroundings ?? null,
      ),
    explain: async (key, namespaces = null, at = String(writes.at(-1)[0])) =>
      endpoints.explain.response.parse(await withCaveats(explain)(scopeOf(namespaces), { cluster: 'prod', key, at })),
    effects: async (revision, namespaces = null) =>
      endpoints.effects.response.parse(
        await withCaveats(effects)(scopeOf(namespaces), { cluster: 'prod', revision: String(revision) }),
      ),
  }
}

const object = (kind, name, parts = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...parts })

function webWith(ready: number, { container = {}, spec = {}, failure = '' } = {}) {
  const base = deployment('web', { generation: 1, replicas: 1, ready })
  base.spec.template.spec = { ...spec, containers: [{ name: 'app', image: 'app:1', ...container }] }
  if (failure !== '') base.status.conditions.push({ type: 'ReplicaFailure', status: 'True', message: failure })
  return base
}

function podOf(name: string, owner: string, podStatus, container = {}) {
  const base = pod(name, owner, podStatus)
  base.spec.containers = [{ name: 'app', image: 'app:1', ...container }]
  return base
}

function replicaSetOf(name: string, workload) {
  const base = replicaSet(name, 'web')
  return { ...base, spec: { ...base.spec, template: workload.spec.template } }
}

const crashing = (message = '') => ({
  phase: 'Running',
  containerStatuses: [
    {
      name: 'app',
      restartCount: 2,
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { exitCode: 1, message } },
    },
  ],
})

function healthyStart(options = {}, first = {}) {
  const workload = webWith(1, options)
  return [
    [1, object('Namespace', 'shop')],
    [2, node('node-1', true)],
    [10, workload, first],
    [11, replicaSetOf('web-1', workload), status],
    [12, podOf('web-1-a', 'web-1', running(true, 12), options.container), status],
  ]
}

const container = { image: 'app:2' }
function unpulled(answer: string) {
  const podStatus = waiting('ImagePullBackOff')
  podStatus.containerStatuses[0].state.waiting.message = `failed to resolve reference "app:2": ${answer}`
  return podStatus
}
const badImage = (more = {}, answer = 'not found') => [
  [100, webWith(0, { container }), { manager: 'kubectl-set', summary: 'image app: 1 → 2', ...more }],
  [101, replicaSetOf('web-2', webWith(0, { container })), status],
  [102, podOf('web-2-a', 'web-2', unpulled(answer), container), status],
]

describe('an explanation', () => {
  it('does not blame whoever re-creates a Deployment that was already broken', async () => {
    const broken = webWith(0, { container })
    const history = await recorded([
      ...healthyStart(),
      badImage()[0],
      [101, broken, { op: 'delete' }],
      [102, broken, { op: 'create', createRevision: 102n }],
      [103, replicaSetOf('web-2', broken), status],
      [104, podOf('web-2-a', 'web-2', unpulled('not found'), container), status],
    ])
    expect((await history.explain(web)).causes[0].revision).toBe('100')
  })

  it('names the image change, and not a Node that failed later', async () => {
    const history = await recorded([...healthyStart(), ...badImage(), [400, node('node-1', false), status]])
    expect(chainText(await history.explain(web))).toBe(
      'Deployment shop/web has a Pod that cannot pull image app:2 (ImagePullBackOff): not found → Deployment shop/web: image app: 1 → 2, by kubectl-set.',
    )
  })

  it.each([
    ['still reports that it is ready', {}],
    ['cannot finish terminating', { deletionTimestamp: '2026-01-01T00:01:41Z' }],
  ])('names the failed Node of a Pod that %s', async (_name, metadata) => {
    const stranded = podOf('web-1-a', 'web-1', running(true, 13))
    const history = await recorded([
      ...healthyStart().slice(0, -1),
      [12, pod('web-1-a', 'web-1', { phase: 'Pending' }, ''), status],
      [13, stranded, status],
      [100, node('node-1', false), status],
      [101, { ...stranded, metadata: { ...stranded.metadata, ...metadata } }, status],
      [102, webWith(0), status],
    ])
    expect(chainText(await history.explain(web))).toBe(
      'Deployment shop/web has a Pod that is on Node node-1, which is not ready → Node node-1 is not ready.',
    )
  })

  it('keeps the kind of a workload that was first listed at a later revision than its Pod', async () => {
    const listed = { origin: 'resync' }
    const history = await recorded([
      [11, replicaSetOf('web-1', webWith(0)), listed],
      [12, podOf('web-1-a', 'web-1', crashing()), listed],
      [13, webWith(0), listed],
    ])
    expect(chainText(await history.explain(web))).toMatch(/^Deployment shop\/web has a Pod that is crashing/)
  })

  it('is the same in a notification about the workload', async () => {
    const history = await recorded([...healthyStart(), ...badImage()])
    const text = await history.notified({ kind: 'Deployment', namespace: 'shop', name: 'web' })
    expect(text).toContain('by kubectl-set')
    expect(text).toBe(chainText(await history.explain(web)))
  })

  it('has no cause for a time at which the object was healthy', async () => {
    const history = await recorded([...healthyStart(), ...badImage()])
    expect(await history.explain(web, null, '50')).toMatchObject({ state: 'healthy', symptom: null, causes: [] })
  })

  it('does not blame a version that was only listed after a gap', async () => {
    const history = await recorded([...healthyStart(), ...badImage({ origin: 'resync' })])
    expect(await history.explain(web)).toMatchObject({
      state: 'problem',
      causes: [],
      caveats: expect.arrayContaining([expect.objectContaining({ kind: 'limit' })]),
    })
  })

  it('lists equally suspect changes without blaming either', async () => {
    const reads = { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } }
    const settings = (host, port) => object('ConfigMap', 'settings', { data: { host, port } })
    const history = await recorded([
      ...healthyStart(reads),
      [20, settings('a', '1')],
      [30, podOf('web-1-b', 'web-1', running(true, 30), reads.container), status],
      [100, settings('b', '1')],
      [110, settings('b', '2')],
      [200, podOf('web-1-c', 'web-1', crashing(), reads.container), status],
      [201, webWith(0, reads), status],
    ])
    const { causes, suspects, recentChanges } = await history.explain(web)
    expect(causes).toEqual([])
    expect(suspects.slice(0, 2).map(({ revision }) => revision)).toEqual(['110', '100'])
    expect(recentChanges.map(({ revision }) => revision)).toEqual(expect.arrayContaining(['100', '110']))
  })

  it.each([
    [
      'a Service that the error names',
      'dial tcp db:5432: connection refused',
      object('Service', 'db'),
      { op: 'delete' },
      'causes',
    ],
    [
      'a NetworkPolicy',
      'i/o timeout',
      object('NetworkPolicy', 'deny', { spec: { podSelector: {}, policyTypes: ['Egress'] } }),
      {},
      'suspects',
    ],
  ])('links a failed connection to %s', async (_title, message, changed, more, list) => {
    const history = await recorded([
      ...healthyStart(),
      [20, object('Service', 'db')],
      [100, changed, more],
      [200, podOf('web-1-a', 'web-1', crashing(message)), status],
      [201, webWith(0), status],
    ])
    expect((await history.explain(web))[list][0]).toMatchObject({ name: changed.metadata.name, revision: '100' })
  })

  it('blames the reference if it was added after its target was deleted', async () => {
    const reads = { envFrom: [{ configMapRef: { name: 'settings' } }] }
    const history = await recorded([
      ...healthyStart(),
      [20, object('ConfigMap', 'settings')],
      [30, object('ConfigMap', 'settings'), { op: 'delete' }],
      [100, webWith(0, { container: reads })],
      [101, replicaSetOf('web-2', webWith(0, { container: reads })), status],
      [102, podOf('web-2-a', 'web-2', waiting('CreateContainerConfigError'), reads), status],
    ])
    expect((await history.explain(web)).causes[0]).toMatchObject({ key: web, revision: '100' })
  })

  it('rejects a key that was never recorded', async () => {
    const history = await recorded(healthyStart())
    await expect(history.explain('/registry/pods/shop/other')).rejects.toMatchObject({ code: 'NOT_FOUND' })
  })
})

const namespaceWith = (labels) => object('Namespace', 'shop', { metadata: { name: 'shop', labels } })

/** Returns the root cause's revision. Without a cause, it returns the revisions of the suspects. */
async function blamed(writes, key = web) {
  const { causes, suspects } = await (await recorded(writes.toSorted((a, b) => a[0] - b[0]))).explain(key)
  return causes.length > 0 ? Number(causes[0].revision) : suspects.map(({ revision }) => Number(revision))
}

describe('a rejected Pod', () => {
  const rejected = (failure, writes, options = {}) =>
    blamed([...healthyStart(options), ...writes, [200, webWith(0, { ...options, failure }), status]])
  const range = (limits) => object('LimitRange', 'limits', { spec: { limits: [{ type: 'Container', ...limits }] } })
  const quota = (cpu) => object('ResourceQuota', 'q', { spec: { hard: { 'requests.cpu': cpu } } })

  it('is explained by the limit that it violates, and not by a later one', async () => {
    const writes = [
      [5, range({ max: { cpu: '2' } })],
      [100, range({ max: { cpu: '500m' } })],
      [110, range({ max: { cpu: '400m' }, min: { memory: '1Mi' } })],
    ]
    const container = { resources: { limits: { cpu: '1', memory: '1Gi' } } }
    expect(await rejected('maximum cpu usage per Container is 400m, but limit is 1', writes, { container })).toBe(100)
  })

  it.each([
    ['an unchanged quota', '2', []],
    ['a quota that it exceeds before and after a cut', '1', [[90, quota('1')]]],
  ])('is explained by the default request under %s', async (_title, limit, cut) => {
    const defaults = (cpu) => range({ defaultRequest: { cpu } })
    const failure = `exceeded quota: q, requested: requests.cpu=3, used: requests.cpu=100m, limited: requests.cpu=${limit}`
    expect(await rejected(failure, [[4, quota('2')], [5, defaults('100m')], ...cut, [100, defaults('3')]])).toBe(100)
  })

  describe('whose RuntimeClass has an overhead', () => {
    const runtime = (name, cpu) => object('RuntimeClass', name, { overhead: { podFixed: { cpu } } })
    const container = { resources: { requests: { cpu: '1' } } }
    const options = { container, spec: { runtimeClassName: 'kata' } }
    const failure = 'exceeded quota: q, requested: requests.cpu=3, used: requests.cpu=0, limited: requests.cpu=2'

    it('is explained by the increase that exceeds the quota', async () => {
      const classes = [
        [5, runtime('kata', '100m')],
        [100, runtime('kata', '2')],
        [110, runtime('other', '5')],
      ]
      expect(await rejected(failure, [[4, quota('2')], ...classes], options)).toBe(100)
    })

    it('is explained by the edit that selected the class', async () => {
      const before = [[4, quota('2')], [5, runtime('kata', '2')], ...healthyStart({ container })]
      expect(
        await blamed([...before, [100, webWith(0, options)], [200, webWith(0, { ...options, failure }), status]]),
      ).toBe(100)
    })
  })

  it.each([
    ['runAsNonRoot != true', 110],
    ['host namespaces (hostNetwork=true), runAsNonRoot != true', 100],
  ])('is explained by the first Pod Security level that forbids %s', async (violations, expected) => {
    const enforce = 'pod-security.kubernetes.io/enforce'
    const writes = [
      [100, namespaceWith({ [enforce]: 'baseline' })],
      [110, namespaceWith({ [enforce]: 'restricted' })],
      [120, namespaceWith({ [enforce]: 'restricted', [`${enforce}-version`]: 'latest' })],
    ]
    expect(await rejected(`violates PodSecurity "restricted:latest": ${violations}`, writes)).toBe(expected)
  })

  const policy = (test = 'startsWith', message = 'bad registry') =>
    object('ValidatingAdmissionPolicy', 'registry', {
      spec: {
        paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
        validations: [{ expression: `object.spec.containers.all(c, c.image.${test}(params.data.prefix))`, message }],
      },
    })
  const binding = object('ValidatingAdmissionPolicyBinding', 'registry', {
    spec: { validationActions: ['Deny'], paramRef: { name: 'allowed' } },
  })
  const allowed = (prefix, more = {}) => object('ConfigMap', 'allowed', { data: { prefix, ...more } })

  it.each([
    ['the parameter that the policy reads', [allowed('new'), allowed('new', { owner: 'security' })], 100],
    ['the expression and not its message', [policy('endsWith'), policy('endsWith', 'see the wiki')], 100],
    ['neither of two edits that can matter', [policy('endsWith'), allowed('new')], [110, 100]],
    ['the edit that was not reverted', [policy('endsWith'), allowed('new'), allowed('app')], 100],
  ])('is explained by %s', async (_title, edits, expected) => {
    const writes = [
      [4, allowed('app')],
      [5, policy()],
      [6, binding],
      ...edits.map((one, index) => [100 + index * 10, one]),
    ]
    const failure = "ValidatingAdmissionPolicy 'registry' with binding 'registry' denied request: bad registry"
    expect(await rejected(failure, writes)).toEqual(expected)
  })

  it('is explained by the Deny action of a binding, even if another action was added later', async () => {
    const bound = (...validationActions) => ({ ...binding, spec: { validationActions } })
    const writes = [
      [5, policy()],
      [6, bound('Warn')],
      [100, bound('Deny')],
      [110, bound('Deny', 'Audit')],
    ]
    const failure = "ValidatingAdmissionPolicy 'registry' with binding 'registry' denied request: bad registry"
    expect(await rejected(failure, writes)).toBe(100)
  })

  it.each([
    ['x509: certificate signed by unknown authority', 110],
    ['context deadline exceeded', [100]],
  ])('is explained by the webhook setting that can cause "%s"', async (error, expected) => {
    const url = 'https://guard.example.com/certificates'
    const rules = [{ operations: ['CREATE'], resources: ['pods'] }]
    const hook = (timeoutSeconds, caBundle) =>
      object('ValidatingWebhookConfiguration', 'guard', {
        webhooks: [{ name: 'guard', rules, timeoutSeconds, clientConfig: { url, caBundle } }],
      })
    const writes = [
      [5, hook(10, 'old')],
      [100, hook(5, 'old')],
      [110, hook(5, 'new')],
    ]
    expect(await rejected(`failed calling webhook "guard": Post "${url}?timeout=5s": ${error}`, writes)).toEqual(
      expected,
    )
  })

  it('waits for a retry after a rollback, and loses its cause if the retry fails too', async () => {
    const failure = 'maximum cpu usage per Container is 500m, but limit is 1'
    const container = { resources: { limits: { cpu: '1' } } }
    const limits = [
      [5, '2'],
      [100, '500m'],
      [300, '2'],
    ].map(([revision, cpu]) => [revision, range({ max: { cpu } })])
    const writes = [
      ...healthyStart({ container }),
      ...limits,
      [200, webWith(0, { container, failure }), status],
      [2_000, object('ConfigMap', 'other')],
    ]
    const history = await recorded(writes.toSorted((a, b) => a[0] - b[0]))
    const soon = await history.explain(web, null, '300')
    expect(soon.causes[0]).toMatchObject({ revision: '100', canRollBack: false })
    expect(chainText(soon)).toContain('reverted, waiting for a retry')
    expect(await history.explain(web)).toMatchObject({
      causes: [],
      suspects: [{ revision: '100', reverted: false, reasonsAgainst: ['It has since been reverted.'] }],
    })
  })
})

it.each([
  [
    'the removed pull Secret, and not by added ones',
    [
      ['a', 'b', 'c'],
      ['b', 'c'],
      ['b', 'c', 'd'],
    ],
    110,
  ],
  ['neither of two removed pull Secrets', [['b'], ['c']], [110, 100]],
])('explains a denied pull by %s', async (_title, lists, expected) => {
  const listing = (names) => ({ imagePullSecrets: names.map((name) => ({ name })) })
  const account = (names) => object('ServiceAccount', 'default', listing(names))
  const admitted = (base, names) => ({ ...base, spec: { ...base.spec, ...listing(names) } })
  const denied = waiting('ErrImagePull', 'app:1')
  denied.containerStatuses[0].state.waiting.message = 'no basic auth credentials'
  const writes = [
    ...healthyStart(),
    [5, account(['a', 'b'])],
    [20, admitted(podOf('web-1-b', 'web-1', running(true, 20)), ['a', 'b']), status],
    ...lists.map((names, index) => [100 + index * 10, account(names)]),
    [200, admitted(podOf('web-1-c', 'web-1', denied), lists.at(-1)), status],
    [201, webWith(0), status],
  ]
  expect(await blamed(writes)).toEqual(expected)
})

function neighbour(name, replicas, spec = {}) {
  const base = deployment(name, { generation: 1, replicas, ready: replicas })
  Object.assign(base.spec.template.spec, spec)
  return base
}

const runningNeighbour = (revision, workload) => {
  const { name } = workload.metadata
  return [
    [revision, workload],
    [revision + 1, replicaSet(`${name}-1`, name), status],
    [revision + 2, pod(`${name}-1-a`, `${name}-1`, running(true, revision)), status],
  ]
}

describe('an unschedulable Pod', () => {
  const affinity = (kind, app) => ({
    affinity: {
      [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: { matchLabels: { app } } }] },
    },
  })
  function unschedulable(message, writes, spec = {}, admitted = {}) {
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }]
    const pending = podOf('web-1-b', 'web-1', { phase: 'Pending', conditions })
    pending.spec = { containers: pending.spec.containers, ...spec, ...admitted }
    return blamed([...healthyStart({ spec }), ...writes, [200, pending, status], [201, webWith(0, { spec }), status]])
  }

  it("is explained by a neighbour's anti-affinity, and not by scaling up", async () => {
    const writes = [
      [50, neighbour('web', 0)],
      ...runningNeighbour(100, neighbour('db', 1, affinity('podAntiAffinity', 'web'))),
      [150, webWith(0)],
    ]
    expect(await unschedulable("1 node(s) didn't satisfy existing pods anti-affinity rules", writes)).toBe(100)
  })

  it('is explained by the loss of the Pods that its affinity requires', async () => {
    const writes = [
      [5, neighbour('cache', 1)],
      [100, neighbour('cache', 0)],
    ]
    const message = "1 node(s) didn't match pod affinity rules"
    expect(await unschedulable(message, writes, affinity('podAffinity', 'cache'))).toBe(100)
  })

  const batch = (generation, replicas, ready, ports = []) => {
    const base = deployment('batch', { generation, replicas, ready })
    Object.assign(base.spec.template.spec, { containers: [{ name: 'app', image: 'app:1', ports }] })
    return base
  }

  it.each([
    [
      'the scale-up that did not fit',
      [
        [110, batch(2, 2, 2), status],
        [120, batch(3, 3, 2)],
      ],
      120,
    ],
    [
      'a new host port',
      [
        [110, batch(2, 2, 2), status],
        [120, batch(3, 2, 1, [{ containerPort: 80, hostPort: 80 }])],
      ],
      120,
    ],
    ['neither of two unfinished scale-ups', [[120, batch(3, 3, 1)]], [120, 100]],
  ])('is explained after a preemption by %s', async (_title, edits, expected) => {
    const preemptor = pod('batch-1-b', 'batch-1', { phase: 'Pending', nominatedNodeName: 'node-1' })
    preemptor.spec = { containers: preemptor.spec.containers, priority: 1000 }
    const victim = podOf('web-1-a', 'web-1', running(true, 12))
    victim.status.conditions.push({ type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' })
    const writes = [
      [20, batch(1, 1, 1)],
      [21, { ...replicaSet('batch-1', 'batch'), spec: batch(1, 1, 1).spec }, status],
      [100, batch(2, 2, 1)],
      ...edits,
      [150, victim, status],
      [151, victim, { op: 'delete', ...status }],
      [152, preemptor, status],
    ]
    expect(await unschedulable('1 Insufficient cpu', writes)).toEqual(expected)
  })

  it('is explained by the node selector of its RuntimeClass', async () => {
    const scheduling = { nodeSelector: { sandbox: 'true' } }
    const writes = [
      [5, object('RuntimeClass', 'gvisor')],
      [100, object('RuntimeClass', 'gvisor', { scheduling })],
      [110, object('RuntimeClass', 'gvisor', { scheduling, overhead: {} })],
    ]
    const message = "1 node(s) didn't match Pod's node affinity/selector"
    expect(await unschedulable(message, writes, { runtimeClassName: 'gvisor' }, scheduling)).toBe(100)
  })
})

describe('a failed connection', () => {
  const failing = (writes) =>
    blamed([
      ...healthyStart(),
      ...writes,
      [200, podOf('web-1-a', 'web-1', crashing('dial tcp db:5432: i/o timeout')), status],
      [201, webWith(0), status],
    ])
  const policy = (spec) => object('NetworkPolicy', 'traffic', { spec: { podSelector: {}, ...spec } })

  it('is explained by the Namespace label that a NetworkPolicy requires', async () => {
    const ingress = [{ from: [{ namespaceSelector: { matchLabels: { access: 'yes' } } }] }]
    const writes = [
      [3, namespaceWith({ access: 'yes' })],
      [4, neighbour('db', 1)],
      [5, object('Service', 'db', { spec: { selector: { app: 'db' } } })],
      [6, policy({ policyTypes: ['Ingress'], ingress })],
      [100, namespaceWith({})],
      [110, namespaceWith({ team: 'a' })],
    ]
    expect(await failing(writes)).toBe(100)
  })

  it.each([
    ['allows all traffic', { policyTypes: ['Egress'], egress: [{}] }],
    ['restricts only incoming traffic', { policyTypes: ['Ingress'] }],
  ])('suspects a NetworkPolicy that %s less than an older one that blocks a port', async (_title, spec) => {
    const ports = object('NetworkPolicy', 'ports', {
      spec: { podSelector: {}, policyTypes: ['Egress'], egress: [{ ports: [{ port: 53 }] }] },
    })
    expect(
      await failing([
        [90, ports],
        [100, policy(spec)],
      ]),
    ).toEqual([90, 100])
  })
})

it('explains a blocked drain by a second PodDisruptionBudget that covers the same Pod', async () => {
  const budget = (name) => object('PodDisruptionBudget', name, { spec: { maxUnavailable: 1, selector: {} } })
  const cordoned = { ...node('node-1', true), spec: { unschedulable: true } }
  const writes = [...healthyStart(), [20, budget('web')], [100, budget('all')], [200, cordoned]]
  expect(await blamed(writes, '/registry/minions/node-1')).toBe(100)
})

it('keeps a later label in the undo of a label', async () => {
  const metadata = { significance: 'metadata' }
  const history = await recorded([
    [1, namespaceWith({ zone: 'a' })],
    [2, namespaceWith({ zone: 'b' }), metadata],
    [3, namespaceWith({ zone: 'b', rack: '1' }), metadata],
  ])
  const { objects } = await history.undo('/registry/namespaces/shop', 2)
  expect(objects[0].unified.match(/^[-+] .*/gm)).toEqual(['-    zone: b', '+    zone: a'])
})

describe('a caller who is limited to namespaces', () => {
  const spec = { priorityClassName: 'high' }
  const priorityDeleted = () =>
    recorded([
      ...healthyStart({ spec }),
      [20, object('PriorityClass', 'high')],
      [100, object('PriorityClass', 'high'), { op: 'delete' }],
      [
        200,
        webWith(0, { spec, failure: 'pods "web-1-" is forbidden: no PriorityClass with name high was found' }),
        status,
      ],
    ])

  it('sees no cause from outside those namespaces, and no other change is blamed instead', async () => {
    const history = await priorityDeleted()
    expect((await history.explain(web)).causes[0]).toMatchObject({ kind: 'PriorityClass', revision: '100' })
    const limited = await history.explain(web, ['shop'])
    expect(limited).toMatchObject({
      state: 'problem',
      causes: [],
      caveats: expect.arrayContaining([expect.objectContaining({ kind: 'limit' })]),
    })
    expect(JSON.stringify(limited)).not.toContain('priorityclasses')
  })

  it('cannot query objects or changes outside those namespaces', async () => {
    const history = await priorityDeleted()
    await expect(history.explain(web, ['other'])).rejects.toMatchObject({ code: 'NOT_FOUND' })
    await expect(history.effects(100, ['shop'])).rejects.toMatchObject({ code: 'NOT_FOUND' })
  })
})

describe('the effects of a change', () => {
  const fixed = [
    [500, webWith(1)],
    [501, podOf('web-2-a', 'web-2', {}), { op: 'delete', ...status }],
    [900, object('ConfigMap', 'other')],
  ]

  it('include a problem that is already over, with a revision at which it can be explained', async () => {
    const history = await recorded([...healthyStart(), ...badImage(), ...fixed])
    const { items } = await history.effects(100)
    expect(items.map(({ key }) => key)).toEqual([web])
    expect((await history.explain(web, null, items[0].revision)).causes[0].revision).toBe('100')
  })

  it('are empty for a harmless change just before a problem', async () => {
    const history = await recorded([...healthyStart(), [99, object('ConfigMap', 'notes')], ...badImage(), ...fixed])
    expect(await history.effects(99)).toMatchObject({ items: [], truncated: false })
  })
})

it('only suspects a new image while the registry is down, and shows its answer', async () => {
  const history = await recorded([...healthyStart(), ...badImage({}, '502 Bad Gateway')])
  expect(chainText(await history.explain(web))).toMatch(
    /502 Bad Gateway. No cause is proven. Possibly related: .*1 → 2/,
  )
})

describe('a crash loop', () => {
  it.each([
    ['initContainerStatuses', 'Pending'],
    ['containerStatuses', 'Running'],
  ])('in %s has one answer at every moment', async (list, phase) => {
    const container = { resources: { limits: { memory: '200Mi' } } }
    const killed = (at) => ({
      terminated: { exitCode: 137, reason: 'OOMKilled', startedAt: isoOf(at), finishedAt: isoOf(at + 2) },
    })
    const backOff = { waiting: { reason: 'CrashLoopBackOff' } }
    const moments = [
      [110, 1, backOff, killed(105)],
      [120, 2, { running: { startedAt: isoOf(120) } }, killed(105)],
      [122, 2, killed(120), killed(105)],
      [130, 2, backOff, killed(120)],
    ].map(([at, restartCount, state, lastState]) => {
      const ready = phase === 'Running' && 'running' in state
      const podStatus = {
        phase,
        conditions: running(ready, at).conditions,
        [list]: [{ name: 'app', ready, restartCount, state, lastState }],
      }
      return [at, podOf('web-2-a', 'web-2', podStatus, container), status]
    })
    const limited = webWith(1, { container })
    const history = await recorded([
      ...healthyStart(),
      [100, limited],
      [101, replicaSetOf('web-2', limited), status],
      ...moments,
    ])
    for (const [at] of moments) {
      const { symptom, causes } = await history.explain(web, null, String(at))
      expect([at, symptom?.reason, symptom?.revision, causes[0]?.revision]).toEqual([at, 'PodsCrashing', '110', '100'])
    }
  })

  it.each([
    ['suspects a mounted file, which the program may reload', {}, [100]],
    ['does not suspect a subPath mount, which is never updated', { subPath: 'mode' }, []],
  ])('%s', async (_title, mount, expected) => {
    const container = { volumeMounts: [{ name: 'files', mountPath: '/etc/app', ...mount }] }
    const spec = { volumes: [{ name: 'files', configMap: { name: 'files' } }] }
    const crashed = podOf('web-1-a', 'web-1', crashing(), container)
    Object.assign(crashed.spec, spec)
    const files = (mode) => object('ConfigMap', 'files', { data: { mode } })
    expect(
      await blamed([...healthyStart({ container, spec }), [5, files('a')], [100, files('b')], [200, crashed, status]]),
    ).toEqual(expected)
  })
})

it('explains a stopped autoscaler and its workload by the label that injects a container', async () => {
  const container = { resources: { requests: { cpu: '1' } } }
  const injected = podOf('web-1-b', 'web-1', running(true, 150), container)
  injected.spec.containers.push({ name: 'proxy', image: 'proxy:1' })
  const webhook = {
    name: 'mesh',
    rules: [{ operations: ['CREATE'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: { mesh: 'on' } },
  }
  const spec = {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    metrics: [{ resource: { name: 'cpu', target: { type: 'Utilization' } } }],
  }
  const conditions = [
    { type: 'ScalingActive', status: 'False', reason: 'FailedGetResourceMetric', message: 'missing request for cpu' },
  ]
  const writes = [
    ...healthyStart({ container }),
    [5, object('MutatingWebhookConfiguration', 'mesh', { webhooks: [webhook] })],
    [20, object('HorizontalPodAutoscaler', 'web', { spec })],
    [100, namespaceWith({ mesh: 'on' })],
    [150, injected, status],
    [200, object('HorizontalPodAutoscaler', 'web', { spec, status: { conditions } }), status],
  ]
  expect(await blamed(writes)).toBe(100)
})

it('explains a volume that cannot be attached by the workload that began to share its claim', async () => {
  const spec = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }
  const stuck = podOf('web-1-b', 'web-1', { phase: 'Pending' })
  Object.assign(stuck.spec, spec)
  const event = {
    type: 'Warning',
    reason: 'FailedAttachVolume',
    involvedObject: { kind: 'Pod', name: 'web-1-b' },
    message: 'Multi-Attach error for volume "pv-1"',
  }
  const writes = [
    ...healthyStart({ spec }),
    [
      5,
      object('PersistentVolumeClaim', 'data', { spec: { accessModes: ['ReadWriteOnce'] }, status: { phase: 'Bound' } }),
    ],
    [100, neighbour('backup', 1, spec)],
    [200, stuck, status],
    [201, webWith(0, { spec }), status],
    [202, object('Event', 'web-1-b.1', event), status],
  ]
  expect(await blamed(writes)).toBe(100)
})

it('rolls back the writes of a GitOps sync together, without those of other tools', async () => {
  const labels = { 'kustomize.toolkit.fluxcd.io/name': 'apps' }
  const config = (name, mode) => object('ConfigMap', name, { metadata: { name, labels }, data: { mode } })
  const flux = { manager: 'kustomize-controller' }
  const history = await recorded([
    ...['a', 'b', 'c'].map((name, index) => [1 + index, config(name, 'old'), flux]),
    [100, config('a', 'new'), flux],
    [101, config('b', 'new'), { manager: 'kubectl-edit' }],
    [105, config('c', 'new'), flux],
  ])
  const { objects, commands } = await history.undo('/registry/configmaps/shop/c', 105)
  expect(objects.map(({ title }) => title)).toEqual(['ConfigMap a', 'ConfigMap c'])
  expect(commands).toEqual([expect.stringMatching(/ replace -f \w+-rollback-r105.yaml$/)])
})

it('shows the amount of an added limit', () => {
  const path = ['spec', 'template', 'spec', 'initContainers', '[migrate]', 'resources', 'limits']
  expect(desiredPhrase({ path, before: undefined, after: { memory: '200Mi' } })).toBe(
    'migrate resources.limits.memory unset → 200Mi',
  )
})

it('suspects the value that a container read after it had waited for a missing key', async () => {
  const container = { env: [{ name: 'MODE', valueFrom: { configMapKeyRef: { name: 'settings', key: 'mode' } } }] }
  const settings = (data) => object('ConfigMap', 'settings', { data })
  const blocked = waiting('CreateContainerConfigError')
  blocked.containerStatuses[0].restartCount = 0
  const writes = [
    ...healthyStart({ container }),
    [5, settings({ mode: 'a' })],
    [100, settings({})],
    [110, podOf('web-1-b', 'web-1', blocked, container), status],
    [150, settings({ mode: 'b' })],
    [200, podOf('web-1-b', 'web-1', crashing(), container), status],
  ]
  expect(await blamed(writes)).toContain(150)
})

it('does not blame whoever restores a Service without its deleted workload', async () => {
  const service = object('Service', 'db', { spec: { selector: { app: 'db' } } })
  const writes = [
    [1, object('Namespace', 'shop')],
    [10, neighbour('db', 1)],
    [11, service],
    [100, neighbour('db', 1), { op: 'delete' }],
    [101, service, { op: 'delete' }],
    [200, service, { op: 'create', createRevision: 200n }],
  ]
  expect(await blamed(writes, '/registry/services/specs/shop/db')).toBe(100)
})

it.each([
  ['the image', { container }, []],
  ['a sysctl', { spec: { securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1' }] } } }, ['100']],
])('suspects only what can keep a Pod from being set up, after an edit of %s', async (_name, edit, suspected) => {
  const event = {
    type: 'Warning',
    reason: 'FailedCreatePodSandBox',
    involvedObject: { kind: 'Pod', name: 'web-2-a' },
    message: 'Failed to create pod sandbox: failed to set up the network',
  }
  const stuck = podOf('web-2-a', 'web-2', { phase: 'Pending' }, edit.container)
  Object.assign(stuck.spec, edit.spec)
  const history = await recorded([
    ...healthyStart(),
    [100, webWith(0, edit)],
    [101, replicaSetOf('web-2', webWith(0, edit)), status],
    [102, stuck, status],
    [103, object('Event', 'web-2-a.1', event), status],
  ])
  const { state, suspects } = await history.explain(web)
  expect([state, suspects.map(({ revision }) => revision)]).toEqual(['problem', suspected])
})

it('offers no rollback of a change whose field was changed again', async () => {
  const history = await recorded([
    ...healthyStart(),
    ...badImage(),
    [110, webWith(0, { container: { image: 'app:3' } })],
  ])
  expect((await history.explain(web)).causes[0]).toMatchObject({ revision: '100', canRollBack: false })
  expect((await history.undo(web, 100)).patch.conflicts).not.toEqual([])
})
