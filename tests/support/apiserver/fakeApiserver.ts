import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createSecureServer } from 'node:http2'
import type { ServerOptions } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { type ApiserverModel, bookmarkOf, expiredLine, lineOf, type ServedKind } from './apiserverModel'

/**
 * A fake API server that serves a model through discovery, paged lists and watches with bookmarks. Tests use it to
 * inject the faults of real servers and networks. With TLS it offers HTTP/2, as a real one does.
 */

interface OpenWatch {
  readonly kind: ServedKind
  readonly response: ServerResponse
  /** The revision up to which events have been sent. */
  sent: bigint
  stalled: boolean
}

export interface Refusal {
  readonly status: number
  /** The number of further requests that receive this error. */
  times: number
  readonly headers?: Readonly<Record<string, string>>
  readonly match?: (request: { path: string; watch: boolean }) => boolean
}

export interface FakeApiserver {
  readonly url: string
  readonly model: ApiserverModel
  /** Makes the model's changes up to `revision` visible to clients, and sends them to the open watches. */
  publishThrough(revision: bigint): void
  publishedRevision(): bigint
  bookmark(): void
  /** Sends half of the next event on each open watch of the path, and then drops its connection. */
  cutMidEvent(path: string): void
  /** Drops every connection. */
  cut(): void
  /** Ends each watch normally, as the API server does at its timeout. */
  endWatches(): void
  /** Rejects watches that start below the revision, with HTTP 410 or with an error event in the stream. */
  expireBelow(below: bigint, how: 'status' | 'event'): void
  /** Answers lists of the path at an exact revision from a cache that stopped at `revision`. */
  staleLists(path: string, revision: bigint): void
  /** Pauses or resumes the delivery of events on the watches of the path. */
  stall(path: string, on: boolean): void
  refuse(refusal: Refusal): void
  /** Accepts only this token. Null disables authentication. */
  expectToken(token: string | null): void
  readonly openWatches: readonly string[]
  readonly requests: readonly string[]
  aggregated: boolean
  stop(): Promise<void>
}

export interface FakeApiserverOptions {
  readonly tls?: ServerOptions
  readonly token?: string
  /** The revision that is visible at the start. It defaults to the model's head. */
  readonly through?: bigint
}

export async function startApiserver(
  model: ApiserverModel,
  options: FakeApiserverOptions = {},
): Promise<FakeApiserver> {
  let through = options.through ?? model.head
  let token = options.token ?? null
  let oldest = { below: 0n, how: 'status' as 'status' | 'event' }
  const refusals: Refusal[] = []
  const watches = new Set<OpenWatch>()
  const stalled = new Set<string>()
  const staleAt = new Map<string, bigint>()
  const requests: string[] = []
  const discoveryMode = { aggregated: true }

  function handle(request: IncomingMessage, response: ServerResponse): void {
    const url = new URL(request.url ?? '/', 'http://apiserver')
    const watch = url.searchParams.get('watch') === 'true'
    requests.push(`${url.pathname}${url.search}`)
    const refusal = refusals.find((one) => one.times > 0 && (one.match?.({ path: url.pathname, watch }) ?? true))
    if (refusal !== undefined) {
      refusal.times--
      return void status(response, refusal.status, refusal.headers)
    }
    if (token !== null && request.headers.authorization !== `Bearer ${token}`) return void status(response, 401)
    if (request.method !== 'GET') return void status(response, 405)
    const kind = model.kinds.get(url.pathname)
    if (kind !== undefined) return void (watch ? openWatch(kind, url, response) : list(kind, url, response))
    // A list of one object is answered with all objects of its kind, among which the client finds it.
    const ofOne = url.searchParams.has('fieldSelector') && url.pathname.replace(/\/namespaces\/[^/]+\//, '/')
    const kindOfOne = ofOne && model.kinds.get(ofOne)
    if (kindOfOne) return void list(kindOfOne, url, response)
    const isAggregated = discoveryMode.aggregated && (request.headers.accept ?? '').includes('APIGroupDiscoveryList')
    const found = discovery(url.pathname, model, isAggregated) ?? single(url.pathname, model, through)
    return void (found === null ? status(response, 404) : json(response, found))
  }

  function list(kind: ServedKind, url: URL, response: ServerResponse): void {
    const [pinned, offset] = (url.searchParams.get('continue') ?? '').split(':')
    const exact = url.searchParams.get('resourceVersionMatch') === 'Exact'
    const wanted = pinned || (exact ? url.searchParams.get('resourceVersion') : null)
    if (exact && BigInt(wanted ?? 0) < oldest.below) return void status(response, 410)
    const revision = wanted ? (staleAt.get(kind.path) ?? BigInt(wanted)) : through
    const limit = Number(url.searchParams.get('limit') ?? '0') || Number.MAX_SAFE_INTEGER
    const state = model.stateAt(kind.path, revision)
    const from = Number(offset ?? '0')
    const items = state.slice(from, from + limit).map(({ text }) => withoutKind(text))
    const more = from + limit < state.length ? { continue: `${revision}:${from + limit}` } : {}
    const metadata = { resourceVersion: String(kind.ownRevision ?? revision), ...more }
    const head = `{"kind":"${kind.kind}List","apiVersion":"${apiVersionOf(kind.path)}","metadata":${JSON.stringify(metadata)}`
    response.writeHead(200, { 'content-type': 'application/json' }).end(`${head},"items":[${items.join(',')}]}\n`)
  }

  function openWatch(kind: ServedKind, url: URL, response: ServerResponse): void {
    const from = BigInt(url.searchParams.get('resourceVersion') ?? '0')
    if (from < oldest.below && oldest.how === 'status') return void status(response, 410)
    response.writeHead(200, { 'content-type': 'application/json' })
    response.flushHeaders()
    if (from < oldest.below) return void response.end(expiredLine())
    const watch = { kind, response, sent: from, stalled: stalled.has(kind.path) }
    watches.add(watch)
    response.on('close', () => watches.delete(watch))
    flush(watch)
  }

  function flush(watch: OpenWatch): void {
    if (watch.stalled) return
    const due = model.between(watch.kind.path, watch.sent, through)
    for (const change of due) watch.response.write(lineOf(change))
    watch.sent = through
  }

  const server =
    options.tls === undefined
      ? createServer(handle)
      : createSecureServer({ ...options.tls, requestCert: true, allowHTTP1: true }, handle)
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))))
  const closeConnections = () => {
    for (const socket of sockets) socket.destroy()
  }
  const port = await new Promise<number>((resolve, reject) => {
    server.once('error', reject)
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port))
  })

  return {
    url: `${options.tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    model,
    requests,
    get openWatches() {
      return [...watches].map(({ kind }) => kind.path)
    },
    get aggregated() {
      return discoveryMode.aggregated
    },
    set aggregated(on) {
      discoveryMode.aggregated = on
    },
    publishedRevision: () => through,
    publishThrough(revision) {
      through = revision
      for (const watch of watches) flush(watch)
    },
    bookmark() {
      for (const watch of watches) {
        if (!watch.stalled) watch.response.write(bookmarkOf(watch.kind.kind, watch.sent))
      }
    },
    cutMidEvent(path) {
      for (const watch of [...watches].filter(({ kind }) => kind.path === path)) {
        const [next] = model.between(path, watch.sent, model.head)
        if (next === undefined) throw new Error(`nothing follows on ${path}`)
        const line = lineOf(next)
        watches.delete(watch)
        watch.response.write(line.slice(0, line.length >> 1), () => watch.response.destroy())
      }
    },
    cut() {
      for (const watch of [...watches]) watch.response.destroy()
      watches.clear()
      closeConnections()
    },
    endWatches() {
      for (const watch of [...watches]) watch.response.end()
      watches.clear()
    },
    staleLists: (path, revision) => void staleAt.set(path, revision),
    expireBelow(below, how) {
      oldest = { below, how }
    },
    stall(path, on) {
      if (on) stalled.add(path)
      else stalled.delete(path)
      for (const watch of watches) {
        if (watch.kind.path !== path) continue
        watch.stalled = on
        flush(watch)
      }
    },
    refuse: (refusal) => void refusals.push(refusal),
    expectToken(wanted) {
      token = wanted
    },
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        closeConnections()
      }),
  }
}

function json(response: ServerResponse, body: object): void {
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}

function status(response: ServerResponse, code: number, headers: Readonly<Record<string, string>> = {}): void {
  response.writeHead(code, { 'content-type': 'application/json', ...headers })
  response.end(JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', code }))
}

/** Converts `/apis/apps/v1/deployments` to `apps/v1`. */
function apiVersionOf(path: string): string {
  const parts = path.split('/')
  return parts[1] === 'api' ? (parts[2] ?? '') : `${parts[2]}/${parts[3]}`
}

/** Removes `kind` and `apiVersion`, as the API server does for list items of built-in kinds. */
function withoutKind(text: string): string {
  const { kind, apiVersion, ...rest } = JSON.parse(text) as Record<string, unknown>
  return String(apiVersion).includes('.example') ? text : JSON.stringify(rest)
}

function single(path: string, model: ApiserverModel, through: bigint): object | null {
  if (path === '/version') return { major: '1', minor: '36', gitVersion: 'v1.36.2' }
  const at = path.lastIndexOf('/')
  const found = model.stateAt(path.slice(0, at), through).find(({ tail }) => tail === path.slice(at + 1))
  return found === undefined ? null : JSON.parse(found.text)
}

function discovery(path: string, model: ApiserverModel, isAggregated: boolean): object | null {
  const kinds = [...model.kinds.values()]
  const groupOf = ({ path: own }: ServedKind) => (own.startsWith('/api/') ? '' : (own.split('/')[2] ?? ''))
  const versionOf = ({ path: own }: ServedKind) => own.split('/')[own.startsWith('/api/') ? 2 : 3] ?? ''
  const plural = ({ path: own }: ServedKind) => own.slice(own.lastIndexOf('/') + 1)
  const verbs = ['get', 'list', 'watch', 'create', 'delete']
  if (path !== '/api' && path !== '/apis') {
    const here = kinds.filter(
      (kind) => kind.path.startsWith(`${path}/`) && kind.path.split('/').length === path.split('/').length + 1,
    )
    if (here.length === 0) return null
    const resources = here.flatMap((kind) => [
      { name: plural(kind), kind: kind.kind, namespaced: kind.namespaced, verbs },
      { name: `${plural(kind)}/status`, kind: kind.kind, namespaced: kind.namespaced, verbs: ['get'] },
    ])
    return { kind: 'APIResourceList', groupVersion: path.split('/').slice(2).join('/'), resources }
  }
  const groups = [...new Set(kinds.map(groupOf))].filter((group) => (group === '') === (path === '/api'))
  if (isAggregated) {
    const items = groups.map((group) => {
      const own = kinds.filter((kind) => groupOf(kind) === group)
      const versions = [...new Set(own.map(versionOf))].map((version) => ({
        version,
        freshness: 'Current',
        resources: own
          .filter((kind) => versionOf(kind) === version)
          .map((kind) => ({
            resource: plural(kind),
            responseKind: { group, version, kind: kind.kind },
            scope: kind.namespaced ? 'Namespaced' : 'Cluster',
            verbs,
          })),
      }))
      return { metadata: { name: group }, versions }
    })
    return { kind: 'APIGroupDiscoveryList', apiVersion: 'apidiscovery.k8s.io/v2', items }
  }
  if (path === '/api')
    return { kind: 'APIVersions', versions: [...new Set(kinds.filter((kind) => groupOf(kind) === '').map(versionOf))] }
  return {
    kind: 'APIGroupList',
    groups: groups.map((name) => {
      const versions = [...new Set(kinds.filter((kind) => groupOf(kind) === name).map(versionOf))]
      return {
        name,
        versions: versions.map((version) => ({ groupVersion: `${name}/${version}`, version })),
        preferredVersion: { version: versions[0] },
      }
    }),
  }
}
