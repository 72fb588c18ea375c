import { describe, expect, it } from 'vitest'
import { createInbox } from '@/lib/collector/recording/inbox'
import type { Clock } from '@/lib/core/clock'

describe('inbox', () => {
  it('returns all queued items in order', async () => {
    const inbox = createInbox<number>(100)
    await inbox.put(1, 1)
    await inbox.put(2, 1)
    expect(await inbox.take()).toEqual([1, 2])
  })

  it('blocks the producer at the limit until the items are taken', async () => {
    const inbox = createInbox<number>(10)
    let passed = false
    const put = inbox.put(1, 10).then(() => {
      passed = true
    })
    await Promise.resolve()
    expect(passed).toBe(false)
    expect(await inbox.take()).toEqual([1])
    await put
    expect(passed).toBe(true)
  })

  it('returns the remaining items before the end', async () => {
    const inbox = createInbox<number>(100)
    await inbox.put(1, 1)
    inbox.end()
    expect(await inbox.take()).toEqual([1])
    expect(await inbox.take()).toBeNull()
  })

  it('rejects with the cause after the remaining items', async () => {
    const inbox = createInbox<number>(100)
    await inbox.put(1, 1)
    inbox.end(new Error('stream failed'))
    expect(await inbox.take()).toEqual([1])
    await expect(inbox.take()).rejects.toThrow('stream failed')
  })

  it('wakes a waiting consumer', async () => {
    const inbox = createInbox<number>(100)
    const taken = inbox.take()
    await inbox.put(7, 1)
    expect(await taken).toEqual([7])
  })

  it('never blocks the producer after it is closed', async () => {
    const inbox = createInbox<number>(1)
    const blocked = inbox.put(1, 5)
    inbox.close()
    await expect(blocked).resolves.toBeUndefined()
    await expect(inbox.put(2, 5)).resolves.toBeUndefined()
  })

  it('gathers until the timeout or until enough is queued', async () => {
    const sleeps: { ms: number; end: () => void }[] = []
    const clock: Clock = {
      nowMs: () => 0,
      sleep: (ms, signal) =>
        new Promise((end) => {
          sleeps.push({ ms, end })
          signal?.addEventListener('abort', () => end())
        }),
    }
    const inbox = createInbox<number>(100, clock)
    let gathered = false
    const gathering = inbox.gather(10, 5).then(() => {
      gathered = true
    })
    await inbox.put(1, 4)
    expect(sleeps.map(({ ms }) => ms)).toEqual([10])
    expect(gathered).toBe(false)
    await inbox.put(2, 1)
    await gathering
    expect(await inbox.take()).toEqual([1, 2])

    const timed = inbox.gather(10, 5)
    sleeps[1]?.end()
    await expect(timed).resolves.toBeUndefined()
  })

  it('stops gathering at the end of the input', async () => {
    const inbox = createInbox<number>(100)
    const gathering = inbox.gather(60_000, 5)
    inbox.end()
    await gathering
    await inbox.gather(60_000, 5)
    expect(await inbox.take()).toBeNull()
  })
})
