import { expect, it } from 'vitest'
import { SharedAnswers } from '@/lib/http/sharedAnswers'
import { FakeClock } from '../../support/fakes/fakeClock'

function setUp() {
  const clock = new FakeClock()
  const answers = new SharedAnswers(clock)
  const computed: { signal: AbortSignal; resolve: (text: string) => void; reject: (error: Error) => void }[] = []
  const ask = ({ id = 'a', acceptsReady = false } = {}) => {
    const client = new AbortController()
    const text = answers.answer(
      { id, acceptsReady, signal: client.signal },
      (signal) => new Promise((resolve, reject) => computed.push({ signal, resolve, reject })),
    )
    return { text, leave: () => client.abort() }
  }
  return { clock, answers, computed, ask }
}

it('computes one answer for equal concurrent requests, and another for a different one', async () => {
  const { computed, ask } = setUp()
  const requests = [ask(), ask(), ask({ id: 'b' })]
  for (const [at, { resolve }] of computed.entries()) resolve(`answer ${at}`)
  expect(await Promise.all(requests.map(({ text }) => text))).toEqual(['answer 0', 'answer 0', 'answer 1'])
})

it('cancels the work only when the last request has left, and does not join it afterwards', () => {
  const { computed, ask } = setUp()
  const first = ask()
  const second = ask()
  first.leave()
  expect(computed[0].signal.aborted).toBe(false)
  second.leave()
  expect(computed[0].signal.aborted).toBe(true)
  ask()
  expect(computed.map(({ signal }) => signal.aborted)).toEqual([true, false])
})

it('gives a ready answer only to a request that accepts one, and for half a second', async () => {
  const { clock, computed, ask } = setUp()
  const first = ask()
  computed[0].resolve('old')
  await first.text
  expect(await ask({ acceptsReady: true }).text).toBe('old')
  const strict = ask()
  computed[1].resolve('new')
  expect(await strict.text).toBe('new')
  await clock.advance(500)
  ask({ acceptsReady: true })
  expect(computed).toHaveLength(3)
})

it('does not keep an answer that was begun before the sharing ended', async () => {
  const { answers, computed, ask } = setUp()
  const before = ask()
  answers.end()
  computed[0].resolve('before')
  expect(await before.text).toBe('before')
  ask({ acceptsReady: true })
  expect(computed).toHaveLength(2)
})

it('does not keep a failure', async () => {
  const { computed, ask } = setUp()
  const first = ask()
  computed[0].reject(new Error('busy'))
  await expect(first.text).rejects.toThrow('busy')
  ask({ acceptsReady: true })
  expect(computed).toHaveLength(2)
})
