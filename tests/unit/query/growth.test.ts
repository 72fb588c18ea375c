import { expect, test } from 'vitest'
import { growthOf } from '@/lib/query/members/quota'

const minute = 60_000
const mib = 1024 * 1024
/** One size sample per minute for four hours. */
const sizes = (at: (minutes: number) => number) =>
  Array.from({ length: 241 }, (_, i) => [i * minute, at(i) * mib] as const)

test.each([
  ['that grows', (m: number) => 100 + m, true],
  ['that grows in steps of 16 MiB, as the file does', (m: number) => 100 + Math.floor(m / 40) * 16, true],
  ['that stopped growing half an hour ago', (m: number) => 100 + Math.min(m, 210) * 5, false],
  ['of constant size', () => 100, false],
])('detects whether there is growth in a database %s', (_what, at, grows) => {
  const growth = growthOf(sizes(at))
  expect((growth?.bytesPerMs ?? 0) > 0).toBe(grows)
})
