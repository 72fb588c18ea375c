import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'

const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })

type Json = Record<string, unknown>
type Given = {
  key: string
  before?: string | Json | null
  after?: string | Json | null
  leaseId?: bigint
  wasLeased?: boolean
  unknown?: boolean
}

/** Omit `before` for a create and `after` for a delete. `unknown` means that the previous version was not recorded. */
function describeChange({ key, before = null, after = null, leaseId = 0n, wasLeased = false, unknown = false }: Given) {
  const bytes = (value: string | Json | null) =>
    value === null ? null : Buffer.from(typeof value === 'string' ? value : JSON.stringify(value))
  return describer.describe({
    op: after === null ? 'delete' : 'put',
    key: Buffer.from(key),
    value: bytes(after) ?? Buffer.alloc(0),
    created: before === null && !unknown,
    leaseId,
    previousLeaseId: wasLeased ? 5n : 0n,
    previous: bytes(before),
    previousFingerprint: null,
  })
}

const object = (kind: string, rest: Json = {}, metadata: Json = {}): Json => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'x', ...metadata },
  ...rest,
})
const entry = (manager: string, time: string, fieldsV1: Json, subresource?: string): Json => ({
  manager,
  operation: 'Update',
  time,
  fieldsV1,
  ...(subresource === undefined ? {} : { subresource }),
})
const owned = { ownerReferences: [{ kind: 'ReplicaSet', name: 'web-5d4', uid: 'u', controller: true }] }
const pod = (containers: Json[]) => ({ spec: { template: { spec: { containers } } } })
const container = (image: string, more: Json = {}) => ({ name: 'web', image, ...more })

const configMap = '/registry/configmaps/shop/x'
const deployment = '/registry/deployments/shop/x'
const podKey = '/registry/pods/shop/x'

const editedManually = {
  managedFields: [{ manager: 'kubectl-edit', operation: 'Update', time: '2026-01-01T00:00:00Z', fieldsV1: {} }],
}

describe('updates of Kubernetes objects', () => {
  it.each<[string, string, Json, Json, string, string]>([
    [
      'an image tag',
      deployment,
      object('Deployment', pod([container('r/web:1.4')])),
      object('Deployment', pod([container('r/web:1.5')])),
      'spec',
      'image web: 1.4 → 1.5',
    ],
    [
      'another image',
      deployment,
      object('Deployment', pod([container('a/web:1')])),
      object('Deployment', pod([container('b/web:1')])),
      'spec',
      'image web: a/web:1 → b/web:1',
    ],
    [
      'a registry with a port',
      deployment,
      object('Deployment', pod([container('r:5000/web')])),
      object('Deployment', pod([container('r:5000/web:2')])),
      'spec',
      'image web: r:5000/web → r:5000/web:2',
    ],
    [
      'replicas',
      deployment,
      object('Deployment', { spec: { replicas: 3 } }),
      object('Deployment', { spec: { replicas: 5 } }),
      'spec',
      'replicas 3 → 5',
    ],
    [
      'the image before other fields',
      deployment,
      object('Deployment', { spec: { paused: false, ...pod([container('w:1')]).spec } }),
      object('Deployment', { spec: { paused: true, ...pod([container('w:2')]).spec } }),
      'spec',
      'image web: 1 → 2, paused false → true',
    ],
    [
      'a container',
      deployment,
      object('Deployment', pod([container('w:1')])),
      object('Deployment', pod([{ name: 'proxy', image: 'p' }, container('w:1')])),
      'spec',
      'container proxy added',
    ],
    [
      'an env value',
      deployment,
      object('Deployment', pod([container('w', { env: [{ name: 'LOG', value: 'info' }] })])),
      object('Deployment', pod([container('w', { env: [{ name: 'LOG', value: 'debug' }] })])),
      'spec',
      'env LOG of web: info → debug',
    ],
    [
      'an env value that looks like a credential',
      deployment,
      object('Deployment', pod([container('w', { env: [{ name: 'DB_PASSWORD', value: 'a' }] })])),
      object('Deployment', pod([container('w', { env: [{ name: 'DB_PASSWORD', value: 'b' }] })])),
      'spec',
      'env DB_PASSWORD of web changed',
    ],
    [
      'a restart',
      deployment,
      object('Deployment', { spec: { template: { metadata: { annotations: {} } } } }),
      object('Deployment', {
        spec: { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } } } },
      }),
      'spec',
      'rollout restarted',
    ],
    [
      'a setting',
      configMap,
      object('ConfigMap', { data: { express_pay: 'off' } }),
      object('ConfigMap', { data: { express_pay: 'on' } }),
      'spec',
      'express_pay off → on',
    ],
    [
      'a first setting',
      configMap,
      object('ConfigMap'),
      object('ConfigMap', { data: { a: '1' } }),
      'spec',
      'key a added',
    ],
    [
      'a removed setting',
      configMap,
      object('ConfigMap', { data: { a: '1', b: '2' } }),
      object('ConfigMap', { data: { a: '1' } }),
      'spec',
      'key b removed',
    ],
    [
      'a credential in a ConfigMap',
      configMap,
      object('ConfigMap', { data: { api_token: 'abc' } }),
      object('ConfigMap', { data: { api_token: 'abd' } }),
      'spec',
      'key api_token changed',
    ],
    [
      'one line of a file',
      configMap,
      object('ConfigMap', { data: { 'app.conf': 'a=1\nmax=100\n' } }),
      object('ConfigMap', { data: { 'app.conf': 'a=1\nmax=200\n' } }),
      'spec',
      'key app.conf: max=100 → max=200',
    ],
    [
      'one line with a password',
      configMap,
      object('ConfigMap', { data: { 'app.conf': 'a=1\npassword=100\n' } }),
      object('ConfigMap', { data: { 'app.conf': 'a=1\npassword=200\n' } }),
      'spec',
      'key app.conf changed',
    ],
    [
      'a finalizer',
      configMap,
      object('ConfigMap', {}, { finalizers: ['a/b', 'c/d'] }),
      object('ConfigMap', {}, { finalizers: ['c/d'] }),
      'metadata',
      'finalizer a/b removed',
    ],
    [
      'a label',
      configMap,
      object('ConfigMap'),
      object('ConfigMap', {}, { labels: { tier: 'web' } }),
      'metadata',
      'label tier=web added',
    ],
    [
      'an annotation',
      configMap,
      object('ConfigMap', {}, { annotations: { note: 'a' } }),
      object('ConfigMap', {}, { annotations: { note: 'b' } }),
      'metadata',
      'annotation note a → b',
    ],
    [
      'the revision annotation of a Deployment',
      deployment,
      object('Deployment', {}, { annotations: { 'deployment.kubernetes.io/revision': '1' } }),
      object(
        'Deployment',
        {},
        {
          annotations: { 'deployment.kubernetes.io/revision': '2' },
          managedFields: [entry('kube-controller-manager', '2026-01-01T00:00:00Z', {})],
        },
      ),
      'status',
      'annotation deployment.kubernetes.io/revision 1 → 2',
    ],
    [
      'only managedFields',
      configMap,
      object('ConfigMap', {}, { managedFields: [] }),
      object('ConfigMap', {}, { managedFields: [entry('a', '2026-01-01T00:00:00Z', {})] }),
      'none',
      'rewritten without a change',
    ],
    [
      'the storage version',
      '/registry/a.b/cs/x',
      { ...object('C'), apiVersion: 'a.b/v1alpha1' },
      { ...object('C'), apiVersion: 'a.b/v1' },
      'metadata',
      'stored as a.b/v1, was a.b/v1alpha1',
    ],
    [
      'a deletion request',
      deployment,
      object('Deployment'),
      object('Deployment', {}, { deletionTimestamp: '2026-01-01T00:00:00Z' }),
      'spec',
      'deletion requested',
    ],
    [
      'a condition',
      deployment,
      object('Deployment', { status: { conditions: [{ type: 'Available', status: 'True' }] } }),
      object('Deployment', { status: { conditions: [{ type: 'Available', status: 'False' }] } }),
      'status',
      'condition Available True → False',
    ],
    [
      'a phase',
      podKey,
      object('Pod', { status: { phase: 'Pending' } }, owned),
      object('Pod', { status: { phase: 'Running' } }, owned),
      'status',
      'phase Pending → Running',
    ],
    [
      'a crash',
      podKey,
      object('Pod', { status: { containerStatuses: [{ name: 'web', restartCount: 1 }] } }),
      object('Pod', { status: { containerStatuses: [{ name: 'web', restartCount: 2 }] } }),
      'status',
      'web restarts 1 → 2',
    ],
    [
      'a bound pod',
      podKey,
      object('Pod', { spec: {} }),
      object('Pod', { spec: { nodeName: 'n1' } }),
      'status',
      'nodeName unset → n1',
    ],
    [
      'an evicted pod of a controller',
      podKey,
      object('Pod', {}, owned),
      object('Pod', {}, { ...owned, deletionTimestamp: '2026-01-01T00:00:00Z' }),
      'status',
      'deletion requested',
    ],
    [
      'a cordoned node',
      '/registry/minions/n1',
      object('Node', { spec: {} }),
      object('Node', { spec: { unschedulable: true } }),
      'spec',
      'cordoned',
    ],
    [
      "a node's heartbeat",
      '/registry/minions/n1',
      object('Node', { status: { conditions: [{ type: 'Ready', lastHeartbeatTime: 'a' }] } }),
      object('Node', { status: { conditions: [{ type: 'Ready', lastHeartbeatTime: 'b' }] } }),
      'heartbeat',
      'conditions updated',
    ],
    [
      'a lease',
      '/registry/leases/ns/l',
      object('Lease', { spec: { holderIdentity: 'a', renewTime: '1' } }),
      object('Lease', { spec: { holderIdentity: 'a', renewTime: '2' } }),
      'heartbeat',
      'renewed by a',
    ],
    [
      'a lease with a new holder',
      '/registry/leases/ns/l',
      object('Lease', { spec: { holderIdentity: 'a' } }),
      object('Lease', { spec: { holderIdentity: 'b' } }),
      'metadata',
      'holder a → b',
    ],
    [
      'a released lease',
      '/registry/leases/ns/l',
      object('Lease', { spec: { holderIdentity: 'a' } }),
      object('Lease', { spec: { holderIdentity: '' } }),
      'metadata',
      'holder a → nobody',
    ],
    [
      'the acquisition of a released lease',
      '/registry/leases/ns/l',
      object('Lease', { spec: { holderIdentity: '' } }),
      object('Lease', { spec: { holderIdentity: 'b' } }),
      'metadata',
      'holder nobody → b',
    ],
    [
      'manually edited endpoints',
      '/registry/services/endpoints/ns/e',
      object('Endpoints', { subsets: [] }),
      object('Endpoints', { subsets: [{ addresses: [] }] }, editedManually),
      'spec',
      'subsets[0] added',
    ],
    [
      'an election record',
      '/registry/configmaps/ns/app-leader-election',
      object('ConfigMap'),
      object('ConfigMap', {}, { annotations: { l: '1' } }),
      'heartbeat',
      'annotation l added',
    ],
    [
      'an edit of configuration that is named like a lock',
      '/registry/configmaps/ns/deploy-lock',
      object('ConfigMap', { data: { frozen: 'false' } }),
      object('ConfigMap', { data: { frozen: 'true' } }),
      'spec',
      expect.stringContaining('frozen'),
    ],
    [
      'the renewal of a heartbeat',
      '/registry/configmaps/ns/agent-heartbeat',
      object('ConfigMap', { data: { zone: 'a', seen: '2026-01-01T00:00:00Z' } }),
      object('ConfigMap', { data: { zone: 'a', seen: '2026-01-01T00:00:10Z' } }),
      'heartbeat',
      expect.stringContaining('seen'),
    ],
    [
      'endpoints',
      '/registry/services/endpoints/ns/e',
      object('Endpoints', { subsets: [] }),
      object('Endpoints', { subsets: [{ addresses: [] }] }),
      'status',
      'subsets[0] added',
    ],
    [
      'the loss of the last endpoint',
      '/registry/services/endpoints/ns/e',
      object('Endpoints', { subsets: [{ addresses: [{ ip: '10.0.0.1' }] }] }),
      object('Endpoints'),
      'status',
      'subsets removed',
    ],
    [
      'the DELETE with which a kubelet confirms that a pod stopped',
      podKey,
      object('Pod', {}, { ...owned, deletionTimestamp: '2026-01-01T00:00:30Z', deletionGracePeriodSeconds: 30 }),
      object('Pod', {}, { ...owned, deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 }),
      'status',
      'grace period shortened',
    ],
  ])('summarises %s', (_name, key, before, after, significance, summary) => {
    expect(describeChange({ key, before, after })).toMatchObject({ op: 'update', significance, summary })
  })

  it('classifies identical bytes as none', () => {
    const same = object('ConfigMap', { data: { a: '1' } })
    expect(describeChange({ key: configMap, before: same, after: same })).toMatchObject({ significance: 'none' })
  })
})

describe('creates and deletes', () => {
  it.each<[string, Given, string, string]>([
    [
      'a Deployment',
      { key: deployment, after: object('Deployment', { spec: { replicas: 3, ...pod([container('w:1')]).spec } }) },
      'spec',
      'created, 3 replicas, image web: w:1',
    ],
    [
      'a ConfigMap',
      { key: configMap, after: object('ConfigMap', { data: { a: '1', b: '2' } }) },
      'spec',
      'created, 2 keys (a, b)',
    ],
    ['a pod of a controller', { key: podKey, after: object('Pod', {}, owned) }, 'status', 'created, owner web-5d4'],
    ['a bare pod', { key: podKey, after: object('Pod') }, 'spec', 'created'],
    [
      'an event',
      {
        key: '/registry/events/ns/e',
        after: object('Event', {
          type: 'Warning',
          reason: 'BackOff',
          message: 'again',
          count: 4,
          involvedObject: { kind: 'Pod', name: 'w' },
        }),
      },
      'heartbeat',
      'Warning BackOff of Pod w: again (×4)',
    ],
    [
      'a deleted pod of a controller',
      { key: podKey, before: object('Pod', {}, owned) },
      'status',
      'deleted, owner web-5d4',
    ],
    ['a deleted ConfigMap', { key: configMap, before: object('ConfigMap') }, 'spec', 'deleted'],
    ['a deleted lease', { key: '/registry/leases/ns/l' }, 'heartbeat', 'deleted'],
    [
      'an encrypted value',
      { key: configMap, after: 'k8s:enc:aescbc:v1:k:xx' },
      'spec',
      'encrypted value created, 22 B',
    ],
    [
      'an update with an unknown previous version',
      { key: configMap, after: object('ConfigMap'), unknown: true },
      'spec',
      'created or changed; no previous version is known',
    ],
  ])('summarises %s', (_name, given, significance, summary) => {
    expect(describeChange(given)).toMatchObject({ significance, summary })
  })
})

describe('endpoints', () => {
  const key = '/registry/endpointslices/shop/x'
  const slice = (endpoints: Json[], metadata: Json) => object('EndpointSlice', { endpoints }, metadata)
  const by = (manager: string, metadata: Json = {}) => ({
    managedFields: [entry(manager, '2026-01-01T00:00:00Z', {})],
    ...metadata,
  })
  const managedBy = (controller: string) => ({ labels: { 'endpointslice.kubernetes.io/managed-by': controller } })

  it.each<[string, Json, string]>([
    ['Lens', by('node-fetch'), 'spec'],
    ['a client library', by('OpenAPI-Generator', managedBy('cluster-admins')), 'spec'],
    ['curl', by('curl'), 'spec'],
    ['the control plane', by('kube-controller-manager', managedBy('endpointslice-controller.k8s.io')), 'status'],
    ['the control plane of K3s', by('k3s', managedBy('endpointslice-controller.k8s.io')), 'status'],
    ['a third-party controller', by('lighthouse', managedBy('lighthouse.acme.example')), 'status'],
    [
      'an election',
      by('provisioner', { annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } }),
      'heartbeat',
    ],
  ])('classifies a write by %s', (_writer, metadata, significance) => {
    const [before, after] = [slice([], metadata), slice([{ addresses: ['10.0.0.1'] }], metadata)]
    const changes = [{ after }, { before, after }, { before }, { after, unknown: true }]
    const found = changes.map((change) => describeChange({ key, ...change }).significance)
    expect(found).toEqual(changes.map(() => significance))
  })
})

describe('plain keys', () => {
  const key = '/app/checkout/settings'
  it.each<[string, Given, string, string]>([
    ['a create', { key, after: 'hello' }, 'spec', 'created, 5 B'],
    ['a delete', { key, before: 'hello' }, 'spec', 'deleted'],
    ['short text', { key, before: 'on', after: 'off' }, 'spec', 'on → off'],
    ['long text', { key, before: 'a'.repeat(100), after: 'b'.repeat(2048) }, 'spec', '100 B → 2.0 KiB'],
    ['text of equal size', { key, before: 'a'.repeat(100), after: 'b'.repeat(100) }, 'spec', 'changed, 100 B'],
    [
      'JSON',
      { key, before: '{"a":{"b":1},"c":[1]}', after: '{"a":{"b":2},"c":[1,3]}' },
      'spec',
      'a.b 1 → 2, c[1] unset → 3',
    ],
    ['reformatted JSON', { key, before: '{"a":1}', after: '{"a": 1}' }, 'spec', 'only the layout changed'],
    [
      'a credential in JSON',
      { key, before: '{"password":"a"}', after: '{"password":"b"}' },
      'spec',
      'password changed',
    ],
    ['a credential by its key', { key: '/app/db/password', before: 'a', after: 'b' }, 'spec', 'changed, 1 B'],
    ['an equal value', { key, before: 'a', after: 'a' }, 'none', 'rewritten without a change'],
    ['an expired lease', { key, before: 'a', wasLeased: true }, 'metadata', 'deleted, or its lease ended'],
    ['a leased key', { key, before: 'a', after: 'b', leaseId: 5n, wasLeased: true }, 'metadata', 'a → b'],
    ['a counter on a lease', { key, before: '1', after: '2', leaseId: 5n, wasLeased: true }, 'heartbeat', '1 → 2'],
    ['no previous value', { key, after: 'abc', unknown: true }, 'spec', 'changed, 3 B; the value before is not known'],
  ])('summarises %s', (_name, given, significance, summary) => {
    expect(describeChange(given)).toMatchObject({
      resource: given.key.startsWith('/app') ? '/app' : null,
      significance,
      summary,
    })
  })

  it('stores an empty value', () => {
    expect(describeChange({ key, after: '' })).toMatchObject({ op: 'create', value: Buffer.alloc(0) })
  })
})

describe('the writer and the write time', () => {
  const [early, late] = ['2026-01-01T00:00:00Z', '2026-01-01T00:01:00Z']
  const data = { 'f:data': { 'f:a': {} } }
  const status = { 'f:status': { 'f:phase': {} } }
  const version = (value: string, managedFields: Json[], phase = 'A') =>
    object('ConfigMap', { data: { a: value }, status: { phase } }, { managedFields })

  it.each<[string, Json, Json, string | null]>([
    [
      'the entry with a new time',
      version('1', [entry('helm', early, data), entry('kcm', early, status, 'status')]),
      version('2', [entry('helm', late, data), entry('kcm', early, status, 'status')]),
      'helm',
    ],
    [
      'a new entry',
      version('1', [entry('helm', early, data)]),
      version('2', [entry('helm', early, {}), entry('kubectl', late, data)]),
      'kubectl',
    ],
    [
      'field ownership, for writes in the same second',
      version('1', [entry('helm', late, data), entry('kcm', late, status, 'status')]),
      version('1', [entry('helm', late, data), entry('kcm', late, status, 'status')], 'B'),
      'kcm',
    ],
    [
      'no entry, if a manager only lost a field',
      version('1', [entry('helm', late, data)]),
      object('ConfigMap', { status: { phase: 'A' } }, { managedFields: [entry('helm', late, {})] }),
      null,
    ],
    ['no entry, without managedFields', version('1', []), version('2', []), null],
    ['no entry, if all are merged', version('1', []), version('2', [entry('ancient-changes', late, data)]), null],
  ])('finds the manager from %s', (_name, before, after, manager) => {
    expect(describeChange({ key: configMap, before, after }).manager).toBe(manager)
  })

  const soon = '2026-01-01T00:00:05Z'
  const managed = (time: string) => object('Pod', {}, { managedFields: [entry('helm', time, data)] })
  const created = (rest: Json = {}, metadata: Json = {}) =>
    object('Pod', rest, { creationTimestamp: early, ...metadata })
  const deleting = { deletionTimestamp: '2026-01-01T00:00:40Z', deletionGracePeriodSeconds: 30 }
  const maintenance = (startTime: string) => ({ ...created({ status: { startTime } }), apiVersion: 'acme.example/v1' })

  it.each<[string, Json | null, Json | string, { at: string; stamped: boolean } | null]>([
    ['a create is stamped', null, created({ status: { startTime: late } }), { at: early, stamped: true }],
    ['an update is stamped', managed(early), managed(late), { at: late, stamped: true }],
    ['an earlier new stamp still counts', managed(late), managed(soon), { at: soon, stamped: true }],
    [
      'a deletion is dated one grace period before its timestamp',
      created(),
      created({}, deleting),
      { at: '2026-01-01T00:00:10Z', stamped: true },
    ],
    [
      'without a new stamp, the known time fields of a built-in kind count',
      created({ status: { startTime: early, nextTime: early } }),
      created({ status: { startTime: soon, nextTime: late } }),
      { at: soon, stamped: false },
    ],
    ['the startTime of a custom resource is ignored', maintenance(early), maintenance(late), null],
    [
      'unchanged times are ignored',
      created({ status: { startTime: late } }),
      created({ status: { startTime: late } }),
      null,
    ],
    ['a plain value has no time', null, 'x', null],
  ])('infers the write time: %s', (_name, before, after, expected) => {
    const { written } = describeChange({ key: podKey, before, after })
    expect(written).toEqual(expected === null ? null : { ms: Date.parse(expected.at), stamped: expected.stamped })
  })
})
