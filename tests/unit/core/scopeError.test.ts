import { expect, it } from 'vitest'
import { ScopeError } from '@/lib/core/errors'

it('recognizes an error from another copy of the module, and no other error', async () => {
  const copy = await import(new URL('../../../lib/core/errors.ts?copy', import.meta.url).href)
  expect(copy.ScopeError).not.toBe(ScopeError)
  expect(new copy.ScopeError('NOT_COVERED', 'removed') instanceof ScopeError).toBe(true)
  const others = [Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }), { name: 'ScopeError', code: '' }, null]
  expect(others.filter((error) => error instanceof ScopeError)).toEqual([])
})

it('does not take an error for an instance of a subclass', () => {
  class RetryLater extends ScopeError {}
  const errors = [new ScopeError('UNREACHABLE', 'down'), new RetryLater('UNREACHABLE', 'busy')]
  expect(errors.map((error) => [error instanceof ScopeError, error instanceof RetryLater])).toEqual([
    [true, false],
    [true, true],
  ])
})
