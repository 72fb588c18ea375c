import { readFileSync } from 'node:fs'
import type { IncomingMessage, Server } from 'node:http'
import { join } from 'node:path'
import { builtBasePath, checkBasePath, requestedBasePath } from '../config/basePathSetting'
import type { AccessSettings, TlsSettings } from '../config/settings'
import { buildHeader, majorVersionHeader, serverTimeHeader, streamPositionHeader } from '../contract/api/constants'
import { setBasePath } from '../core/basePath'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import type { Log } from '../core/log'
import { provideRouter, type Router } from '../core/sharedRouter'
import { peerHeader } from '../core/system/peer'
import { createForwardedHeaders } from '../http/forwardedHeaders'
import { createGuardedServer, type RequestHandler } from '../http/guardedServer'
import type { HostPolicy } from '../http/hostPolicy'
import type { RejectedBatches } from '../http/rejectedBatches'
import { createRequestPeers } from '../http/requestPeer'
import { removePrefix, restorePrefix } from '../http/requestPrefix'
import { createRequestTurns } from '../store/threads/requestTurns'
import { answerProbe, isProbe } from './answerProbe'
import { requestSignIn } from './connect/signInRequests'
import { listen } from './listen'
import { untrustedProxyWarning } from './startupLines'
import { buildIdOf, createStaticFiles } from './staticFiles'
import { tracedRequest } from './tracedRequest'

export interface WebServer {
  readonly port: number
  /** Ends streams and connections; resolves when the port is free. Idempotent. */
  stop(): Promise<void>
}

export interface WebServerOptions {
  readonly projectDir: string
  readonly dataDir: string
  readonly host: string
  readonly port: number
  readonly portGiven: boolean
  readonly tls: TlsSettings | null
  readonly names: HostPolicy
  readonly externalUrls: readonly string[]
  readonly rejected: RejectedBatches
  /** The addresses and networks whose `X-Forwarded-*` headers are trusted. */
  readonly trustedProxies: readonly string[]
  readonly access: Pick<AccessSettings, 'proxyIdentity' | 'signIn' | 'ownerOnly'>
  readonly log: Log
  readonly clock: Clock
  readonly version: string
  readonly dev: boolean
  /** Called with the opened port, before any request is handled. */
  readonly onListening: (port: number) => void
  /** Returns the current position of the event stream. A page subscribes from the position at which it was rendered. */
  readonly streamPosition: () => Promise<string>
}

/** Requests in progress have this long to finish before their connections are closed. */
const graceMs = 800

const barredFromDevMessage = 'The development server serves only the account that runs it. Use npm start to share it.'

/**
 * Serves Next.js behind the server that checks the Host header. The port is opened first, so that a conflict is
 * reported before the slow startup of Next.js.
 */
export async function startWebServer(options: WebServerOptions): Promise<WebServer> {
  const requested = requestedBasePath(process.env, process.cwd())
  const basePath = options.dev ? (requested ?? '') : builtBasePath(options.projectDir)
  checkBasePath(basePath, requested, options.externalUrls)
  // The development server reads this in next.config.js.
  process.env.ETCDSCOPE_BASE_PATH = basePath
  setBasePath(basePath)
  // The import is lazy because the collector role does not need the handlers.
  const router: Router = async (...args) => (await import('../api/http/router')).router(...args)
  provideRouter(router)
  const readForwarded = createForwardedHeaders({
    trustedProxies: options.trustedProxies,
    externalUrls: options.externalUrls,
    identityHeaders: Object.values(options.access.proxyIdentity ?? {}).filter((name) => typeof name === 'string'),
    onUntrustedProxy: (address) => options.log(untrustedProxyWarning(address, options.access.signIn), 'warn'),
  })
  const serveStatic = options.dev ? () => false : createStaticFiles(options.projectDir)
  const build = options.dev ? 'development' : buildIdOf(options.projectDir, options.version)
  const peerOf = options.access.ownerOnly ? createRequestPeers() : async () => 'unknown'
  // The development server of Next.js can open an editor and a debugger, and has no authentication of its own.
  const isBarredFromDev = async (request: IncomingMessage) =>
    options.dev && !['owner', 'unknown'].includes(await peerOf(request))
  // Node.js accepts one connection in each iteration, so a probe's would wait for a turn of each connection before it.
  let hasAccepted = false
  const turnOf = createRequestTurns(() => {
    const isPostponed = hasAccepted
    hasAccepted = false
    return isPostponed
  })
  let handle: Promise<RequestHandler>
  const tls = options.tls && { certificate: options.tls, warn: (message: string) => options.log(message, 'warn') }
  const server = createGuardedServer({ ...options, tls, readForwarded }, async (request, response) => {
    if (serveStatic(request, response)) return
    if (await isBarredFromDev(request)) throw new AppError('PERMISSION_DENIED', barredFromDevMessage)
    // Pages and probes are public, so they do not wait for the lookup.
    request.headers[peerHeader] = /^\/(api\/|metrics)/.test(request.url ?? '') ? await peerOf(request) : 'unknown'
    response.setHeader(serverTimeHeader, Math.floor(options.clock.nowMs()))
    response.setHeader(buildHeader, build)
    response.setHeader(majorVersionHeader, Number.parseInt(options.version, 10))
    request.headers[buildHeader] = build
    await tracedRequest(request, response, async () => {
      const nextHandler = await handle
      if (isProbe(request)) return answerProbe(router, request, response)
      // Many requests can arrive at once, and Next.js needs some milliseconds for each.
      await turnOf(request)
      const state = request.headers['next-router-state-tree']
      if (state !== undefined && !isEncodedJsonArray(String(state))) delete request.headers['next-router-state-tree']
      delete request.headers[streamPositionHeader]
      if (request.headers.accept?.includes('text/html')) {
        void requestSignIn(options.dataDir)
        request.headers[streamPositionHeader] = await options.streamPosition().catch(() => '')
        // The browser now loads its scripts, before it sends any query. A handler that fails to load reports that itself.
        response.once('finish', () =>
          import('../api/preloadHandlers').then((one) => one.preloadHandlers()).catch(() => {}),
        )
      }
      restorePrefix(request, basePath)
      await nextHandler(request, response)
    })
  })
  server.prependListener('request', (request, response) => {
    removePrefix(request, basePath)
    options.rejected.observe(request, response)
  })
  server.on('connection', () => {
    hasAccepted = true
  })
  server.on('upgrade', async (request, socket) => {
    if (!options.dev || !options.names.isOwnHost(request.headers.host) || (await isBarredFromDev(request)))
      socket.destroy()
  })
  const opened = listen(server, options)
  handle = opened.then((port) => {
    options.onListening(port)
    return prepareNext(options, server, port)
  })
  // The failure is awaited below and by waiting requests. It must not count as an unhandled rejection.
  handle.catch(() => {})
  const port = await opened
  await handle
  return { port, stop: createStop(server) }
}

/**
 * Validates the router state header. Next.js returns a bare 500 if the header is invalid, but the full page if it is
 * absent, so the caller removes an invalid one.
 */
function isEncodedJsonArray(escapedJson: string): boolean {
  try {
    return Array.isArray(JSON.parse(decodeURIComponent(escapedJson)))
  } catch {
    return false
  }
}

async function prepareNext(options: WebServerOptions, httpServer: Server, port: number): Promise<RequestHandler> {
  const { projectDir: dir, host: hostname, dev } = options
  if (!dev) {
    // Next.js's standalone server passes the built configuration like this. It then does not load its build tools.
    const { config } = JSON.parse(readFileSync(join(dir, '.next/required-server-files.json'), 'utf8'))
    process.env.__NEXT_PRIVATE_STANDALONE_CONFIG = JSON.stringify(config)
  }
  // The import is lazy because the collector role does not need Next.js.
  const { default: next } = await import('next')
  const app = next({ dev, dir, hostname, port, httpServer, quiet: true })
  // Next.js prints how long it took to load its configuration, even with `quiet`.
  const { log } = console
  console.log = (...parts: unknown[]) => /Running next\.config/.test(String(parts[0])) || log(...parts)
  await app.prepare()
  return app.getRequestHandler()
}

function createStop(server: Server): () => Promise<void> {
  let stopped: Promise<void> | null = null
  return () => {
    stopped ??= new Promise((resolve) => {
      const force = setTimeout(() => server.closeAllConnections(), graceMs)
      server.close(() => {
        clearTimeout(force)
        resolve()
      })
      server.closeIdleConnections()
    })
    return stopped
  }
}
