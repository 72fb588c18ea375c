import { describe, expect, it } from 'vitest'
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatLag,
  formatMetric,
  formatNumber,
  formatShare,
  formatSpan,
  plural,
} from '@/app/_client/format'

describe('number formatting', () => {
  it.each([
    [0, '0'],
    [0.2, '0.2'],
    [41.94, '41.9'],
    [1240, '1,240'],
    [0.00887, '0.00887'],
    [123456, '123,000'],
  ])('formats %s as %s', (value, text) => expect(formatNumber(value)).toBe(text))

  it.each([
    [0, '0'],
    [9999, '9,999'],
    [41906, '41,906'],
    [2_680_417, '2,680,417'],
    [1_400_000_001, '1,400,000,001'],
  ])('formats the count %s as %s', (value, text) => expect(formatCount(value)).toBe(text))

  it.each([
    [0, '0 B'],
    [1023, '1,023 B'],
    [1024, '1 KiB'],
    [14_541, '14.2 KiB'],
    [6_335_076_761, '5.9 GiB'],
    [321_912_832, '307 MiB'],
  ])('formats %s bytes as %s', (value, text) => expect(formatBytes(value)).toBe(text))
})

describe('duration formatting', () => {
  it.each([
    [0.42, '0.4 ms'],
    [18, '18 ms'],
    [1840, '1.84 s'],
    [730_000, '12 min 10 s'],
    [3_600_000, '1 h'],
    [13_260_000, '3 h 41 min'],
    [86_400_000, '1 day'],
    [260_000_000, '3 days'],
  ])('formats %s ms', (ms, text) => expect(formatDuration(ms)).toBe(text))

  it('keeps only the largest unit of a span', () => {
    expect([formatSpan(59_999), formatSpan(61_000), formatSpan(7_300_000), formatSpan(2 * 86_400_000)]).toEqual([
      '59 s',
      '1 min',
      '2 h',
      '2 days',
    ])
  })

  it('shows tenths of a second for a small lag', () => {
    expect([formatLag(200), formatLag(9_900), formatLag(61_000)]).toEqual(['0.2 s', '9.9 s', '1 min'])
  })
})

it.each([
  [0.0094, 'seconds', '9.4 ms'],
  [1.5, 'seconds', '1.5 s'],
  [2048, 'bytes/s', '2 KiB/s'],
  [182, '1/s', '182/s'],
  [0.36, 'ratio', '36%'],
  [12, 'count', '12'],
])('formats %s in %s as %s', (value, unit, text) => expect(formatMetric(value, unit)).toBe(text))

it('does not round a share under one percent to zero', () => {
  expect([formatShare(0), formatShare(0.004), formatShare(0.41)]).toEqual(['0%', '< 1%', '41%'])
})

it('uses the singular only for one', () => {
  expect([plural(1, 'failure'), plural(0, 'failure'), plural(2, 'failure')]).toEqual([
    '1 failure',
    '0 failures',
    '2 failures',
  ])
})

it.each([
  [3 / 3_600, '1/s', '3/h'],
  [2 / 86_400, '1/s', '2/day'],
  [0.056, '1/s', '0.056/s'],
  [0, '1/s', '0/s'],
  [1_024 / 3_600, 'bytes/s', '1 KiB/h'],
  [2_048, 'bytes/s', '2 KiB/s'],
])('gives a slow rate a longer period: %d %s', (value, unit, text) => {
  expect(formatMetric(value, unit)).toBe(text)
})
