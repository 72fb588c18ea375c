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
