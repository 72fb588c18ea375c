import type { ClusterRef, LeaderChangeInput, StoreReader } from '../../store/store'
import { rollingRestartWindowMs } from './eventRules'
import type { MemberSignals, ProcessLifetime } from './signals'

/** Restarts are searched for within this time before and after a change. */
const searchWindowMs = rollingRestartWindowMs + 5 * 60_000
const scrapeMs = 5_000
/** A process's reported start time varies slightly, because it is derived from the host's boot time, which drifts. */
const sameStartMs = 2_000
/** States further apart than this have a gap in observation between them. */
const adjacentMs = 5_000
const processStart = 'process_start_time_seconds'

/** Reads the states and processes of the members that could vote at the time of a change. */
export async function readMembers(
  reader: StoreReader,
  cluster: ClusterRef,
  change: LeaderChangeInput,
): Promise<MemberSignals[]> {
  const { atMs } = change
  const range = { fromMs: atMs - searchWindowMs, toMs: atMs + searchWindowMs }
  const [states, starts, listed] = await Promise.all([
    reader.memberStates(cluster, range.fromMs, range.toMs),
    reader.series(cluster, { metric: processStart, agg: 'max', stepMs: scrapeMs, ...range }),
    reader.series(cluster, { metric: 'etcdscope_member_voting', agg: 'max', stepMs: scrapeMs, ...range }),
  ])
  const lastListedMs = new Map(listed.map(({ labels, points }) => [labels.member_id, points.at(-1)?.[0] ?? 0]))
  const wasRemoved = (memberId: string) => {
    const lastMs = lastListedMs.get(memberId) ?? Number.POSITIVE_INFINITY
    return lastMs <= atMs + scrapeMs && [...lastListedMs.values()].some((otherMs) => otherMs > lastMs + scrapeMs)
  }
  const ids = [...new Set(states.map((one) => one.memberId))]
  return ids.flatMap((memberId) => {
    const ownStates = states.filter((one) => one.memberId === memberId).sort((a, b) => a.fromMs - b.fromMs)
    const wasMember =
      ownStates.some((one) => one.fromMs <= atMs) && ownStates.some((one) => one.toMs >= atMs - change.leaderlessMs)
    const role = ownStates.findLast(
      (one) => one.fromMs <= atMs && one.state !== 'down' && one.state !== 'no-leader',
    )?.state
    if (memberId !== change.fromMemberId && (!wasMember || role === 'learner')) return []
    const responded = ownStates.find((one) => one.state !== 'down' && one.toMs >= atMs)
    const spans = (state: string) =>
      ownStates.flatMap((one, index) => {
        if (one.state !== state) return []
        const nextMs = ownStates[index + 1]?.fromMs ?? one.toMs
        return { fromMs: one.fromMs, toMs: nextMs - one.toMs <= adjacentMs ? Math.max(one.toMs, nextMs) : one.toMs }
      })
    return {
      memberId,
      name: ownStates.at(-1)?.name ?? memberId,
      down: spans('down'),
      leaderless: spans('no-leader'),
      respondedMs: responded === undefined ? null : Math.max(atMs, responded.fromMs),
      wasRemoved: wasRemoved(memberId),
      lifetimes: lifetimesOf(
        starts.filter(({ labels }) => labels.member_id === memberId).flatMap(({ points }) => points),
      ),
    }
  })
}

function lifetimesOf(points: readonly (readonly [number, number])[]): ProcessLifetime[] {
  const lifetimes: ProcessLifetime[] = []
  for (const [seenMs, seconds] of [...points].sort(([a], [b]) => a - b)) {
    const startMs = Math.round(seconds * 1000)
    const last = lifetimes.at(-1)
    if (last !== undefined && Math.abs(startMs - last.startMs) < sameStartMs) {
      lifetimes[lifetimes.length - 1] = { ...last, lastSeenMs: seenMs }
    } else lifetimes.push({ startMs, firstSeenMs: seenMs, lastSeenMs: seenMs })
  }
  return lifetimes
}
