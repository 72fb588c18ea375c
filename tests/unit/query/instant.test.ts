import { describe, expect, it } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { parseDurationMs, parseInstant, parseRange } from '@/lib/core/time/instant'

const now = Date.parse('2026-03-01T12:00:00.000Z')

describe('parseInstant', () => {
  it.each([
    ['now', now],
    ['-1h', now - 3_600_000],
    ['-90s', now - 90_000],
    ['-250ms', now - 250],
    ['-2d', now - 172_800_000],
    ['-1w', now - 604_800_000],
    ['1772366400000', 1_772_366_400_000],
    ['2026-02-28T23:59:59Z', Date.parse('2026-02-28T23:59:59Z')],
    ['2026-02-28T23:59Z', Date.parse('2026-02-28T23:59:00Z')],
    ['2026-02-28', Date.parse('2026-02-28T00:00:00Z')],
    ['1772366400', 1_772_366_400_000],
    ['1h', now - 3_600_000],
    ['2024-02-29T00:00:00.123456789+02:00', Date.parse('2024-02-28T22:00:00.123Z')],
  ])('parses %s', (text, expected) => {
    expect(parseInstant(text, now, 'from')).toBe(expected)
  })

  it.each(['', 'soon', '0', '-1', '-1M', '2026-02-30T00:00:00Z', '2026-13-01T00:00:00Z', '2026-02-28T25:00:00Z'])(
    'rejects %j and names the parameter',
    (text) => {
      const error = caught(() => parseInstant(text, now, 'from'))
      expect(error).toMatchObject({ code: 'BAD_REQUEST', subject: 'from' })
    },
  )

  it('treats the same start and end date as the entire day', () => {
    const day = { from: '2026-02-28', to: '2026-02-28' }
    expect(parseRange(day, now)).toEqual({ fromMs: Date.parse('2026-02-28'), toMs: Date.parse('2026-03-01') })
  })

  it('rejects a range that ends before it starts', () => {
    expect(caught(() => parseRange({ from: 'now', to: '-1h' }, now))).toMatchObject({ subject: 'from' })
    expect(parseRange({ from: '-1h', to: 'now' }, now)).toEqual({ fromMs: now - 3_600_000, toMs: now })
  })
})

describe('parseDurationMs', () => {
  it.each([
    ['500', 500],
    ['500ms', 500],
    ['30s', 30_000],
    ['5m', 300_000],
    ['2h', 7_200_000],
    ['1d', 86_400_000],
    ['1.5 min', 90_000],
  ])('parses %s', (text, expected) => {
    expect(parseDurationMs(text, 'step')).toBe(expected)
  })
  it.each(['0', '0s', '-1s', '1.5', 's', ''])('rejects %j', (text) => {
    expect(caught(() => parseDurationMs(text, 'step'))).toMatchObject({ code: 'BAD_REQUEST', subject: 'step' })
  })
})

function caught(run: () => unknown): AppError {
  try {
    run()
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
  throw new Error('nothing was thrown')
}
