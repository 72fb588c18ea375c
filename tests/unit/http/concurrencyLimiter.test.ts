import { expect, it } from 'vitest'
import { ConcurrencyLimiter } from '@/lib/http/concurrencyLimiter'

it('limits slots per caller and in total, and releases each slot only once', () => {
  const limiter = new ConcurrencyLimiter('exports', { perCaller: 2, total: 3 })
  const release = limiter.acquire('ann')
  limiter.acquire('ann')
  expect(() => limiter.acquire('ann')).toThrow('You have reached the limit of 2 concurrent exports. Try again in 3 s.')
  limiter.acquire('bob')
  expect(() => limiter.acquire('bob')).toThrow(
    'The server has reached its limit of 3 concurrent exports. Try again in 3 s.',
  )
  release()
  release()
  expect(limiter.taken).toBe(2)
  limiter.acquire('ann')
  expect(() => limiter.acquire('ann')).toThrow()
})
