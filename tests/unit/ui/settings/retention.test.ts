import { describe, expect, it } from 'vitest'
import {
  ageOptions,
  completeSince,
  describeRetentionPreview,
  formatRetentionAge,
  limitOf,
  optionValueOf,
  retentionHeadline,
  samePolicy,
  sizeOptions,
} from '@/app/_screens/settings/prepareRetention'
import { keepAll, type RetentionResponse, retentionPolicy } from '@/lib/contract'
import { recommendedRetention as suggested } from '@/lib/contract/plain'

const dayMs = 86_400_000
const retention = (overrides: Partial<RetentionResponse> = {}): RetentionResponse => ({
  policy: keepAll,
  source: 'default',
  setAt: null,
  archived: false,
  classes: [],
  horizons: [],
  databaseBytes: 30 * 2 ** 20,
  usedBytes: 20 * 2 ** 20,
  lastRun: null,
  ...overrides,
})

describe('retention settings', () => {
  it.each([
    [keepAll, 'Everything is kept; the database uses 20 MiB'],
    [suggested, 'Kept: heartbeats 7 days, events 30 days, status 90 days, the rest forever; the database uses 20 MiB'],
    [
      { ...keepAll, maxDatabaseBytes: 2 ** 30 },
      'Everything is kept, even above the size limit; the database uses 20 MiB',
    ],
  ])('summarizes what the policy keeps', (policy, sentence) => {
    expect(retentionHeadline(retention({ policy }))).toEqual({ tone: 'ok', sentence })
  })

  it('warns if the last run had a problem', () => {
    const time = '2026-01-01T00:00:00.000Z'
    const counts = { removedChanges: 0, removedKeys: 0, freedBytes: 0 }
    const lastRun = { startedAt: time, endedAt: time, ...counts, problem: 'why' }
    expect(retentionHeadline(retention({ policy: suggested, lastRun })).tone).toBe('warn')
  })

  it('offers the current value even if it is not a standard option', () => {
    expect(ageOptions(7 * dayMs)).toEqual(ageOptions(null))
    expect(ageOptions(5 * dayMs)[0]).toEqual({ value: String(5 * dayMs), label: '5 days' })
    expect(formatRetentionAge(90_000_000)).toBe('25 hours')
    expect(sizeOptions(3 * 2 ** 30)[0]?.label).toBe('3 GiB')
  })

  it('offers only values that the server accepts', () => {
    for (const { value } of ageOptions(null)) {
      const policy = { ...keepAll, statusMs: limitOf(value) }
      expect(retentionPolicy.safeParse(policy).success).toBe(true)
      expect(optionValueOf(policy.statusMs)).toBe(value)
    }
    for (const { value } of sizeOptions(null)) {
      expect(retentionPolicy.safeParse({ ...keepAll, maxDatabaseBytes: limitOf(value) }).success).toBe(true)
    }
    expect(retentionPolicy.safeParse(suggested).success).toBe(true)
    expect(samePolicy(suggested, { ...suggested })).toBe(true)
    expect(samePolicy(suggested, { ...suggested, maxDatabaseBytes: 2 ** 30 })).toBe(false)
  })

  it.each([
    [0, 0, 'Nothing would be removed now.'],
    [1, 200, '1 change, about 200 B, would be removed.'],
    [312_000, 25_270_682, '312,000 changes, about 24.1 MiB, would be removed.'],
  ])('describes a preview of %i changes', (changes, bytes, sentence) => {
    expect(describeRetentionPreview({ classes: [], changes, bytes, note: null })).toBe(sentence)
  })

  it('uses the newest horizon as the time since which a class is complete', () => {
    const horizon = (epoch: number, at: string) => ({ epoch, class: 'status' as const, revision: '9', at })
    const horizons = [horizon(1, '2026-01-01T00:00:00.000Z'), horizon(2, '2026-02-01T00:00:00.000Z')]
    expect(completeSince(horizons, 'status')).toBe('2026-02-01T00:00:00.000Z')
    expect(completeSince(horizons, 'events')).toBeNull()
  })
})
