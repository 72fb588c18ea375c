import { expect, it } from 'vitest'
import { firstIndex } from '@/lib/core/firstIndex'

it('agrees with a linear search in every range of a list with repeated values', () => {
  const values = [1, 1, 3, 3, 3, 4, 7]
  for (let from = 0; from <= values.length; from++)
    for (let to = from; to <= values.length; to++)
      for (let wanted = 0; wanted <= 8; wanted++) {
        const linear = values.findIndex((value, at) => at >= from && at < to && value >= wanted)
        expect(firstIndex(from, to, (at) => values[at] >= wanted)).toBe(linear < 0 ? to : linear)
      }
})
