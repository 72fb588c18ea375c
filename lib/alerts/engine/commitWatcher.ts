import type { StreamTopic } from '../../contract'
import type { Clock } from '../../core/clock'
import { Waker } from '../../core/time/scheduler'
import type { StoreReader } from '../../store'
import type { ChangeCounters } from '../evaluation/view'

interface Options {
  readonly reader: Pick<StoreReader, 'onCommit'>
  readonly clock: Clock
  readonly topics: readonly StreamTopic[]
  readonly signal: AbortSignal
}

/**
 * Returns a function that waits for a commit to one of `topics`, a rule change, `untilMs` or an abort. The function
 * returns at once if such a commit or rule change was announced after its previous call.
 */
export function watchCommits({ reader, clock, topics, signal }: Options): (untilMs: number) => Promise<void> {
  const waker = new Waker(clock, signal)
  // A rule change is announced on the `alerts` topic.
  const isRelevant = (topic: StreamTopic) => topic === 'alerts' || topics.includes(topic)
  const stopListening = reader.onCommit((changed) => changed.some(isRelevant) && waker.wake())
  signal.addEventListener('abort', stopListening)
  return (untilMs) => waker.sleep(untilMs - clock.nowMs())
}

/** Reads the change counters by cluster name. `onCommit` is not enough: its events name no cluster and can repeat. */
export async function readChangeCounters(
  reader: Pick<StoreReader, 'changeCounters'>,
): Promise<Map<string, ChangeCounters>> {
  const counters = new Map<string, ChangeCounters>()
  for (const { cluster, topic, seq } of await reader.changeCounters()) {
    counters.set(cluster, Object.assign(counters.get(cluster) ?? {}, { [topic]: seq }))
  }
  return counters
}
