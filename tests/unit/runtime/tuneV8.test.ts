import { expect, it } from 'vitest'
import { createIdleDetector } from '@/lib/runtime/tuneV8'

/** Each character is one check of four seconds. `#` is busy, and `.` is idle. */
it.each([
  ['right after the start', '###...', '###...'],
  ['never between bursts that are 32 seconds apart', '.#.......#.......#', '.#################'],
  ['40 seconds after the last burst', '.#............', '.###########..'],
])('makes a process idle %s', (_when, load, expected) => {
  const isIdleAt = createIdleDetector()
  expect([...load].map((check) => (isIdleAt(check === '#' ? 0.2 : 0.02) ? '.' : '#')).join('')).toBe(expected)
})
