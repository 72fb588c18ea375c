import { expect, it } from 'vitest'
import { Places } from '@/lib/http/places'

it('limits slots per caller and in total, and releases each slot only once', () => {
  const places = new Places('exports', { ofCaller: 2, inAll: 3 })
  const leave = places.enter('ann')
  places.enter('ann')
  expect(() => places.enter('ann')).toThrow('You have reached the limit of 2 concurrent exports. Try again in 3 s.')
  places.enter('bob')
  expect(() => places.enter('bob')).toThrow(
    'The server has reached its limit of 3 concurrent exports. Try again in 3 s.',
  )
  leave()
  leave()
  expect(places.taken).toBe(2)
  places.enter('ann')
  expect(() => places.enter('ann')).toThrow()
})
