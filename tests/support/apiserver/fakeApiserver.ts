import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createSecureServer, type Http2ServerResponse, type Http2Session } from 'node:http2'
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

/** Answers a request for one resource in place of the server. Returns false to let the server answer. */
export type Interceptor = (request: { readonly watch: boolean; readonly url: URL }, response: ServerResponse) => boolean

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
  /** Ends each watch normally, or only those of one path. */
  endWatches(path?: string): void
  /** Resets the HTTP/2 stream of each watch of the path. */
  resetWatches(path: string, code: number): void
  /** Sends GOAWAY on every HTTP/2 connection. */
  goAway(): void
  /** Restarts the watch cache of one path, or all. Watches cannot start at an earlier revision, but lists still can. */
  restartCache(path?: string): void
  /** Null removes the interceptor. */
  intercept(path: string, interceptor: Interceptor | null): void
  /** Rejects watches that start below the revision, with HTTP 410 or with an error event in the stream. */
  expireBelow(below: bigint, how: 'status' | 'event'): void
  /** Answers lists of the path at an exact revision from a cache that stopped at `revision`. */
  staleLists(path: string, revision: bigint): void
  /** Pauses or resumes the delivery of events on the watches of the path. */
  stall(path: string, on: boolean): void
  /** Makes stalled watches still end on time, as they do if the server's cache has stalled. */
  endStalledWatches(): void
  /** Stalls only the watches of the path that are open now. */
  silence(path: string): void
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
  /** Sends bookmarks every minute and ends each watch at its timeout. By default, the test does both. */
  readonly hasTimers?: boolean
  /** The responses of paths such as `/metrics`. */
  readonly texts?: Readonly<Record<string, string>>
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
  let endsStalled = false
  const staleAt = new Map<string, bigint>()
  const interceptors = new Map<string, Interceptor>()
  const cacheStarts = new Map<string, bigint>()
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
    if (options.texts?.[url.pathname]) return void response.end(options.texts[url.pathname])
    // A list of one object is answered with all objects of its kind, among which the client finds it.
    const isOfOne = url.searchParams.has('fieldSelector')
    const kind = model.kinds.get(isOfOne ? url.pathname.replace(/\/namespaces\/[^/]+\//, '/') : url.pathname)
    if (kind !== undefined && interceptors.get(kind.path)?.({ watch, url }, response)) return
    if (kind !== undefined) return void (watch ? openWatch(kind, url, response) : list(kind, url, response))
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
    if (from < oldest.below || from < (cacheStarts.get(kind.path) ?? 0n)) return void response.end(expiredLine())
    const watch = { kind, response, sent: from, stalled: stalled.has(kind.path) }
    watches.add(watch)
    response.on('close', () => watches.delete(watch))
    flush(watch)
    if (options.hasTimers) startTimers(watch, 1000 * Number(url.searchParams.get('timeoutSeconds')))
  }

  /** A real server sends a last bookmark two seconds before the timeout. Events have no cache, so they get none. */
  function startTimers(watch: OpenWatch, timeoutMs: number): void {
    const mark = () => watches.has(watch) && !watch.kind.path.endsWith('/events') && sendBookmark(watch)
    const end = () => (!watch.stalled || endsStalled) && watches.delete(watch) && watch.response.end()
    const timers = [setInterval(mark, 60_000), setTimeout(mark, timeoutMs - 2_000), setTimeout(end, timeoutMs)]
    watch.response.on('close', () => timers.forEach(clearTimeout))
  }

  function sendBookmark(watch: OpenWatch): void {
    if (!watch.stalled) watch.response.write(bookmarkOf(watch.kind.kind, watch.sent))
  }

  /** Returns the watches of one path, or all, and sends them nothing further. */
  function takeWatches(path: string | undefined): OpenWatch[] {
    return [...watches].filter((watch) => (path ?? watch.kind.path) === watch.kind.path && watches.delete(watch))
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
  const sessions = new Set<Http2Session>()
  server.on('session', (session) => sessions.add(session.once('close', () => sessions.delete(session))))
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
      for (const watch of watches) sendBookmark(watch)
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
    endWatches(path) {
      for (const watch of takeWatches(path)) watch.response.end()
    },
    resetWatches(path, code) {
      for (const { response } of takeWatches(path)) {
        const { stream } = response as unknown as Http2ServerResponse
        // With NO_ERROR, `close` would end the stream properly first.
        if (code === 0) stream.destroy()
        else stream.on('error', () => undefined).close(code)
      }
    },
    goAway() {
      for (const session of sessions) session.close()
    },
    restartCache(path) {
      for (const own of path === undefined ? model.kinds.keys() : [path]) cacheStarts.set(own, through)
      for (const watch of takeWatches(path)) watch.response.end()
    },
    intercept(path, interceptor) {
      if (interceptor === null) interceptors.delete(path)
      else interceptors.set(path, interceptor)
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
    endStalledWatches() {
      endsStalled = true
    },
    silence(path) {
      for (const watch of watches) watch.stalled ||= watch.kind.path === path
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
