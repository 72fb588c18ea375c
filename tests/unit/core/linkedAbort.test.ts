import { getEventListeners } from 'node:events'
import { expect, test } from 'vitest'
import { linkedAbort } from '@/lib/core/time/linkedAbort'

test('a linked signal aborts like that of AbortSignal.any, with the reason of the first parent that does', () => {
  const [first, second] = [new AbortController(), new AbortController()]
  const pairOf = () => [
    linkedAbort(first.signal, undefined, second.signal).signal,
    AbortSignal.any([first.signal, second.signal]),
  ]
  const before = pairOf()
  expect(before.map(({ aborted }) => aborted)).toEqual([false, false])
  second.abort('second')
  const after = pairOf()
  first.abort('first')
  expect([...before, ...after].map(({ reason }) => reason)).toEqual(['second', 'second', 'second', 'second'])
})

test('aborting or releasing one signal affects neither its parent nor its siblings', () => {
  const parent = new AbortController()
  const [aborted, released, kept] = [linkedAbort(parent.signal), linkedAbort(parent.signal), linkedAbort(parent.signal)]
  aborted.abort('own')
  released.release()
  expect([parent.signal.aborted, kept.signal.aborted]).toEqual([false, false])
  parent.abort('parent')
  expect([aborted, released, kept].map(({ signal }) => signal.reason)).toEqual(['own', undefined, 'parent'])
})

test('many linked signals do not make Node.js warn about too many listeners', () => {
  const parent = new AbortController()
  const linked = Array.from({ length: 100 }, () => linkedAbort(parent.signal))
  expect(getEventListeners(parent.signal, 'abort')).toHaveLength(1)
  parent.abort()
  expect(linked.every(({ signal }) => signal.aborted)).toBe(true)
})
