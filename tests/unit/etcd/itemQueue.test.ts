import { describe, expect, it } from 'vitest'
import { ItemQueue } from '@/lib/etcd/watch/itemQueue'

async function drainAll<T>(queue: ItemQueue<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of queue.drain()) items.push(item)
  return items
}

describe('ItemQueue', () => {
  it('keeps the order and drops nothing, even beyond its limits', async () => {
    const queue = new ItemQueue<number>({ bytes: 2, count: 2 }, () => undefined)
    for (let i = 0; i < 10; i++) queue.push(i, 1, 1)
    queue.end()
    expect(await drainAll(queue)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
  })

  it.each([
    ['bytes', 4, 1],
    ['count', 1, 4],
  ])('is full at the %s limit, and calls onDrain when it is half empty', async (_, bytes, count) => {
    let drainCalls = 0
    const queue = new ItemQueue<string>({ bytes: 8, count: 8 }, () => drainCalls++)
    queue.push('a', bytes, count)
    expect(queue.isFull).toBe(false)
    queue.push('b', bytes, count)
    expect(queue.isFull).toBe(true)
    const draining = queue.drain()
    await draining.next()
    expect(drainCalls).toBe(0)
    await draining.next()
    expect(drainCalls).toBe(1)
    expect(queue.isFull).toBe(false)
  })

  it('counts an item until the consumer requests the next', async () => {
    const queue = new ItemQueue<string>({ bytes: 1, count: 9 }, () => undefined)
    queue.push('a', 1, 1)
    const draining = queue.drain()
    await draining.next()
    expect(queue.isFull).toBe(true)
    queue.end()
    await draining.next()
    expect(queue.isFull).toBe(false)
  })

  it('throws an error only after the preceding items', async () => {
    const queue = new ItemQueue<string>({ bytes: 9, count: 9 }, () => undefined)
    queue.push('a', 1, 1)
    queue.end(new Error('gone'))
    queue.push('late', 1, 1)
    const seen: string[] = []
    await expect(
      (async () => {
        for await (const item of queue.drain()) seen.push(item)
      })(),
    ).rejects.toThrow('gone')
    expect(seen).toEqual(['a'])
  })

  it('wakes a waiting consumer', async () => {
    const queue = new ItemQueue<string>({ bytes: 9, count: 9 }, () => undefined)
    const first = queue.drain().next()
    queue.push('a', 1, 1)
    expect(await first).toEqual({ value: 'a', done: false })
  })
})
