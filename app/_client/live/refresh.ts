import type { ChangedFrame, StreamTopic } from '@/lib/contract'

/**
 * Decides which queries to refetch when `changed` frames arrive. LiveProvider executes the plan.
 *
 * A query key begins with `[topic, cluster]`, where the cluster is a name, a list of names, or `*` for all.
 * `meta.topics` lists additional topics.
 * A query is refetched at most once in each period of `meta.everyMs`, and `meta.everyMsByTopic` overrides it per topic.
 */

declare module '@tanstack/react-query' {
  interface Register {
    queryMeta: Partial<Pick<WatchedQuery, 'topics' | 'everyMs' | 'everyMsByTopic'>>
  }
}

/** A query that is still fetching is checked again after this delay. If cancelled, a slow query might never finish. */
const RECHECK_MS = 30

/**
 * A frame is the stream's message that a topic changed. Received frames and started requests are numbered by one
 * counter, so `order` shows whether a request started before or after this frame arrived.
 */
export interface ReceivedFrame extends ChangedFrame {
  readonly order: number
}

export interface WatchedQuery {
  readonly key: readonly unknown[]
  readonly topics: readonly StreamTopic[]
  readonly everyMs: number
  readonly everyMsByTopic?: Readonly<Partial<Record<StreamTopic, number>>> | undefined
  readonly updatedAtMs: number
  /** The sequence number of the query's last request, or 0 if unknown. Frames with a lower number need no refetch. */
  readonly lastFetchOrder: number
  /** True while a request is in progress. Its response may predate the change, so the query is refetched afterwards. */
  readonly fetching: boolean
}

export interface RefreshPlan<Q> {
  readonly now: readonly Q[]
  /** The milliseconds until the first postponed query is due, or null if there is none. */
  readonly laterMs: number | null
}

/** Keeps only the latest frame of each topic and cluster, which supersedes the others. */
export function mergeFrames(frames: readonly ReceivedFrame[]): readonly ReceivedFrame[] {
  const newest = new Map<string, ReceivedFrame>()
  for (const frame of frames) newest.set(`${frame.topic}\n${frame.cluster}`, frame)
  return [...newest.values()]
}

export function affectsQuery(frame: ChangedFrame, query: Pick<WatchedQuery, 'key' | 'topics'>): boolean {
  const [topic, cluster] = query.key
  if (cluster !== '*' && ![cluster].flat().includes(frame.cluster)) return false
  return topic === frame.topic || query.topics.includes(frame.topic)
}

/** All tabs refetch on the same ticks of the clock, so that the server can give them one answer. */
const nextTickMs = (afterMs: number, everyMs: number) =>
  everyMs === 0 ? afterMs : (Math.floor(afterMs / everyMs) + 1) * everyMs

export function planRefresh<Q extends WatchedQuery>(
  frames: readonly ReceivedFrame[],
  queries: readonly Q[],
  nowMs: number,
): RefreshPlan<Q> {
  const now: Q[] = []
  let laterMs: number | null = null
  for (const query of queries) {
    const causes = frames.filter((frame) => frame.order > query.lastFetchOrder && affectsQuery(frame, query))
    if (causes.length === 0) continue
    const everyMs = Math.min(...causes.map(({ topic }) => query.everyMsByTopic?.[topic] ?? query.everyMs))
    // An update has a future time if the browser's clock has been set back since.
    const dueMs = query.updatedAtMs > nowMs ? nowMs : nextTickMs(query.updatedAtMs, everyMs)
    const waitMs = query.fetching ? RECHECK_MS : dueMs - nowMs
    if (waitMs <= 0) {
      now.push(query)
      continue
    }
    laterMs = laterMs === null ? waitMs : Math.min(laterMs, waitMs)
  }
  return { now, laterMs }
}
