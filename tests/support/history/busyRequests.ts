import { hourMs } from '../../../lib/core/time/lengths'
import { platformNamespace } from '../../../lib/demo/story/names'
import { agedName } from './agedHistory'

/** The requests that the benchmark times, and whose work the gate counts, on a history of `busyCluster.ts`. */

export interface BusyRequest {
  /** It is the same for histories of all sizes. */
  readonly name: string
  readonly url: string
  readonly body?: object
}

/** Routes that read no history, or that are measured on their own. */
const notTimed = [
  ...['/stream', '/session/oidc', '/session/oidc/callback', '/kube-contexts', '/verify', '/progress'],
  ...['/livez', '/readyz', '/leases', '/etcd-users', '/users', '/tokens'],
  // It verifies the whole history.
  '/changes/cover-sheet',
  // These read one row by its primary key, and the history has no such row.
  ...['/alerts/{id}', '/silences/{id}', '/channels/{id}'],
  // The cluster was never restored, and has no Helm release.
  ...['/lost-writes', '/release'],
]

const configMap = '/registry/configmaps/shop/app-0-config'
const deployment = '/registry/deployments/shop/app-0'
const lease = '/registry/leases/kube-node-lease/node-0'

/** Each filter with values that match much, little and nothing. */
const filters = {
  resource: ['leases', 'secrets', 'ingresses'],
  namespace: ['kube-node-lease', platformNamespace, 'nowhere'],
  name: ['node-0', 'checkout', 'nothing'],
  prefix: ['/registry/leases/', '/registry/secrets/', '/nothing/'],
  key: [lease, configMap],
  manager: ['kubelet', 'helm', 'nothing'],
  user: ['system', 'ada', 'nobody'],
  author: ['kubelet', 'ada@shop.example', 'nobody'],
  people: ['true'],
  op: ['update', 'delete'],
  significance: ['heartbeat', 'spec,metadata', 'none'],
  q: ['renew', 'Aloha', 'zzyzx'],
}

const singles = Object.entries(filters).flatMap(([name, values]) => values.map((value) => ({ [name]: value })))
/** A pair is slowest if each of its filters matches much, or if one of them is rare and has no index. */
const paired = Object.entries(filters).flatMap(([name, [much, little]]) =>
  [much, ...(['manager', 'user', 'op', 'significance'].includes(name) ? [little] : [])].map((value) => [name, value]),
)
const pairs = paired.flatMap(([name, value], at) =>
  paired
    .slice(at + 1)
    .filter(([other]) => other !== name && !(name === 'prefix' && other === 'key'))
    .map(([other, second]) => ({ [name]: value, [other]: second })),
)

const countOf = (by: string[], where = {}) => ({ kind: 'changes', where, by, windowMs: 300_000 })
const backtests = {
  'all writes': countOf([]),
  'writes by resource': countOf(['resource']),
  'writes by namespace': countOf(['namespace']),
  'writes by manager': countOf(['manager']),
  'deletions of Secrets': countOf([], { resources: ['secrets'], ops: ['delete'] }),
}

/** `get` returns the JSON of a path below `/api/v1`. A route that needs parameters fails until it has a case here. */
export async function busyRequests(get, { withPairs = true } = {}) {
  const inCluster = (path: string) => get(`clusters/${agedName}/${path}`)
  const edge = async (query: string) => (await inCluster(`changes?limit=1&${query}`)).items[0]
  const [first, last, edit] = [
    await edge('order=asc'),
    await edge(''),
    await edge(`key=${deployment}&significance=spec`),
  ]
  const time = (beforeMs: number) => new Date(Date.parse(last.at) - beforeMs).toISOString()
  const values = { from: first.at, to: last.at, hourAgo: time(hourMs), tenMinutesAgo: time(hourMs / 6) }
  const resolve = (query: object) =>
    Object.entries(query).map(([name, value]) => [name, { ...values, ...revisions }[value] ?? value])
  const earlier = await edge(`to=${values.tenMinutesAgo}`)
  const revisions = { earlyRevision: '3000', lateRevision: earlier.revision, editRevision: edit.revision }
  const [incident] = (await inCluster(`incidents?from=${first.at}&to=${last.at}`)).items
  const ranges = [
    { from: 'hourAgo', to: 'to' },
    { from: 'from', to: 'to' },
  ]
  const [, whole] = ranges
  const inRanges = (...queries: object[]) => queries.flatMap((query) => ranges.map((range) => ({ ...query, ...range })))
  const keys = (more = {}) => [configMap, deployment, lease].map((key) => ({ key, ...more }))
  const filtered = [...inRanges({}), ...singles.map((one) => ({ ...one, ...whole }))]
  const rare = filtered.filter((one) =>
    /ada\b|nobody|helm|secrets|Aloha|zzyzx/.test(JSON.stringify(one).replace('metadata', '')),
  )
  const skipping = [{ onlyUpdatesUnder: '/registry/events/', notUpdatesOf: lease, ...whole }]
  const cases: Record<string, object[]> = {
    '/changes': [...filtered, ...skipping, ...(withPairs ? pairs : [])],
    '/change-times': filtered.map((query) => ({ ...query, step: query.from === 'from' ? '3h' : '1m' })),
    '/authors': filtered,
    '/filter-values': inRanges({ by: 'resource' }, { by: 'namespace' }),
    '/changes/export': [
      ...rare.filter((query) => !('significance' in query || 'q' in query)),
      { resource: 'secrets', op: 'delete' },
      { people: 'true', ...ranges[0] },
    ],
    // An archived cluster is summarized only if it is named.
    '/summary': inRanges({ cluster: agedName }),
    '/corrections/preview': [{ kind: 'automation', value: 'ada@shop.example' }],
    '/search': [{ q: 'app-0' }, { q: 'zzyzx' }],
    '/restore-preview': [{ revision: 'earlyRevision' }, { revision: 'lateRevision' }],
    '/recovery': [
      {},
      { all: 'true', backupRevision: 'earlyRevision' },
      { all: 'true', backupRevision: 'lateRevision' },
    ],
    '/series': inRanges({ metric: 'etcd_disk_wal_fsync_duration_seconds' }, { metric: 'etcdscope_revision' }),
    '/activity': inRanges(...['resource', 'namespace', 'manager', 'key'].map((by) => ({ by })), {
      by: 'prefix',
      prefix: '/registry/pods/',
    }),
    '/ledger': inRanges({}, { by: 'key' }, { by: 'manager' }),
    '/keys': [{}, { prefix: '/registry/pods/' }, { prefix: '/registry/events/shop/', at: 'hourAgo' }, { q: 'zzyzx' }],
    '/value': [...keys(), ...keys({ at: 'hourAgo' })],
    '/history': keys(),
    '/diff': keys({ from: 'earlyRevision' }),
    '/blame': keys(),
    '/compare': ['default', 'shop'].flatMap((namespace) =>
      ['earlyRevision', 'hourAgo'].map((from) => ({ namespace, from })),
    ),
    '/export': [{ namespace: 'shop' }, { format: 'ndjson', prefix: '/' }],
    '/rollback': [
      { key: deployment, undo: 'editRevision' },
      { namespace: 'shop', at: 'hourAgo' },
    ],
    '/api-resources': [{}, { at: 'hourAgo' }],
    '/objects': [{ prefix: '/registry/pods/' }, { prefix: '/registry/events/shop/', at: 'hourAgo' }],
    '/pod-config': [{}, { stale: 'true' }, { namespace: 'shop' }],
    '/author': [{ revision: 'editRevision' }],
    '/effects': [{ revision: 'editRevision' }, { revision: 'lateRevision' }],
    '/change-operation': [{ id: 'editRevision' }],
    '/gitops': [{ revision: 'editRevision' }],
    '/explain': [{ key: deployment }, { key: deployment, since: 'hourAgo', at: 'to' }],
    '/workloads': [{}, { at: 'hourAgo' }, { q: 'app-0' }],
    '/requests': inRanges({ kind: 'refused' }),
    '/requests/export': inRanges({ kind: 'secret' }),
  }
  const parameters = { cluster: agedName, kind: 'Deployment', namespace: 'shop', name: 'app-0' }
  const ids = { '/incidents/{id}': incident?.id, '/alert-rules/{id}': (await get('alert-rules')).items[0].id }

  const requests: BusyRequest[] = []
  for (const [template, { get: operation }] of Object.entries((await get('openapi.json')).paths)) {
    const route = template.replace(/^\/api\/v1(\/clusters\/\{cluster\}(?=\/))?/, '')
    if (operation === undefined || notTimed.includes(route) || (route in ids && ids[route] === undefined)) continue
    const accepted = (operation.parameters ?? []).map(({ name }) => name)
    const path = template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(parameters[name] ?? ids[route]))
    const isOfAll = !template.includes('{cluster}')
    const own = cases[route] ?? (accepted.includes('from') ? ranges : [{}])
    for (const query of isOfAll && route === '/changes' ? rare : own) {
      const words = Object.entries(query).map((pair) => pair.join('='))
      const label = words.join(' ').replace('from=from to=to', 'whole').replace('from=hourAgo to=to', 'last hour')
      requests.push({
        name: `${isOfAll ? template : route} ${label}`.trim(),
        url: `${path}?${new URLSearchParams(resolve(query))}`,
      })
    }
  }
  for (const [name, measure] of Object.entries(backtests)) {
    const rule = { name: 'Busy', measure, comparison: '>', thresholds: [{ severity: 'warning', value: 1e5, forMs: 0 }] }
    const body = { rule, cluster: agedName, from: first.at, to: last.at }
    requests.push({ name: `backtest of ${name}`, url: '/api/v1/alert-rules/backtest', body })
  }
  const body = { heartbeatsMs: hourMs, eventsMs: hourMs, statusMs: null, configurationMs: null, maxDatabaseBytes: null }
  requests.push({ name: '/retention/preview', url: `/api/v1/clusters/${agedName}/retention/preview`, body })
  return { requests, ...values, ...revisions, configMap, deployment }
}
