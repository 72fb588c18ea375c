import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { apiLimits, ResourceFailures } from '@/lib/apiserver'
import type { ApiClient } from '@/lib/apiserver/apiClient'
import { ObjectStream } from '@/lib/apiserver/objectStream'
import type { SourceItem } from '@/lib/apiserver/sourceItem'
import { watchCluster } from '@/lib/apiserver/watchCluster'
import { systemClock } from '@/lib/core/clock'

/**
 * Simulates one hour of a mostly idle API server with fake timers. Like a real one, it sends bookmarks every minute
 * except for Events, and ends each watch at the requested timeout. etcd compacts after five minutes, so a watch of
 * Events from an older revision fails, because Events have no watch cache.
 */

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date'] })
})
afterEach(() => {
  vi.useRealTimers()
})

const minute = 60_000
const compactAfterMs = 5 * minute

interface Write {
  readonly plural: string
  readonly revision: number
  readonly atMs: number
}

class QuietServer {
  readonly writes: Write[] = []
  #revision = 100
  readonly #watches = new Set<{ plural: string; body: PassThrough; sent: number }>()

  get head(): bigint {
    return BigInt(this.#revision)
  }

  write(plural: string): void {
    this.writes.push({ plural, revision: ++this.#revision, atMs: Date.now() })
    for (const watch of this.#watches) this.#sendPending(watch)
  }

  /** Returns a stream that behaves like a response socket, including its idle timeout. */
  open(path: string, query: Readonly<Record<string, string>>, signal: AbortSignal): PassThrough {
    const plural = path.split('/').at(-1) ?? ''
    const body = new PassThrough()
    const onAbort = () => body.destroy()
    signal.addEventListener('abort', onAbort)
    const watch = { plural, body, sent: Number(query.resourceVersion) }
    let silence: NodeJS.Timeout | undefined
    const end = setTimeout(() => body.end(), Number(query.timeoutSeconds) * 1000)
    const marks = setInterval(() => plural !== 'events' && this.#sendBookmark(watch), minute)
    body.once('close', () => {
      for (const timer of [silence, end, marks]) clearTimeout(timer)
      signal.removeEventListener('abort', onAbort)
      this.#watches.delete(watch)
    })
    const isCompacted = this.writes.some(
      ({ revision, atMs }) => revision > watch.sent && atMs < Date.now() - compactAfterMs,
    )
    if (plural === 'events' && isCompacted) {
      body.end(`{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired"}}\n`)
      return body
    }
    this.#watches.add(watch)
    this.#sendPending(watch)
    return Object.assign(body, {
      setTimeout: (ms: number, onSilence: () => void) => {
        const restart = () => {
          clearTimeout(silence)
          silence = setTimeout(onSilence, ms)
        }
        body.on('data', restart)
        restart()
      },
    })
  }

  #sendPending(watch: { plural: string; body: PassThrough; sent: number }): void {
    for (const { plural, revision } of this.writes.filter((one) => one.revision > watch.sent)) {
      if (plural === watch.plural) watch.body.write(line('ADDED', plural, revision))
      watch.sent = revision
    }
  }

  #sendBookmark({ plural, body, sent }: { plural: string; body: PassThrough; sent: number }): void {
    body.write(line('BOOKMARK', plural, Math.max(sent, this.#revision)))
  }
}

function line(type: string, plural: string, revision: number): string {
  const metadata = { name: `n${revision}`, namespace: 'shop', resourceVersion: String(revision) }
  return `${JSON.stringify({ type, object: { kind: plural, apiVersion: 'v1', metadata } })}\n`
}

const resource = (plural: string) => ({
  group: '',
  version: 'v1',
  plural,
  kind: plural,
  namespaced: true,
  shortNames: [],
})

describe('a mostly idle hour', () => {
  it.each([
    ['only leases', [], 0],
    ['occasional Events', [3, 14, 33, 52], 0],
    ['watches that overtake a slow discovery', [], 25_000],
  ])('loses and repeats nothing with %s', async (_what, eventMinutes, discoveryMs) => {
    const server = new QuietServer()
    const stop = new AbortController()
    const items: SourceItem[] = []
    const failures: unknown[] = []
    const plurals = ['configmaps', 'leases', 'events']
    const streams = plurals.map((plural) => new ObjectStream(resource(plural), `/registry/${plural}/`, 100n))
    const client = {
      open: async (...request: Parameters<QuietServer['open']>) => server.open(...request),
      text: async () => JSON.stringify({ metadata: { resourceVersion: String(server.head) } }),
    }
    const watched = (async () => {
      const options = {
        client: client as unknown as ApiClient,
        clock: systemClock,
        signal: stop.signal,
        limits: apiLimits,
        through: { revision: 100n, atMs: Date.now() },
        head: { latest: 100n, read: async () => server.head },
        streams,
        gone: [],
        async rediscover() {
          await new Promise((resolve) => setTimeout(resolve, discoveryMs))
          return { streams, gone: [] }
        },
        hasChangeAt: async () => false,
        failures: new ResourceFailures((all) => failures.push(...all)),
        log: () => {},
        random: () => 0.5,
      }
      for await (const item of watchCluster(options)) items.push(item)
    })()
    for (let second = 0; second < 3_600; second += 10) {
      if (eventMinutes.some((at) => at * 60 === second)) server.write('events')
      server.write('leases')
      await vi.advanceTimersByTimeAsync(10_000)
    }
    await vi.advanceTimersByTimeAsync(minute)
    stop.abort()
    await vi.advanceTimersByTimeAsync(minute)
    await watched

    expect(items.filter(({ kind }) => kind === 'gap')).toEqual([])
    expect(failures).toEqual([])
    const delivered = items.flatMap((item) => (item.kind === 'events' || item.kind === 'late' ? item.events : []))
    expect(delivered.map(({ modRevision }) => Number(modRevision))).toEqual(
      server.writes.map(({ revision }) => revision),
    )
    expect(delivered.length).toBe(360 + eventMinutes.length)
  })
})
