import { writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import path from 'node:path'
import { etcdBinary } from '../etcd/etcdBinaries'
import { etcdctlEvents, etcdctlState, headRevision } from '../etcd/etcdOracle'
import { seededRandom } from '../generators/seededRandom'
import type { RbacRecording, RbacStep } from '../history/rbacRecording'
import { until } from '../until'
import type { ControlPlane } from './controlPlane'

/** Makes random changes to RBAC, and asks the API server after each what a fixed set of users can do. */

export const rbacUser = 'rbac-tester'
const group = 'rbac.authorization.k8s.io'
const namespaces = ['shop', 'ops']
const leafRoles = ['leaf-1', 'leaf-2', 'leaf-3', 'leaf-4']
const aggregatedRoles = ['bundle-1', 'bundle-2']
const builtInRoles = ['view', 'edit', 'admin']
const subjects = [
  { kind: 'User', name: 'ada' },
  { kind: 'User', name: 'ben' },
  { kind: 'Group', name: 'staff' },
  { kind: 'ServiceAccount', namespace: 'shop', name: 'ci' },
  { kind: 'Group', name: 'system:serviceaccounts:shop' },
]
const accountGroups = ['system:serviceaccounts', 'system:serviceaccounts:shop']
/** Each subject has a user who gets nothing from the others, so every gain changes an answer. */
const users = [
  { user: 'ada', groups: [], namedAs: ['User ada'] },
  { user: 'ben', groups: [], namedAs: ['User ben'] },
  { user: 'cy', groups: ['staff'], namedAs: ['Group staff'] },
  { user: 'system:serviceaccount:shop:other', groups: accountGroups, namedAs: ['Group system:serviceaccounts:shop'] },
  {
    user: 'system:serviceaccount:shop:ci',
    groups: accountGroups,
    namedAs: ['ServiceAccount shop/ci', 'Group system:serviceaccounts:shop'],
  },
]
const resources = ['secrets', 'nodes', 'pods']
// Only a wildcard allows the last verb.
const questions = users.flatMap((user) =>
  ['get', 'delete', 'approve'].flatMap((verb) =>
    resources.flatMap((resource) => ['', ...namespaces].map((namespace) => ({ ...user, verb, resource, namespace }))),
  ),
)
// Only the leaves have these labels, because the controller never settles on a cycle.
const selectors = [
  { matchLabels: { team: 'a' } },
  { matchExpressions: [{ key: 'team', operator: 'In', values: ['b'] }] },
  {
    matchExpressions: [
      { key: 'team', operator: 'Exists' },
      { key: 'blocked', operator: 'DoesNotExist' },
    ],
  },
]

interface Target {
  readonly resource: string
  readonly namespace?: string
  readonly name: string
}

export async function recordRandomRbac(plane: ControlPlane, seed: number, count: number): Promise<RbacRecording> {
  const api = clientOf(plane)
  try {
    for (const name of namespaces) await plane.kubectl(['create', 'namespace', name])
    const awaitAuthorizer = await authorizerBarrier(api)
    await awaitAggregation(api)
    const first = await headRevision(plane.etcd)
    const change = randomChanges(api, seededRandom(seed))
    const steps: RbacStep[] = []
    let allowed = await Promise.all(questions.map(api.isAllowed))
    while (steps.length < count) {
      const author = `author-${steps.length}`
      const { target, action } = await change(author)
      if (target.resource === 'clusterroles') await awaitAggregation(api)
      const through = await awaitAuthorizer(target.resource)
      const answers = await Promise.all(questions.map(api.isAllowed))
      const gained = questions.filter((_, at) => answers[at] && !allowed[at])
      allowed = answers
      steps.push({
        action: `${action} ${target.resource}/${target.name}`,
        author,
        through,
        gained: gained.map(({ user, verb, resource, namespace }) => `${user} ${verb} ${resource} ${namespace}`.trim()),
        gainers: [...new Set(gained.map(({ namedAs }) => namedAs))],
      })
    }
    return { steps, ...(await historyOf(plane, first)) }
  } finally {
    api.close()
  }
}

type Api = ReturnType<typeof clientOf>

function clientOf({ address, etcd }: ControlPlane) {
  const agent = new Agent({ ca: etcd.certificates.ca, keepAlive: true, maxSockets: 4 })
  const send = (method: string, route: string, body?: object) =>
    new Promise((resolve, reject) => {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const headers = { authorization: `Bearer token-of-${rbacUser}`, 'content-type': type }
      request(`${address}/apis/${route}`, { method, headers, agent }, async (response) => {
        const text = Buffer.concat(await response.toArray()).toString()
        if (response.statusCode < 300) resolve(JSON.parse(text))
        else if (response.statusCode === 404 && method === 'GET') resolve(null)
        else reject(new Error(`${method} ${route}: ${text}`))
      })
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })
  const folderOf = ({ resource, namespace }: Omit<Target, 'name'>) =>
    `${group}/v1/${namespace ? `namespaces/${namespace}/` : ''}${resource}`
  return {
    close: () => agent.destroy(),
    list: async (resource: string) => (await send('GET', folderOf({ resource }))).items,
    get: (target: Target) => send('GET', `${folderOf(target)}/${target.name}`),
    remove: (target: Target) => send('DELETE', `${folderOf(target)}/${target.name}`),
    create: (target: Target, { labels, ...fields }, manager: string) =>
      send('POST', `${folderOf(target)}?fieldManager=${manager}`, {
        metadata: { name: target.name, labels },
        ...fields,
      }),
    patch: (target: Target, patch: object, manager: string) =>
      send('PATCH', `${folderOf(target)}/${target.name}?fieldManager=${manager}`, patch),
    async isAllowed({ user, groups, verb, resource, namespace }) {
      const spec = {
        user,
        groups: ['system:authenticated', ...groups],
        resourceAttributes: { verb, resource, namespace },
      }
      return (await send('POST', 'authorization.k8s.io/v1/subjectaccessreviews', { spec })).status.allowed
    },
  }
}

function randomChanges(api: Api, random: () => number) {
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]
  const several = <T>(make: () => T) => Array.from({ length: pick([1, 1, 2]) }, make)
  const rules = () =>
    several(() => ({ apiGroups: [''], resources: [pick(resources)], verbs: [pick(['get', 'get', 'delete', '*'])] }))
  const builtInLabel = (value: string | null) => ({ [`${group}/aggregate-to-${pick(builtInRoles)}`]: value })
  const leafLabel = () =>
    pick([
      builtInLabel('true'),
      builtInLabel('true'),
      builtInLabel(null),
      { team: pick(['a', 'b', null]) },
      { team: pick(['a', 'b', null]) },
      { blocked: pick(['yes', null]) },
    ])
  const withoutNull = (labels: object) => Object.fromEntries(Object.entries(labels).filter(([, value]) => value))
  const aggregationRule = (...kept: object[]) => ({
    clusterRoleSelectors: [...kept, ...several(() => pick(selectors))],
  })
  const clusterRole = () => ({ kind: 'ClusterRole', name: pick(pick([leafRoles, aggregatedRoles, builtInRoles])) })
  const binding = (resource: string, namespace: string | undefined, roleRef: object) => ({
    target: { resource, namespace, name: pick(['grant-1', 'grant-2', 'grant-3']) },
    created: { roleRef: { apiGroup: group, ...roleRef }, subjects: several(() => pick(subjects)) },
    patch: { subjects: several(() => pick(subjects)) },
  })
  const leaf = () => ({
    target: { resource: 'clusterroles', name: pick(leafRoles) },
    created: { rules: rules(), labels: withoutNull(leafLabel()) },
    patch: random() < 0.25 ? { rules: rules() } : { metadata: { labels: leafLabel() } },
  })
  const bundle = () => ({
    target: { resource: 'clusterroles', name: pick(aggregatedRoles) },
    created: { aggregationRule: aggregationRule() },
    patch: pick([{ aggregationRule: aggregationRule() }, { metadata: { labels: builtInLabel(pick(['true', null])) } }]),
  })
  const builtIn = (name = pick(builtInRoles)) => {
    const own = { matchLabels: { [`${group}/aggregate-to-${name}`]: 'true' } }
    const patch = { aggregationRule: pick([aggregationRule(own), { clusterRoleSelectors: [own] }]) }
    return { target: { resource: 'clusterroles', name }, created: null, patch }
  }
  const role = () => ({
    target: { resource: 'roles', namespace: pick(namespaces), name: 'local' },
    created: { rules: rules() },
    patch: pick([{ rules: rules() }, { metadata: { labels: leafLabel() } }]),
  })
  const clusterBinding = () => binding('clusterrolebindings', undefined, clusterRole())
  const roleBinding = () =>
    binding('rolebindings', pick(namespaces), pick([clusterRole(), { kind: 'Role', name: 'local' }]))
  const kinds = [
    leaf,
    leaf,
    leaf,
    leaf,
    leaf,
    bundle,
    bundle,
    builtIn,
    role,
    role,
    clusterBinding,
    roleBinding,
    roleBinding,
  ]

  return async (author: string): Promise<{ target: Target; action: string }> => {
    for (;;) {
      const { target, created, patch } = pick(kinds)()
      const removes = created !== null && random() < 0.3
      const known = await api.get(target)
      if (known === null) await api.create(target, created, author)
      else if (removes) await api.remove(target)
      else if ((await api.patch(target, patch, author)).metadata.resourceVersion === known.metadata.resourceVersion)
        continue
      return { target, action: known === null ? 'create' : removes ? 'delete' : `patch ${Object.keys(patch)} of` }
    }
  }
}

/** Waits until the controller has nothing left to copy. */
async function awaitAggregation(api: Api): Promise<void> {
  const selects = ({ matchLabels = {}, matchExpressions = [] }, labels = {}) =>
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) =>
      operator === 'In' ? values.includes(labels[key]) : key in labels === (operator === 'Exists'),
    )
  const rulesOf = (roles) => [...new Set(roles.flatMap(({ rules }) => rules ?? []).map((rule) => JSON.stringify(rule)))]
  await until('the aggregation to settle', async () => {
    const roles = await api.list('clusterroles')
    return roles.every((role) => {
      const own = role.aggregationRule?.clusterRoleSelectors
      const selected = own && roles.filter(({ metadata }) => own.some((selector) => selects(selector, metadata.labels)))
      return !selected || rulesOf(selected).sort().join() === rulesOf([role]).sort().join()
    })
  })
}

export const barrierName = 'barrier'

/**
 * The authorizer reads each resource from a cache of its own. Once it follows a later write to the same resource, it has
 * the earlier ones too. The returned function waits for that, and returns the revision of its write.
 */
async function authorizerBarrier(api: Api) {
  const cluster = { kind: 'ClusterRole', prefix: 'cluster', namespace: undefined, user: 'barrier-a', verb: 'pass' }
  const local = { kind: 'Role', prefix: '', namespace: 'default', user: 'barrier-b', verb: 'pass' }
  const targetOf = (resource: string, { namespace }) => ({ resource, namespace, name: barrierName })
  const roleOf = ({ verb }) => ({ rules: [{ apiGroups: [''], resources: ['barriers'], verbs: [verb] }] })
  const bindingOf = ({ kind, user }) => ({
    roleRef: { apiGroup: group, kind, name: barrierName },
    subjects: [{ kind: 'User', name: user }],
  })
  for (const pair of [cluster, local]) {
    await api.create(targetOf(`${pair.prefix}roles`, pair), roleOf(pair), barrierName)
    await api.create(targetOf(`${pair.prefix}rolebindings`, pair), bindingOf(pair), barrierName)
  }
  let writes = 0
  return async (resource: string): Promise<number> => {
    const pair = resource.startsWith('cluster') ? cluster : local
    const isBinding = resource.endsWith('bindings')
    pair[isBinding ? 'user' : 'verb'] = `barrier-${++writes}`
    const written = await api.patch(targetOf(resource, pair), isBinding ? bindingOf(pair) : roleOf(pair), barrierName)
    await until('the authorizer', () => api.isAllowed({ ...pair, groups: [], resource: 'barriers' }))
    return Number(written.metadata.resourceVersion)
  }
}

/** Reads the RBAC objects at a revision and their later writes from etcd, without those of the barrier. */
async function historyOf({ etcd }: ControlPlane, first: bigint) {
  const etcdctl = path.join(etcd.folder, 'etcdctl-with-ca')
  const script = `#!/bin/sh\nexec '${(await etcdBinary('3.5')).etcdctl}' --cacert '${etcd.certificates.caFile}' "$@"\n`
  writeFileSync(etcdctl, script, { mode: 0o755 })
  const rowsOf = (encodedKey: string, value: string | null, revision: bigint) => {
    const key = Buffer.from(encodedKey, 'base64').toString()
    const isWanted = /^\/registry\/(cluster)?role(binding)?s\//.test(key) && !key.endsWith(`/${barrierName}`)
    return isWanted ? [{ revision: Number(revision), key, value }] : []
  }
  const setup = [...(await etcdctlState(etcd, first))].flatMap(([key, [value, revision]]) =>
    rowsOf(key, value, revision),
  )
  const events = await etcdctlEvents(etcd, etcdctl, first + 1n, await headRevision(etcd))
  return {
    setup: setup.sort((a, b) => a.revision - b.revision),
    writes: events.flatMap(({ key, type, value, revision }) => rowsOf(key, type === 'delete' ? null : value, revision)),
  }
}
