import type { StreamTopic } from '../../contract'
import type { Clock } from '../../core/clock'
import { Waker } from '../../core/time/scheduler'
import type { StoreReader } from '../../store'
import { onJobCommit } from '../../store/commits'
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
  const stops = [
    reader.onCommit((changed) => changed.some((topic) => topics.includes(topic)) && waker.wake()),
    onJobCommit('settings', waker.wake),
  ]
  signal.addEventListener('abort', () => {
    for (const stopListening of stops) stopListening()
  })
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
