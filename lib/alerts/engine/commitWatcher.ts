import type { StreamTopic } from '../../contract'
import type { Clock } from '../../core/clock'
import { Waker } from '../../core/time/scheduler'
import type { StoreReader } from '../../store'

interface Options {
  readonly reader: Pick<StoreReader, 'onCommit' | 'pulses' | 'alertEngine'>
  readonly clock: Clock
  readonly topics: readonly StreamTopic[]
  readonly signal: AbortSignal
}

/**
 * Returns a function that waits until data of one of the topics, or a rule, has changed since its previous call. The
 * wait also ends at `untilMs` and on abort.
 */
export function watchCommits({ reader, clock, topics, signal }: Options): (untilMs: number) => Promise<void> {
  const waker = new Waker(clock, signal)
  // A rule change is announced on the `alerts` topic.
  const isRelevant = (topic: StreamTopic) => topic === 'alerts' || topics.includes(topic)
  const stopListening = reader.onCommit((changed) => changed.some(isRelevant) && waker.wake())
  signal.addEventListener('abort', stopListening)
  let seen = ''
  // Do not sleep in the first call, because no earlier change counters exist to compare with.
  waker.wake()

  return async (untilMs) => {
    for (;;) {
      await waker.sleep(untilMs - clock.nowMs())
      if (signal.aborted) return
      // A commit can be announced twice, so compare the database's change counters to see whether anything is new.
      const newest = (await reader.pulses()).findLast(({ topic }) => topics.includes(topic))
      const before = seen
      seen = `${newest?.seq} ${(await reader.alertEngine()).rulesRevision}`
      if (seen !== before || clock.nowMs() >= untilMs) return
    }
  }
}
