import { expect, it } from 'vitest'
import { timeOf } from '@/lib/core/time/instant'
import { forChart } from '@/lib/query/applications/forChart'

const term = (from: number, to: number, holder: string | null) => ({ from: timeOf(from), to: timeOf(to), holder })
const short = Array.from({ length: 200 }, (_, at) => term(at, at + 1, at === 50 ? null : `node-${at % 2}`))
const drawn = (terms: object[]) =>
  forChart({ leadership: { terms, changes: [] } }, { fromMs: 0, toMs: 100_000 }).leadership.terms

it('joins short terms, but not a vacancy, a long term, an unknown time or the last term', () => {
  const exact = [term(200, 5_000, 'long'), term(5_000, 5_001, 'a'), term(5_002, 5_003, 'b'), term(5_003, 5_004, 'c')]
  expect(drawn([...short, ...exact])).toEqual([
    { ...term(0, 50, 'node-1'), joined: 50 },
    term(50, 51, null),
    { ...term(51, 200, 'node-1'), joined: 149 },
    ...exact,
  ])
  expect(drawn(short.slice(0, 100))).toEqual(short.slice(0, 100))
})
