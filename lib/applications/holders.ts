import type { RecordedTime, Takeover } from './profile'

/** A key that competes for a lock or for leadership. */
export interface LockContender {
  readonly key: string
  readonly createRevision: bigint
  readonly name: string
}

/** `claim` is null if the key was deleted. */
export interface ClaimEvent extends RecordedTime {
  readonly key: string
  readonly claim: LockContender | null
}

/** The state from this revision on: `queue[0]` is the holder, and the others are waiting. */
export interface HolderState extends RecordedTime {
  readonly queue: readonly string[]
  readonly waiters: number
}

const maxQueueNames = 21

export interface ReplayStart extends RecordedTime {
  readonly claims: readonly LockContender[]
  /** The previous holder, if the key has no holder at the start. */
  readonly vacancy: { readonly holder: string; readonly since: RecordedTime } | null
}

/**
 * Replays the events of a lock or an election to find its holder over time. The oldest existing key is the holder. A
 * waiter takes over without a write, so only the deletion of the previous key shows the change. If `isOneKey` is set,
 * all holders use the same key, and the holder changes when the name in that key changes.
 */
export function replayClaims(
  start: ReplayStart,
  events: readonly ClaimEvent[],
  isOneKey: boolean,
): { readonly standings: HolderState[]; readonly takeovers: Takeover[] } {
  const live = new Map(start.claims.map((claim) => [claim.key, claim]))
  const standings: HolderState[] = []
  const takeovers: Takeover[] = []
  const recordState = ({ revision, atMs, isEstimated }: RecordedTime): LockContender | undefined => {
    const queue = [...live.values()].sort((a, b) => Number(a.createRevision - b.createRevision))
    const names = queue.slice(0, maxQueueNames).map(({ name }) => name)
    standings.push({ revision, atMs, isEstimated, queue: names, waiters: Math.max(0, queue.length - 1) })
    return queue[0]
  }
  let holder = recordState(start)
  let { vacancy } = start
  for (const [at, event] of events.entries()) {
    const { key, claim, ...time } = event
    if (claim === null) live.delete(key)
    else live.set(key, claim)
    // The changes of one revision are atomic, so intermediate states are skipped.
    if (events[at + 1]?.revision === event.revision) continue
    const next = recordState(time)
    const isSame =
      next?.key === holder?.key &&
      next?.createRevision === holder?.createRevision &&
      (!isOneKey || next?.name === holder?.name)
    if (!isSame && next !== undefined) {
      const released = holder === undefined ? (vacancy?.since ?? null) : null
      takeovers.push({ ...time, from: holder?.name ?? vacancy?.holder ?? null, to: next.name, released })
    } else if (!isSame && holder !== undefined) vacancy = { holder: holder.name, since: time }
    holder = next
  }
  return { standings, takeovers }
}
