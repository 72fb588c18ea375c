import { describe, expect, it } from 'vitest'
import { joinBands } from '@/app/_charts/prepareBands'
import type { StepPoint } from '@/app/_charts/prepareSeries'
import { prepareSteps, type StepRun, stepPaths } from '@/app/_charts/prepareSteps'
import { timeScale } from '@/app/_charts/xScale'
import { seededRandom } from '../../../support/generators/seededRandom'

const scale = timeScale({ fromMs: 0, toMs: 1000 })
const steps = (points: readonly StepPoint[], more: Partial<Parameters<typeof prepareSteps>[1]> = {}) =>
  prepareSteps(points, { scale, widthPx: 100, endMs: 1000, ...more })
const plain = (runs: readonly StepRun[]) =>
  runs.map((run) => run.map(({ fromPx, toPx, value }) => [fromPx, toPx, value] as const))

describe('prepareSteps', () => {
  const cases: readonly (readonly [
    string,
    readonly StepPoint[],
    Parameters<typeof steps>[1],
    readonly (readonly (readonly [number, number, number])[])[],
  ])[] = [
    [
      'holds a value until the next step, and the last one until the end',
      [
        [0, 3],
        [400, 5],
      ],
      {},
      [
        [
          [0, 40, 3],
          [40, 100, 5],
        ],
      ],
    ],
    [
      'starts an earlier value at the edge of the span',
      [
        [-500, 3],
        [200, 4],
      ],
      {},
      [
        [
          [0, 20, 3],
          [20, 100, 4],
        ],
      ],
    ],
    ['draws nothing before the first step', [[300, 2]], {}, [[[30, 100, 2]]]],
    ['draws nothing after the end time', [[0, 2]], { endMs: 600 }, [[[0, 60, 2]]]],
    [
      'breaks the line at an unknown value',
      [
        [0, 2],
        [300, null],
        [500, 2],
      ],
      {},
      [[[0, 30, 2]], [[50, 100, 2]]],
    ],
    [
      'stops at a gap and continues with the new value',
      [
        [0, 2],
        [500, 4],
      ],
      { gaps: [{ fromMs: 300, toMs: 500, reason: 'away' }] },
      [[[0, 30, 2]], [[50, 100, 4]]],
    ],
    [
      'continues an unchanged value after a gap',
      [[0, 2]],
      { gaps: [{ fromMs: 300, toMs: 500, reason: 'away' }] },
      [[[0, 30, 2]], [[50, 100, 2]]],
    ],
    [
      'shows a step inside a gap only after the gap',
      [
        [0, 2],
        [400, 7],
      ],
      { gaps: [{ fromMs: 300, toMs: 500, reason: 'away' }] },
      [[[0, 30, 2]], [[50, 100, 7]]],
    ],
    [
      'omits steps outside the span',
      [
        [0, 1],
        [2000, 5],
      ],
      {},
      [[[0, 100, 1]]],
    ],
    [
      'merges repeated values into one segment',
      [
        [0, 1],
        [100, 1],
        [200, 1],
      ],
      {},
      [[[0, 100, 1]]],
    ],
    ['draws no line without steps', [], {}, []],
  ]
  it.each(cases)('%s', (_, points, more, expected) => {
    expect(plain(steps(points, more))).toEqual(expected)
  })

  it('keeps the minimum and maximum of the steps in one pixel', () => {
    const [run] = steps([
      [0, 5],
      [101, 9],
      [103, 0],
      [105, 4],
      [300, 6],
    ])
    expect(run?.map(({ low, high, value }) => [low, high, value])).toEqual([
      [5, 5, 5],
      [0, 9, 0],
      [4, 4, 4],
      [6, 6, 6],
    ])
  })

  it('reduces 10,000 steps to at most two segments per pixel without losing an extreme', () => {
    const random = seededRandom(7)
    const points = Array.from({ length: 10_000 }, (_, i) => [i / 10, Math.floor(random() * 50)] as const)
    const runs = prepareSteps(points, { scale, widthPx: 800, endMs: 1000 })
    const segments = runs.flat()
    expect(segments.length).toBeLessThanOrEqual(2 * 800)
    expect(Math.max(...segments.map(({ high }) => high))).toBe(Math.max(...points.map(([, value]) => value)))
    expect(Math.min(...segments.map(({ low }) => low))).toBe(Math.min(...points.map(([, value]) => value)))
    // At every pixel, the drawn range must include the actual value.
    for (const [ms, value] of points) {
      const px = (ms / 1000) * 800
      const at = segments.filter(({ fromPx, toPx }) => fromPx <= px + 1e-9 && px <= toPx + 1e-9)
      expect(at.some(({ low, high }) => low <= value && value <= high)).toBe(true)
    }
  })

  it('draws exact steps when zoomed in', () => {
    const points = Array.from({ length: 10_000 }, (_, i) => [i / 10, i % 3] as const)
    const near = timeScale({ fromMs: 500, toMs: 501 })
    const [run] = prepareSteps(points, { scale: near, widthPx: 100, endMs: 1000 })
    expect(run?.map(({ value }) => value)).toEqual(Array.from({ length: 10 }, (_, i) => (5000 + i) % 3))
    expect(run?.every(({ low, high, value }) => low === value && high === value)).toBe(true)
  })
})

describe('stepPaths', () => {
  it('draws only horizontal and vertical lines, and closes the area at its base', () => {
    const { line, area } = stepPaths(
      steps([
        [0, 3],
        [400, 5],
      ]),
      (value) => 50 - value,
      50,
    )
    expect(line).toBe('M0 47H0V47H40H40V45H100')
    expect(area).toBe(`${line}V50H0Z`)
  })

  it('returns empty paths for no runs', () => {
    expect(stepPaths([], (value) => value, 10)).toEqual({ line: '', area: '' })
  })
})

describe('joinBands', () => {
  const band = (fromMs: number, toMs: number, tone: 'info' | 'critical' = 'info') => ({
    fromMs,
    toMs,
    tone,
    label: tone,
  })

  it('merges bands that are too close to distinguish, if they have the same tone', () => {
    expect(joinBands([band(0, 100), band(110, 200), band(205, 300, 'critical'), band(500, 600)], scale, 100)).toEqual([
      band(0, 200),
      band(205, 300, 'critical'),
      band(500, 600),
    ])
  })

  it('omits bands outside the span', () => {
    expect(joinBands([band(-50, -10), band(2000, 3000)], scale, 100)).toEqual([])
  })

  it('reduces thousands of bands to as many as the plot can show', () => {
    const many = Array.from({ length: 5000 }, (_, i) => band(i / 5, i / 5 + 0.1))
    expect(joinBands(many, scale, 600).length).toBeLessThanOrEqual(300)
  })
})
