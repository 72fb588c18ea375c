import type { ClusterSettings } from '../../../lib/config/settings'
import { systemClock } from '../../../lib/core/clock'
import {
  type KeyEvent,
  type WatchItem,
  type WatchKeyspaceOptions,
  type WatchLimits,
  watchKeyspace,
} from '../../../lib/etcd'
import { until } from '../until'
import type { EtcdctlEvent } from './etcdOracle'

/** A watch session that collects all items and events. */
export interface WatchSession {
  readonly items: readonly WatchItem[]
  readonly events: readonly KeyEvent[]
  /** How the session ended, or null while it is running. `error` is null if it ended normally. */
  readonly ended: { readonly error: unknown } | null
  /** Resolves once the revision has been delivered. Rejects if the session ends first. */
  through(revision: bigint, deadlineMs?: number): Promise<void>
  item<K extends WatchItem['kind']>(kind: K): Promise<Extract<WatchItem, { kind: K }>>
  end(deadlineMs?: number): Promise<unknown>
  stop(): Promise<void>
}

export interface WatchSessionOptions {
  readonly settings: ClusterSettings
  readonly after?: bigint
  readonly clusterId?: string | null
  readonly limits?: Partial<WatchLimits>
  readonly headRevision?: () => bigint | null
  readonly continues?: NonNullable<WatchKeyspaceOptions['continues']>
  /** Called with each item. The session waits for the returned promise before it reads the next item. */
  readonly consume?: (item: WatchItem) => Promise<void>
}

export function startWatch(options: WatchSessionOptions): WatchSession {
  const { settings, after = 0n, clusterId = null, limits, headRevision, continues, consume } = options
  const abort = new AbortController()
  const items: WatchItem[] = []
  const events: KeyEvent[] = []
  let delivered = after
  let ended: { error: unknown } | null = null
  const session = watchKeyspace({
    settings,
    afterRevision: after,
    expectedClusterId: clusterId,
    clock: systemClock,
    signal: abort.signal,
    ...(limits ? { limits } : {}),
    ...(headRevision ? { headRevision } : {}),
    ...(continues ? { continues } : {}),
  })
  const running = (async () => {
    try {
      for await (const item of session) {
        items.push(item)
        if (item.kind === 'events') {
          for (const event of item.events) events.push(event)
          delivered = item.through
        }
        await consume?.(item)
      }
      ended = { error: null }
    } catch (error) {
      ended = { error }
    }
  })()
  return {
    items,
    events,
    get ended() {
      return ended
    },
    through: async (revision, deadlineMs) => {
      await until(
        `revision ${revision} to be delivered`,
        () => {
          if (ended && delivered < revision) throw ended.error ?? new Error('the session ended')
          return delivered >= revision
        },
        deadlineMs,
      )
    },
    item: (kind) =>
      until(`an item "${kind}"`, () =>
        items.find((item): item is Extract<WatchItem, { kind: typeof kind }> => item.kind === kind),
      ),
    end: async (deadlineMs) => {
      await until('the end of the session', () => ended !== null, deadlineMs)
      return ended?.error
    },
    stop: async () => {
      abort.abort()
      await running
    },
  }
}

/** Converts events to the format of `etcdctlEvents`, so that the two can be compared. */
export function asWitnessed(events: readonly KeyEvent[]): EtcdctlEvent[] {
  let revision = -1n
  let ordinal = 0
  return events.map((event) => {
    ordinal = event.modRevision === revision ? ordinal + 1 : 0
    revision = event.modRevision
    return {
      revision,
      ordinal,
      type: event.type,
      key: Buffer.from(event.key).toString('base64'),
      value: Buffer.from(event.value).toString('base64'),
      createRevision: event.createRevision,
      version: event.version,
      leaseId: event.leaseId,
    }
  })
}

/** Describes the first difference in one line, or returns null. A plain comparison would print megabytes. */
export function firstDifference(received: readonly EtcdctlEvent[], witnessed: readonly EtcdctlEvent[]): string | null {
  const print = (event: EtcdctlEvent | undefined) =>
    event
      ? `${event.revision}.${event.ordinal} ${event.type} ${event.key} v${event.version} ${event.value.length}`
      : 'nothing'
  const text = (event: EtcdctlEvent | undefined) =>
    event &&
    [
      event.revision,
      event.ordinal,
      event.type,
      event.key,
      event.value,
      event.createRevision,
      event.version,
      event.leaseId,
    ].join()
  for (let i = 0; i < Math.max(received.length, witnessed.length); i++) {
    if (text(received[i]) !== text(witnessed[i]))
      return `event ${i}: received ${print(received[i])}, witnessed ${print(witnessed[i])}`
  }
  return null
}
