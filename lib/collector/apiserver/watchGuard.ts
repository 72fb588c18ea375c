import type { ApiClient } from '../../apiserver'
import type { ApiResponse, SameConnection } from '../../apiserver/sharedConnections'
import { hasLostStorage, storageCheck } from '../../apiserver/storageProbe'
import type { WatchReport } from '../../apiserver/watchProgress'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import type { Log } from '../../core/log'
import { Pauses } from '../../core/time/pauses'
import { every } from '../../core/time/scheduler'
import type { RecordSource } from '../recording/recordSource'

const tickMs = 5_000
const checkEveryMs = 15_000
/** After this process has not run for so long, its connections are likely to be dead. */
const pauseMs = 30_000

interface Options {
  readonly client: ApiClient
  readonly clock: Clock
  readonly log: Log
  /** Called once the changes before the report are stored. */
  readonly onReport: (report: WatchReport, stalledSinceMs: ReadonlyMap<string, number>) => void
}

interface Watch {
  readonly path: string
  readonly response: ApiResponse
  /** When the watch opened, or its API server last passed the check. */
  trustedMs: number
}

/** Replaces watches that are open but cannot deliver: after sleep, and on an API server that lost etcd (ADR 0070). */
export class WatchGuard {
  /** The watches must use this client. */
  readonly client: ApiClient
  readonly #watches = new Set<Watch>()
  /** By path. An entry outlasts its watch, because a balancer can send the next one to the same server. */
  readonly #stalledSinceMs = new Map<string, number>()
  readonly #pauses: Pauses

  constructor(private readonly options: Options) {
    const { client, clock } = options
    this.#pauses = new Pauses(clock.nowMs(), pauseMs)
    this.client = {
      ...client,
      open: async (path, query, ...rest) => {
        const response = await client.open(path, query, ...rest)
        if (query.watch !== 'true' || response.destroyed) return response
        const watch = { path, response, trustedMs: clock.nowMs() }
        this.#watches.add(watch)
        return response.once('close', () => this.#watches.delete(watch))
      },
    }
  }

  /** Passes on the reports of a source's watches, and ends their session after a pause of this process. */
  observe(source: RecordSource): RecordSource {
    const wokeMs = () => this.#wokeMs()
    const onReport = (report: WatchReport) => this.options.onReport(report, this.#stalledSinceMs)
    const endpoint = () => this.client.server() ?? 'apiserver'
    return {
      async contact(signal) {
        const startWokeMs = wokeMs()
        const contact = await source.contact(signal)
        return {
          ...contact,
          async *watch(cursor, until) {
            for await (const item of contact.watch(cursor, until)) {
              if (wokeMs() !== startWokeMs) {
                const error = new AppError('UNREACHABLE', 'etcdscope was paused, and is connecting again.')
                yield { kind: 'connection', state: 'lost', endpoint: endpoint(), etcdClusterId: null, error }
                return
              }
              if (item.kind !== 'after') yield item
              else yield { ...item, run: () => item.run().then(() => item.report && onReport(item.report)) }
            }
          },
        }
      },
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.options
    await Promise.all([
      every(clock, tickMs, signal, () => void this.#wokeMs()),
      every(clock, tickMs, signal, () => this.#check(signal)),
    ])
  }

  /** Each watch resumes where it was, on the API server that the balancer chooses now. */
  reopen(watches: Iterable<Watch> = this.#watches): void {
    for (const { response } of [...watches])
      response.destroy(new AppError('UNREACHABLE', 'The watches were silent, and are being opened again.'))
  }

  #wokeMs(): number {
    this.#pauses.note(this.options.clock.nowMs())
    return this.#pauses.wokeMs
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { client, clock, log } = this.options
    // A URL with a path belongs to an HTTP proxy, such as Rancher, which chooses a server for each request.
    if (/\/\/[^/]+\/./.test(client.server() ?? '')) return
    const startMs = clock.nowMs()
    const due = new Map<SameConnection, string>()
    for (const { path, response, trustedMs } of this.#watches) {
      const isDue = Math.abs(startMs - trustedMs) > checkEveryMs - tickMs / 2 || this.#stalledSinceMs.has(path)
      if (response.sameConnection === undefined) this.#stalledSinceMs.delete(path)
      else if (isDue) due.set(response.sameConnection, path)
    }
    const stalled: Watch[] = []
    const checks = [...due].map(async ([connection, path]) => {
      const hasLost = await hasLostStorage(connection, path, { clock, signal })
      for (const watch of this.#watches) {
        if (watch.response.sameConnection !== connection) continue
        if (hasLost) stalled.push(watch)
        else {
          watch.trustedMs = startMs
          this.#stalledSinceMs.delete(watch.path)
        }
      }
    })
    await Promise.all(checks)
    for (const { path, trustedMs } of stalled)
      if (!this.#stalledSinceMs.has(path)) this.#stalledSinceMs.set(path, trustedMs)
    // While every server fails, these can be the only connections that a balancer still serves.
    if (stalled.length === 0 || (await storageCheck(client, { clock, signal })) !== 'passes') return
    log('an API server could not read from etcd, opening its watches again', 'warn')
    this.reopen(stalled)
  }
}
