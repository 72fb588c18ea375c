// @module-tag slow

import { describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { builtInNamed } from '@/lib/alerts/builtin'
import { explainWidening, isWidening } from '@/lib/alerts/evaluation/rbacChanges'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { quoted, quoting } from '@/tests/support/alerts/sentTexts'
import { feedHistory } from '@/tests/support/history/feedHistory'
import { replayedCluster } from '@/tests/support/history/replayedCluster'
import { scriptedWrites } from '@/tests/support/history/scriptedWrites'

const startMs = Date.UTC(2030, 0, 1)
const apiVersion = 'rbac.authorization.k8s.io/v1'
const ada = { manager: 'kubectl', user: 'ada@example.com' }
const ben = { manager: 'kubectl', user: 'ben@example.com' }
const controller = {
  manager: 'clusterrole-aggregation-controller',
  user: 'system:serviceaccount:kube-system:clusterrole-aggregation-controller',
}
const kinds = {
  namespaces: 'Namespace',
  'apiextensions.k8s.io': 'CustomResourceDefinition',
  roles: 'Role',
  clusterroles: 'ClusterRole',
  rolebindings: 'RoleBinding',
  clusterrolebindings: 'ClusterRoleBinding',
}
const allowing = (resource: string, more = {}) => ({
  rules: [{ apiGroups: [''], resources: [resource], verbs: ['get'], ...more }],
})
const labelled = (labels: object) => ({ metadata: { labels } })
const selecting = (matchLabels: object) => ({ aggregationRule: { clusterRoleSelectors: [{ matchLabels }] } })
const binding = (role: string, ...subjects: string[]) => ({
  roleRef: { kind: role.split(' ')[0], name: role.split(' ')[1] },
  subjects: subjects.map((subject) => ({ kind: subject.split(' ')[0], name: subject.split(' ')[1] })),
})
const builtIn = labelled({ 'kubernetes.io/bootstrapping': 'rbac-defaults' })
const viewers = {
  'clusterroles/view': { ...builtIn, ...selecting({ to: 'view' }) },
  'clusterroles/reader': allowing('secrets'),
  'clusterrolebindings/staff': binding('ClusterRole view', 'Group staff'),
}

/** Each write creates or patches the object with that ID, or deletes it. */
async function explained(reader, cluster, change) {
  const { gains, ...details } = await explainWidening(reader, cluster, change)
  return { ...details, gains: await quoted({ reader }, cluster, gains) }
}

async function recorded(
  existing: object,
  writes: [id: string, fields: object | null, writer?: object][],
  audited = false,
  rule = builtInNamed('RBACWidened').rule,
) {
  const script = scriptedWrites(startMs - 600_000)
  function write(id: string, fields: object | null, writer = ada) {
    const key = `/registry/${id}`
    const object = { apiVersion, kind: kinds[id.split('/')[0]], ...fields }
    if (fields === null) script.remove(key, writer.user)
    else if (script.get(key)) script.patch(key, fields, writer)
    else script.create(key, object, writer, id.startsWith('role'))
  }
  for (const [id, fields] of Object.entries(existing)) write(id, fields, { manager: 'setup' })
  const setup = script.writes.splice(0)
  script.atMs = startMs + 5_000
  for (const entry of writes) {
    write(...entry)
    script.atMs += 2_000
  }
  const rules = [rule]
  const replay = await replayedCluster({
    setup,
    startMs,
    writes: script.writes,
    rules,
    audit: audited ? script.audit : undefined,
  })
  const run = () => replay.runUntil(script.atMs + 60_000, audited ? 1_000 : 20_000)
  return {
    ...replay,
    async summaries(options?) {
      await run()
      return (await replay.fired(options)).map(({ summary }) => summary)
    },
    async lastChange() {
      await run()
      return (await replay.reader.changes(replay.cluster, {}, { order: 'desc', limit: 1, after: null }))[0]
    },
  }
}

const summariesOf = async (...given: Parameters<typeof recorded>) => (await recorded(...given)).summaries()

describe('a write that gives a subject something new', () => {
  it('is reported once for a label, with the subjects of the roles that aggregate it', async () => {
    const writes = [
      ['clusterroles/reader', labelled({ to: 'view' })],
      ['clusterroles/view', allowing('secrets'), controller],
    ]
    expect(await summariesOf(viewers, writes)).toEqual([
      expect.stringMatching(
        /^prod: ClusterRole reader grants more permissions: .+\. Group staff gained get on secrets cluster-wide through ClusterRole view\.$/,
      ),
    ])
  })

  it('is reported once for a selector of a built-in role', async () => {
    const existing = { ...viewers, 'clusterroles/nodes': { ...allowing('nodes'), ...labelled({ team: 'a' }) } }
    const writes = [
      ['clusterroles/view', selecting({ team: 'a' })],
      ['clusterroles/view', allowing('nodes'), controller],
    ]
    expect(await summariesOf(existing, writes)).toEqual([
      expect.stringContaining('Group staff gained get on nodes cluster-wide.'),
    ])
  })

  it('is reported for a role that a binding already refers to', async () => {
    const existing = {
      'roles/shop/local': allowing('pods'),
      'rolebindings/shop/ci': binding('Role local', 'ServiceAccount ci'),
    }
    const writes = [
      ['roles/shop/local', null],
      ['roles/shop/local', allowing('secrets')],
    ]
    expect(await summariesOf(existing, writes)).toEqual([
      expect.stringContaining('ServiceAccount shop/ci gained get on secrets in namespace shop.'),
    ])
  })

  it('is found through a cycle of aggregation', async () => {
    const existing = {
      ...viewers,
      'clusterroles/view': { ...labelled({ to: 'loop' }), ...selecting({ to: 'view' }) },
      'clusterroles/loop': { ...labelled({ to: 'view' }), ...selecting({ to: 'loop' }) },
    }
    expect(await summariesOf(existing, [['clusterroles/reader', labelled({ to: 'loop' })]])).toEqual([
      expect.stringContaining('Group staff gained get on secrets'),
    ])
  })

  it("gives the controller's copy the author of its cause, unless it is no copy", async () => {
    const existing = {
      ...viewers,
      'clusterroles/view': selecting({ to: 'view' }),
      'clusterroles/other': allowing('pods'),
    }
    const writes = [
      // Changes wait for their authors only once the audit log is connected.
      ['clusterroles/other', labelled({ team: 'a' }), ben],
      ['clusterroles/reader', labelled({ to: 'view' }), ada],
      ['clusterroles/other', labelled({ team: 'b' }), ben],
      ['clusterroles/view', allowing('secrets'), controller],
      ['clusterroles/view', allowing('nodes'), { ...ben, manager: controller.manager }],
    ]
    const { summaries, fired } = await recorded(existing, writes, true)
    await summaries()
    const alerts = (await fired()).sort((a, b) => Number(a.labels.revision) - Number(b.labels.revision))
    expect(alerts.map(({ labels, annotations }) => [labels.name, annotations.change_author])).toEqual([
      ['reader', ada.user],
      ['view', ada.user],
      ['view', ben.user],
    ])
  })
})

describe('a custom resource in the role of a RoleBinding', () => {
  const defined = (plural: string, scope: string) => ({
    [`apiextensions.k8s.io/customresourcedefinitions/${plural}.cert-manager.io`]: {
      apiVersion: 'apiextensions.k8s.io/v1',
      spec: { group: 'cert-manager.io', names: { plural }, scope },
    },
  })
  const resources = ['clusterissuers', 'clusterissuers/status', 'issuers']
  const role = { 'clusterroles/certs': { rules: [{ apiGroups: ['cert-manager.io'], resources, verbs: ['get'] }] } }
  const definitions = { ...defined('clusterissuers', 'Cluster'), ...defined('issuers', 'Namespaced') }
  const bind = (id: string) => [[id, binding('ClusterRole certs', 'Group staff')]]
  const onlyIssuers = [
    expect.stringContaining('Group staff gained get on issuers (cert-manager.io) in namespace shop.'),
  ]

  it('is no gain if its definition is cluster-scoped', async () => {
    expect(await summariesOf({ ...role, ...definitions }, bind('rolebindings/shop/certs'))).toEqual(onlyIssuers)
  })

  it('is no gain if only discovery says so', async () => {
    const { writer, cluster, ownership, summaries } = await recorded(role, bind('rolebindings/shop/certs'))
    const served = { apiVersion: 'cert-manager.io/v1', kind: 'ClusterIssuer', namespaced: false, shortNames: [] }
    await writer.saveApiResources(cluster, ownership, [{ ...served, resource: 'clusterissuers.cert-manager.io' }])
    expect(await summaries()).toEqual(onlyIssuers)
  })

  it('is a gain of a ClusterRoleBinding', async () => {
    expect(await summariesOf({ ...role, ...definitions }, bind('clusterrolebindings/certs'))).toEqual([
      expect.stringContaining('clusterissuers'),
    ])
  })
})

it('follows a deletion that is stored after higher revisions', async () => {
  const history = await feedHistory()
  function write(resource: string, name: string, fields: object | null) {
    const value =
      fields && Buffer.from(JSON.stringify({ apiVersion, kind: kinds[resource], metadata: { name }, ...fields }))
    return { ...history.write({ resource, name, value, op: fields ? 'create' : 'delete' }), epoch: 1 }
  }
  const early = [
    write('roles', 'old', allowing('secrets')),
    write('rolebindings', 'old', binding('Role old', 'User ada')),
    write('rolebindings', 'new', binding('Role new', 'User ada')),
  ]
  const late = write('rolebindings', 'old', null)
  const created = write('roles', 'new', allowing('secrets'))
  await history.append([...early, created])
  expect(await isWidening(history.reader, history.cluster, created)).toBe(false)
  await history.appendLate([late])
  expect(await isWidening(history.reader, history.cluster, created)).toBe(true)
})

it.each([
  ['a label that no role selects', viewers, { 'clusterroles/reader': labelled({ team: 'a' }) }],
  ['a role without a binding', viewers, { 'roles/shop/local': allowing('secrets') }],
  [
    'a role whose binding is in another namespace',
    { 'rolebindings/ops/ci': binding('Role local', 'User ada') },
    { 'roles/shop/local': allowing('secrets') },
  ],
  [
    'a permission that every user has',
    { ...viewers, 'clusterrolebindings/all': binding('ClusterRole reader', 'Group system:authenticated') },
    { 'clusterroles/reader': labelled({ to: 'view' }) },
  ],
  [
    'a URL in a namespace',
    { 'rolebindings/shop/ci': binding('ClusterRole urls', 'User ada') },
    { 'clusterroles/urls': { rules: [{ nonResourceURLs: ['/metrics'], verbs: ['get'] }] } },
  ],
])('is silent about %s', async (_, existing, writes) => {
  expect(await summariesOf(existing, Object.entries(writes))).toEqual([])
})

describe('a message', () => {
  const uuid = '123e4567-e89b-12d3-a456-426614174000'
  const tokens = ['ghp_Zx81kQ7vB2nM4pL9wR3tY6uA5sD0fG8hJ1cE', uuid]

  it.each(tokens)('has no token such as %s, and says when it is cut', async (token) => {
    const users = Array.from({ length: 100 }, (_, at) => `User person-${at}@example.com`)
    const rules = Array.from({ length: 100 }, (_, at) => ({ apiGroups: [`g${at}`], resources: ['r'], verbs: ['get'] }))
    const existing = {
      ...viewers,
      'clusterroles/reader': { rules: [...rules, ...allowing('secrets', { resourceNames: [token] }).rules] },
      'clusterrolebindings/staff': binding('ClusterRole view', `User ${token}`, ...users),
    }
    const [summary] = await summariesOf(existing, [['clusterroles/reader', labelled({ to: 'view' })]])
    expect(summary).toMatch(
      /User …, User person-0@example.com, .* gained get on secrets named …, .*The list is truncated\.$/,
    )
    expect(summary).not.toContain(token)
    expect(summary.length).toBeLessThan(800)
  })

  it('has no UUID that is part of a name, but has an ordinary name', async () => {
    const existing = {
      ...viewers,
      'clusterroles/reader': allowing('secrets', { resourceNames: ['shop-tls', `key-${uuid}`] }),
      'clusterrolebindings/staff': binding('ClusterRole view', `User oidc:${uuid}`),
    }
    const [summary] = await summariesOf(existing, [['clusterroles/reader', labelled({ to: 'view' })]])
    expect(summary).not.toContain(uuid)
    expect(summary).toMatch(/User oidc:… gained get on secrets named .*shop-tls/)
  })

  it('has no control character', async () => {
    const writes = [['clusterrolebindings/odd', binding('ClusterRole reader', 'User a\u0000b')]]
    expect(await summariesOf(viewers, writes)).toEqual([expect.stringContaining('User a\ufffdb gained')])
  })

  it('shows the viewer of a namespace no name from outside it', async () => {
    const existing = {
      'clusterroles/reader': allowing('secrets', { resourceNames: ['outside-secret'] }),
      'rolebindings/ops/other': binding('ClusterRole reader', 'User outside-user'),
    }
    const writes = [
      ['rolebindings/shop/ci', binding('ClusterRole reader', 'User ada')],
      ['clusterroles/reader', allowing('pods', { resourceNames: ['outside-pod'] })],
    ]
    const { summaries, reader } = await recorded(existing, writes)
    expect((await summaries()).join()).toContain('outside-user')
    const limited = limitedReader(quoting(reader), { role: 'viewer', clusters: null, namespaces: ['shop'] })
    const alerts = await limited.alerts({}, { limit: 10, after: null })
    expect(alerts.map(({ summary }) => summary)).toEqual([
      expect.stringContaining('User ada gained get on secrets named …'),
    ])
    expect(JSON.stringify(alerts, (_, value) => (typeof value === 'bigint' ? '' : value))).not.toContain('outside')
  })
})

describe('with objects that are not known', () => {
  const gap = (...keyPrefixes: string[]) => ({
    gaps: [{ epoch: 1, kind: 'lost', fromRevision: 1n, toRevision: 99n, keyPrefixes }],
  })
  const scope = (lists: object) => (row) => ({
    epochs: [
      { ...row.epochs[0], scope: { include: [], exclude: [], namespaces: [], excludeNamespaces: [], ...lists } },
    ],
  })
  const status = (fields: object) => (row) => ({
    snapshot: { ...row.snapshot, document: { ...row.snapshot.document, ...fields } },
  })
  const unknownGains = 'Who gained what is unknown, because not all roles and bindings are known.'
  const resource = 'rolebindings.rbac.authorization.k8s.io'
  const outdatedSince = (atMs: number) =>
    status({ outdatedResources: [{ resource, reason: 'behind', asOf: new Date(atMs).toISOString() }] })
  const forbidden = (name: string) =>
    status({ unreadable: [{ resource: name, reason: 'forbidden', since: new Date(startMs).toISOString() }] })

  it.each([
    ['a gap of the bindings', () => gap('/registry/rolebindings/'), true, true],
    ['a gap of the cluster-wide bindings', () => gap('/registry/clusterrolebindings/'), true, true],
    ['a gap of Pods', () => gap('/registry/pods/'), false, false],
    ['a scope without the bindings', scope({ exclude: ['/registry/rolebindings/'] }), true, true],
    ['a scope without another namespace', scope({ excludeNamespaces: ['ops'] }), false, true],
    ['a scope without Events', scope({ exclude: ['/registry/events/'] }), false, false],
    ['forbidden bindings', forbidden(resource), true, true],
    ['forbidden bindings of another namespace', forbidden(`ops/${resource}`), false, true],
    ['bindings that were outdated', outdatedSince(startMs), true, true],
    ['bindings that became outdated later', outdatedSince(startMs + 60_000), false, false],
  ])('judges a new role despite %s', async (_, fieldsOf, reportsRole, reportsClusterRole) => {
    for (const [id, isReported] of [
      ['roles/shop/local', reportsRole],
      ['clusterroles/new', reportsClusterRole],
    ]) {
      const { reader, cluster, lastChange } = await recorded(viewers, [[id, allowing('secrets')]])
      const change = await lastChange()
      const row = await reader.cluster(cluster.name)
      const blind = { ...reader, cluster: async () => ({ ...row, ...fieldsOf(row) }) }
      expect(await isWidening(blind, cluster, change), id).toBe(isReported)
      if (isReported)
        expect(await explained(blind, cluster, change)).toEqual({ qualifier: 'possibly ', gains: unknownGains })
    }
  })

  it('reports a new role if retention has removed the state, or a binding cannot be decoded', async () => {
    const { reader, cluster, lastChange } = await recorded(viewers, [['clusterroles/new', allowing('secrets')]])
    const change = await lastChange()
    const horizons = async () => [{ epoch: 1, class: 'configuration', revision: change.revision, atMs: startMs }]
    async function valueAt(...at) {
      const row = await reader.valueAt(...at)
      return row?.resource === 'clusterrolebindings' ? { ...row, value: Buffer.from('k8s:enc:aescbc:v1:key1:x') } : row
    }
    expect(await isWidening(reader, cluster, change)).toBe(false)
    expect(await isWidening({ ...reader, horizons }, cluster, change)).toBe(true)
    expect(await isWidening({ ...reader, valueAt }, cluster, change)).toBe(true)
  })

  it.each([
    ['a label that no selector mentions', labelled({ 'helm.sh/chart': 'x-2' }), false],
    ['a label that a selector matches by value', labelled({ to: 'other' }), true],
    ['a label in an expression of a selector', labelled({ tier: 'a' }), true],
    ['a label for aggregation', labelled({ 'example.com/aggregate-to-monitoring': 'true' }), true],
    ['a label and a selector', { ...labelled({ 'helm.sh/chart': 'x-2' }), ...selecting({ team: 'a' }) }, true],
  ])('judges %s during a gap of the ClusterRoles', async (_, fields, isReported) => {
    const clusterRoleSelectors = [{ matchExpressions: [{ key: 'tier', operator: 'Exists' }] }]
    const existing = { ...viewers, 'clusterroles/tiers': { aggregationRule: { clusterRoleSelectors } } }
    const { reader, cluster, lastChange } = await recorded(existing, [['clusterroles/reader', fields]])
    const change = await lastChange()
    const row = await reader.cluster(cluster.name)
    const blind = { ...reader, cluster: async () => ({ ...row, ...gap('/registry/clusterroles/') }) }
    expect(await isWidening(blind, cluster, change)).toBe(isReported)
  })

  it('is silent about an encrypted write', async () => {
    const history = await feedHistory()
    const value = Buffer.from('k8s:enc:aescbc:v1:key1:x')
    const change = { ...history.write({ resource: 'roles', name: 'local', value, op: 'create' }), epoch: 1 }
    await history.append([change])
    expect(await isWidening(history.reader, history.cluster, change)).toBe(false)
  })

  it.each([
    ['clusterrolebindings/new', binding('ClusterRole cluster-admin', 'User ada'), 'new grants'],
    ['clusterroles/reader', labelled({ to: 'view' }), 'reader possibly grants'],
    ['clusterroles/view', selecting({ team: 'a' }), 'view possibly grants'],
  ])('reports a write to %s although every read of a role fails', async (id, fields, verdict) => {
    const { reader, summaries } = await recorded(viewers, [[id, fields]])
    const { valueAt } = reader
    reader.valueAt = (...at) =>
      Buffer.from(at[2]).toString().endsWith('clusterroles/view')
        ? Promise.reject(new Error('damaged'))
        : valueAt(...at)
    expect(await summaries({ log() {} })).toEqual([
      expect.stringMatching(`${verdict} more permissions: .*Who gained what is not available.$`),
    ])
  })

  it.each([
    [
      'a grant',
      labelled({ to: 'view' }),
      [expect.stringMatching(/reader grants .* Group staff gained get on secrets/)],
    ],
    ['a harmless label', labelled({ team: 'a' }), []],
  ])('judges %s exactly if a read fails only once', async (_, fields, expected) => {
    const { reader, summaries } = await recorded(viewers, [['clusterroles/reader', fields]])
    const { valueAt } = reader
    let failures = 0
    reader.valueAt = (...at) =>
      Buffer.from(at[2]).toString().endsWith('clusterroles/view') && failures++ === 0
        ? Promise.reject(new Error('busy'))
        : valueAt(...at)
    expect(await summaries()).toEqual(expected)
    expect(failures).toBeGreaterThan(1)
  })

  it('does not tell the viewer of a namespace that a binding to a hidden ClusterRole grants nothing', async () => {
    const writes = [['rolebindings/shop/ci', binding('ClusterRole reader', 'User ada')]]
    const { reader, cluster, lastChange } = await recorded(viewers, writes)
    const limited = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
    expect(await explained(limited, cluster, await lastChange())).toEqual({ qualifier: '', gains: unknownGains })
  })

  it.each(['ClusterRole', 'Role'])('says that the %s of a binding does not exist, if that is known', async (kind) => {
    const writes = [['rolebindings/shop/ci', binding(`${kind} secrets-reader`, 'User jane')]]
    const { reader, cluster, lastChange } = await recorded(viewers, writes)
    const change = await lastChange()
    expect((await explained(reader, cluster, change)).gains).toBe(
      `No subject can do more yet. The ${kind} secrets-reader does not exist.`,
    )
    const row = { ...(await reader.cluster(cluster.name)), ...gap(`/registry/${kind.toLowerCase()}s/`) }
    expect((await explained({ ...reader, cluster: async () => row }, cluster, change)).gains).toBe(unknownGains)
  })

  it.each([
    ['get', '', 'nodes/proxy', false],
    ['*', 'storage.k8s.io', 'storageclasses', false],
    ['get', '', 'namespaces', true],
    ['get', 'longhorn.io', 'nodes', true],
    ['get', '*', 'nodes', true],
    ['bind', 'rbac.authorization.k8s.io', 'clusterroles', true],
  ])('judges whether a RoleBinding grants %s in the group "%s" on %s', async (verb, group, resource, isGranted) => {
    const existing = { 'clusterroles/addon': allowing(resource, { apiGroups: [group], verbs: [verb] }) }
    const [summary] = await summariesOf(existing, [
      ['rolebindings/shop/devs', binding('ClusterRole addon', 'Group devs')],
    ])
    expect(summary).toContain(isGranted ? 'Group devs gained' : 'No subject can do more yet.')
  })

  it('says that a binding to a known ClusterRole adds nothing', async () => {
    expect(await summariesOf(viewers, [['rolebindings/shop/ci', binding('ClusterRole view', 'User ada')]])).toEqual([
      expect.stringContaining('No subject can do more yet.'),
    ])
  })

  it('reports a role that is too large to compare as a suspicion', async () => {
    const names = Array.from({ length: 300 }, (_, at) => `n${at}`)
    const existing = { ...viewers, 'clusterroles/reader': allowing('pods', { verbs: names, resources: names }) }
    expect(await summariesOf(existing, [['clusterroles/reader', labelled({ to: 'view' })]])).toEqual([
      expect.stringMatching(/reader possibly grants more permissions: .* too large to compare\.$/),
    ])
  })
})

describe('a write under the field manager of the API server', () => {
  const grant = { ...builtIn, ...binding('ClusterRole reader', 'User eve') }
  const oldCluster = { ...viewers, 'namespaces/kube-system': {} }
  const manager = 'kube-apiserver'

  it.each([
    ['without an audit log', undefined, 1],
    ['by another user', 'eve', 1],
    ['by the API server', 'system:apiserver', 0],
  ])('is judged %s', async (_, user, count) => {
    const writes = [
      ['roles/shop/first', null, ada],
      ['clusterrolebindings/system:reader', grant, { manager, user }],
    ]
    const summaries = await summariesOf({ ...oldCluster, 'roles/shop/first': {} }, writes, user !== undefined)
    expect(summaries).toEqual(Array(count).fill(expect.stringContaining('User eve gained get on secrets')))
  })

  it.each([
    ['is not reported if nobody has the role', {}, 0],
    ['is reported if somebody has it', { 'clusterrolebindings/old': binding('ClusterRole system:old', 'User eve') }, 1],
  ])('that widens a built-in role %s', async (_, bindings, count) => {
    const existing = { ...oldCluster, 'clusterroles/system:old': { ...builtIn, ...allowing('pods') }, ...bindings }
    expect(await summariesOf(existing, [['clusterroles/system:old', allowing('nodes'), { manager }]])).toHaveLength(
      count,
    )
  })

  it('is not reported while a cluster is created, unless it is an update', async () => {
    const writes = [
      ['clusterrolebindings/system:reader', grant, { manager }],
      ['namespaces/kube-system', {}, { manager }],
      ['clusterrolebindings/system:reader', binding('ClusterRole reader', 'User ben'), { manager }],
    ]
    expect(await summariesOf(viewers, writes)).toEqual([expect.stringContaining('User ben gained')])
  })
})

describe('the gains of a stored alert', () => {
  const secretSubject = 'kilo-canary'
  const fingerprintKey = Buffer.alloc(32, 1)

  it.each([
    ['the bindings', { resources: ['clusterrolebindings'] }, true],
    ['one binding', { keyPrefixes: ['/registry/clusterrolebindings/staff'] }, true],
    ['their subjects', { paths: [{ resource: 'clusterrolebindings', path: 'subjects' }] }, true],
    ['their role', { paths: [{ resource: 'clusterrolebindings', path: 'roleRef.name' }] }, true],
    ['their annotations', { paths: [{ resource: 'clusterrolebindings', path: 'metadata.annotations' }] }, false],
    ['ConfigMaps', { resources: ['configmaps'] }, false],
  ])('are hidden and purged by a later rule for %s: %j', async (_, redact, isHidden) => {
    const existing = { ...viewers, 'clusterrolebindings/staff': binding('ClusterRole view', `Group ${secretSubject}`) }
    const { reader, summaries, databaseUrl } = await recorded(existing, [
      ['clusterroles/reader', labelled({ to: 'view' })],
    ])
    expect(await summaries()).toEqual([expect.stringContaining(secretSubject)])
    const clusters = [{ name: 'prod', kubernetesPrefixes: ['/registry'], redact: redactOf({ redact }, String) }]
    const showsSubject = async (from) =>
      JSON.stringify(await quoting(from).alertHistory({}, { limit: 10, beforeSeq: null }), (_name, value) =>
        typeof value === 'bigint' ? String(value) : value,
      ).includes(secretSubject)
    expect(await showsSubject(maskedReader(reader, clusters, fingerprintKey))).toBe(!isHidden)

    const { signal } = new AbortController()
    await purgeHistory({
      secretKeys: [Buffer.alloc(32, 8)],
      settings: { databaseUrl, clusters },
      fingerprintKey,
      apply: true,
      signal,
    })
    expect(await showsSubject(reader)).toBe(!isHidden)
  })

  it.each([
    ['clusterrolebindings', true],
    ['configmaps', false],
  ])('are hidden and purged in an earlier transition by a rule for %s: %j', async (resource, isHidden) => {
    const existing = {
      ...viewers,
      'clusterroles/edit': { ...builtIn, ...selecting({ also: 'edit' }) },
      'clusterrolebindings/editors': binding('ClusterRole edit', `Group ${secretSubject}`),
    }
    const pause = Array.from({ length: 90 }, (_, index) => [`clusterroles/unused-${index}`, {}])
    const writes = [
      ['clusterroles/reader', allowing('nodes')],
      ['clusterroles/reader', labelled({ also: 'edit' })],
      ...pause,
      ['clusterroles/reader', labelled({ to: 'view' })],
      ...pause,
    ]
    const burstRule = { ...builtInNamed('RBACWidened').rule, thresholds: [{ severity: 'warning', value: 1, forMs: 0 }] }
    const { reader, summaries, databaseUrl } = await recorded(existing, writes, false, burstRule)
    const transitionsOf = (from) => quoting(from).alertHistory({}, { limit: 10, beforeSeq: null })
    const showsSubject = async (from) =>
      (await transitionsOf(from)).some(({ summary }) => summary.includes(secretSubject))
    expect(await summaries()).toEqual([expect.not.stringContaining(secretSubject)])
    expect(await showsSubject(reader)).toBe(true)
    const redact = redactOf({ redact: { resources: [resource] } }, String)
    const clusters = [{ name: 'prod', kubernetesPrefixes: ['/registry'], redact }]
    expect(await showsSubject(maskedReader(reader, clusters, fingerprintKey))).toBe(!isHidden)

    const { signal } = new AbortController()
    await purgeHistory({
      secretKeys: [Buffer.alloc(32, 8)],
      settings: { databaseUrl, clusters },
      fingerprintKey,
      apply: true,
      signal,
    })
    expect(await showsSubject(reader)).toBe(!isHidden)
  })
})

it("reads 10,000 bindings once during an operator's installation", { timeout: 120_000 }, async () => {
  const tenants = Array.from({ length: 10_000 }, (_, at) => [
    `rolebindings/tenant-${at}/viewer`,
    binding('ClusterRole view', `User owner-${at}`),
  ])
  const writes = Array.from({ length: 10 }, (_, at) => [
    [`clusterroles/operator-${at}`, allowing(`widgets${at}`)],
    [`clusterroles/operator-${at}`, labelled({ to: 'view' })],
    // Every viewer already has this, which takes a look at all of them to find out.
    [`clusterroles/again-${at}`, { ...allowing('secrets'), ...labelled({ to: 'view' }) }],
    [`clusterroles/again-${at}`, null],
  ]).flat()
  const existing = {
    ...viewers,
    'clusterrolebindings/all': binding('ClusterRole reader', 'Group system:authenticated'),
    ...Object.fromEntries(tenants),
  }
  const { reader, summaries } = await recorded(existing, writes)
  const { valueAt } = reader
  let reads = 0
  reader.valueAt = (...at) => {
    reads++
    return valueAt(...at)
  }
  expect(await summaries()).toEqual(
    Array(10).fill(expect.stringMatching(/Group staff gained get on widgets.*The list is truncated\.$/)),
  )
  expect(reads).toBeGreaterThan(10_000)
  expect(reads).toBeLessThan(11_000)
})
