import { expect, it } from 'vitest'
import { countedEditsOf } from '@/app/_screens/overview/useCountedEdits'

const at = (minute: number) => new Date(minute * 60_000).toISOString()
const unloaded = { fromMs: 15 * 60_000, toMs: 35 * 60_000 }

it('marks the counts and changes of the time that the list has not loaded, and no others', () => {
  const counts = [0, 10, 20, 30, 40].map((minute) => ({ at: at(minute), changes: minute + 1 }))
  expect(countedEditsOf(counts, unloaded, 600_000).map(({ ms, changes }) => [ms / 60_000, changes])).toEqual([
    [15, 11],
    [20, 21],
    [30, 31],
  ])
  const changes = [14, 15, 34, 35].map((minute) => ({ at: at(minute) }))
  expect(countedEditsOf(changes, unloaded, 600_000).map(({ ms }) => ms / 60_000)).toEqual([15, 34])
})
