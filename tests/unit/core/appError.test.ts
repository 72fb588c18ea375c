import { expect, it } from 'vitest'
import { AppError } from '@/lib/core/errors'

it('recognizes an error from another copy of the module, and no other error', async () => {
  const copy = await import(new URL('../../../lib/core/errors.ts?copy', import.meta.url).href)
  expect(copy.AppError).not.toBe(AppError)
  expect(new copy.AppError('NOT_COVERED', 'removed') instanceof AppError).toBe(true)
  const others = [Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }), { name: 'AppError', code: '' }, null]
  expect(others.filter((error) => error instanceof AppError)).toEqual([])
})

it('does not treat a plain AppError as an instance of a subclass', () => {
  class RetryLater extends AppError {}
  const errors = [new AppError('UNREACHABLE', 'down'), new RetryLater('UNREACHABLE', 'busy')]
  expect(errors.map((error) => [error instanceof AppError, error instanceof RetryLater])).toEqual([
    [true, false],
    [true, true],
  ])
})
