import { expect, it } from 'vitest'
import { Places } from '@/lib/http/places'

it('places are kept apart by caller, bounded in all, and free again once', () => {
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
