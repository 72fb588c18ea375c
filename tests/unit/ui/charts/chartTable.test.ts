import { describe, expect, it } from 'vitest'
import { describeSeries, seriesTable, tableCsv, tableJson } from '@/app/_charts/chartTable'

const series = [
  {
    name: 'etcd-1',
    points: [
      [0, 0.004],
      [1000, null],
      [2000, 0.012],
    ],
  },
  { name: '=cmd()', points: [[1000, 0.001]] },
] as const

describe('chart data table', () => {
  it('has one row per timestamp and leaves missing values empty', () => {
    expect(tableCsv(seriesTable(series)).split('\r\n')).toEqual([
      "time,etcd-1,'=cmd()",
      '1970-01-01T00:00:00.000Z,0.004,',
      '1970-01-01T00:00:01.000Z,,0.001',
      '1970-01-01T00:00:02.000Z,0.012,',
    ])
    expect(JSON.parse(tableJson(seriesTable(series)))[1]).toEqual({
      time: '1970-01-01T00:00:01.000Z',
      'etcd-1': null,
      '=cmd()': 0.001,
    })
  })

  it('summarizes each series for screen readers', () => {
    expect(describeSeries(series.slice(0, 1), 'seconds')).toBe('etcd-1: 12 ms, 4 ms to 12 ms')
    expect(describeSeries([{ name: 'x', points: [[0, null]] }], 'count')).toBe('x: no data')
  })
})
