import { type Clock, startTimer } from '../core/clock'
import type { ApiLimits } from './limits'

/** Runs `work` on all items, at most `limit` at a time. Rejects with the first failure. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = new Array(items.length)
  let next = 0
  const worker = async () => {
    for (let i = next++; i < items.length; i = next++) results[i] = await work(items[i] as T)
  }
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker))
  return results
}

/**
 * Yields each item with its sequence, in order. The first values of up to `limit` sequences are requested at a time,
 * including the one that was yielded last. A failure is thrown when its sequence is read.
 */
export function* startedAhead<Item, Value>(
  items: readonly Item[],
  limit: number,
  open: (item: Item) => AsyncGenerator<Value>,
): Generator<[Item, AsyncGenerator<Value>]> {
  const started: [Item, AsyncGenerator<Value>][] = []
  for (const item of items) {
    const values = open(item)
    const first = values.next()
    // The caller may never read this sequence.
    first.catch(() => undefined)
    started.push([item, resumed(first, values)])
    if (started.length >= limit) yield* started.splice(0, 1)
  }
  yield* started
}

async function* resumed<Value>(first: Promise<IteratorResult<Value>>, rest: AsyncGenerator<Value>) {
  const { done, value } = await first
  if (done) return
  yield value
  yield* rest
}

export type Limiter = <T>(work: () => Promise<T>) => Promise<T>

/** Limits concurrent requests. Slow work loses its slot and continues, so that it cannot block the queue. */
export function createLimiter(clock: Clock, { requests, slotMs }: Pick<ApiLimits, 'requests' | 'slotMs'>): Limiter {
  const waiting: (() => void)[] = []
  let free = requests
  return async (work) => {
    if (free > 0) free--
    else await new Promise<void>((start) => waiting.push(start))
    let hasSlot = true
    const release = () => {
      if (!hasSlot) return
      hasSlot = false
      const startNext = waiting.shift()
      if (startNext === undefined) free++
      else startNext()
    }
    const cancel = startTimer(clock, slotMs, release)
    try {
      return await work()
    } finally {
      cancel()
      release()
    }
  }
}
