import { authorWaitMs, type Change, type Cluster, filterWaitMs } from '../contract'
import { systemClock } from '../core/clock'
import { isTransient } from '../core/errors'
import { createBackoff } from '../core/time/backoff'
import type { RevisionAt } from '../store/interfaces/rows'
import type { ChangeNotification, Parameters, Source } from './source/source'

type Filter = Omit<Parameters<'changes'>, 'cluster' | 'order' | 'epoch' | 'fromRevision' | 'toRevision' | 'cursor'>

const pageLimit = 1000
const authorPollMs = 1_000

/**
 * Yields new changes in order and exactly once, even across disconnections and restarts. Each request asks for the
 * changes after the last position seen. A notification only triggers the next request.
 */
export async function* followChanges(
  source: Source,
  filter: Filter,
  since: { readonly cluster: Cluster; readonly newest: Change | undefined; readonly hasAuditLog?: boolean },
  signal: AbortSignal,
): AsyncGenerator<readonly Change[]> {
  const { name } = since.cluster
  let position = positionOf(since.cluster)
  if (since.newest !== undefined) position = later(position, positionAt(since.newest))
  for await (const notification of source.notifications(name, signal)) {
    if (notification !== null && notification.topic !== 'changes') continue
    const recorded = positionIn(notification) ?? (await fetchStoredPosition(source, name, signal))
    // A restored cluster starts a new epoch. The remaining changes of the old epoch come first.
    for (let { epoch } = position; epoch <= recorded.epoch; epoch++) {
      const fromRevision = epoch === position.epoch ? String(position.revision + 1n) : '0'
      // Later changes wait for their own notification, because they have not waited for their authors yet.
      const toRevision = since.hasAuditLog && epoch === recorded.epoch ? String(recorded.revision) : undefined
      const range = { ...filter, cluster: name, order: 'asc', epoch, fromRevision, toRevision, limit: pageLimit }
      if (since.hasAuditLog) await waitForAuthors(source, range, signal)
      let cursor: string | undefined
      do {
        const parameters = { ...range, cursor }
        const page = await withRetries(() => source.request('changes', parameters), signal)
        if (page === null) return
        if (page.items.length > 0) yield page.items
        const last = page.items.at(-1)
        if (last !== undefined) position = later(position, positionAt(last))
        cursor = page.nextCursor ?? undefined
      } while (cursor !== undefined)
    }
    position = later(position, recorded)
  }
}

export const selectsAuthors = ({ user, author, people }: Filter) => (user ?? author ?? people) !== undefined

/** Waits until each change in the range has an author, or is too old to get one. */
async function waitForAuthors(source: Source, range: Parameters<'changes'>, signal: AbortSignal): Promise<void> {
  // This limit applies if the server's clock is ahead.
  const startedMs = systemClock.nowMs()
  const [configurationMs, statusMs] = selectsAuthors(range) ? [filterWaitMs, authorWaitMs] : [authorWaitMs, 0]
  const isWaiting = ({ by, at, significance }: Change) =>
    by === undefined &&
    systemClock.nowMs() - Math.min(startedMs, Date.parse(at)) <
      (significance === 'spec' || significance === 'metadata' ? configurationMs : statusMs)
  const { user, author, people, q, ...byAnyone } = range
  let next: Parameters<'changes'> = byAnyone
  for (;;) {
    const page = await withRetries(() => source.request('changes', next), signal)
    const waiting = page?.items.find(isWaiting)
    if (waiting !== undefined) {
      next = { ...byAnyone, fromRevision: waiting.revision }
      await systemClock.sleep(authorPollMs, signal)
    } else if (page?.nextCursor) next = { ...next, cursor: page.nextCursor }
    else return
  }
}

/** Retries transient errors, such as during a server restart. Returns null if the signal aborts. */
async function withRetries<T>(request: () => Promise<T>, signal: AbortSignal): Promise<T | null> {
  const backoff = createBackoff({ firstMs: 250, limitMs: 5_000 })
  while (!signal.aborted) {
    try {
      return await request()
    } catch (error) {
      if (!signal.aborted && !isTransient(error)) throw error
      await systemClock.sleep(backoff.next(), signal)
    }
  }
  return null
}

async function fetchStoredPosition(source: Source, name: string, signal: AbortSignal): Promise<RevisionAt> {
  const clusters = await withRetries(() => source.request('clusters', {}), signal)
  const found = clusters?.items.find((cluster) => cluster.name === name)
  return found === undefined ? { epoch: 0, revision: 0n } : positionOf(found)
}

function positionOf({ epoch, storedRevision }: Cluster): RevisionAt {
  return { epoch, revision: BigInt(storedRevision ?? 0) }
}

function positionAt({ epoch, revision }: Change): RevisionAt {
  return { epoch, revision: BigInt(revision) }
}

/** Parses the `epoch:revision` cursor of a notification. Returns null if it has none. */
function positionIn(notification: ChangeNotification | null): RevisionAt | null {
  const [, epoch, revision] = /^(\d+):(\d+)$/.exec(notification?.cursor ?? '') ?? []
  return epoch === undefined || revision === undefined ? null : { epoch: Number(epoch), revision: BigInt(revision) }
}

function later(a: RevisionAt, b: RevisionAt): RevisionAt {
  if (a.epoch !== b.epoch) return a.epoch > b.epoch ? a : b
  return a.revision > b.revision ? a : b
}
