import { describe, expect, it } from 'vitest'
import { rangeAround } from '@/app/_screens/members/leaderChanges/rangeAround'

const at = (seconds: number) => Date.UTC(2026, 0, 15, 12) + seconds * 1_000
const iso = (seconds: number) => new Date(at(seconds)).toISOString()
const epochs = [{ epoch: 1, startedAt: iso(0), reason: null }]

describe('the time range of a leader change', () => {
  it.each([
    ['is five minutes on each side within a long recording', 1_000, 'live', [700, 1_300]],
    ['starts with the recording', 30, 'live', [0, 330]],
    ['ends now', 1_980, 'live', [1_680, 2_000]],
    ['ends with a recording that has stopped', 1_400, 'archived', [1_100, 1_500]],
    ['is not cut for a change that was imported from before the recording', -900, 'live', [-1_200, -600]],
  ] as const)('%s', (_, seconds, state, [from, to]) => {
    const range = rangeAround(at(seconds), { epochs, state, since: iso(1_500) }, at(2_000))
    expect(range).toEqual({ fromMs: at(from), toMs: at(to) })
  })
})
