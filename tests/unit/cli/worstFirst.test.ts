// @module-tag slow

import path from 'node:path'
import { expect, it } from 'vitest'
import { reportPage } from '@/lib/query/report/reportPage'
import { runCli } from '../../support/product/runCli'
import { analyze, saved } from './savedFiles'
import { compaction, episode, lateHeartbeat, line, logOf, repeated, slowRead, startMs } from './writtenLogs'

const secondsOf = (time: string) => Math.round((Date.parse(time) - startMs) / 1000)
const analyzeLog = (...lines) => analyze(saved({ log: logOf('m0', ...lines) }))

const stall = [slowRead(631, 31), slowRead(631.1, 12), compaction(635, 39), lateHeartbeat(610, 0.3)]
const chatter = repeated(14, (at) => episode(1_000 + 120 * at, at === 3 ? 0.609 : 0.15))

it('puts one stall before many newer episodes, which it folds into their worst case', async () => {
  const data = await analyzeLog(...stall, ...chatter)
  expect(data.listed.items).toHaveLength(15)
  expect(data.ranked.map(({ worst, starts }) => [worst.severity, worst.impact.summary, starts.length])).toEqual([
    ['warning', 'Requests to m0 took up to 31 s.', 1],
    ['info', 'Requests to m0 took up to 609 ms.', 14],
  ])
  expect(reportPage(data)).toMatch(/took up to 31 s.*<td>14<\/td>.*All 15 incidents.*a compaction that took 39 s/s)
})

it('prints the time, the impact, the count and the notable lines of each', async () => {
  const folder = saved({ log: logOf('m0', ...stall, ...chatter) })
  const { out } = await runCli(['analyze', path.join(folder, 'log'), '-o', path.join(folder, 'report.html')])
  expect(out).toMatch(/\n2026-01-01 00:09:56 UTC, 39 s: .*\n {2}Requests to m0 took up to 31 s\.\n/)
  expect(out).toMatch(/compaction that took 39 s.*request that took 31 s.*heartbeat that was 300 ms late.*worst of 14/s)
})

it('quotes the worst line of each kind without a cause, although none of them is new', async () => {
  const usual = repeated(30, (at) => [slowRead(5 + 40 * at, 0.2), slowRead(6 + 40 * at, 0.2)])
  const { described } = await analyzeLog(...usual, slowRead(900, 6), slowRead(901, 9), lateHeartbeat(899, 0.1))
  expect(described).toMatchObject([{ causes: [{ kind: 'unknown' }, { kind: 'slow-disk' }] }])
  expect(described[0].facts.map(({ text }) => text.split(':')[0])).toEqual([
    'm0 logged a request that took 9 s',
    'm0 logged a heartbeat that was 100 ms late',
  ])
})

it.each([
  ['one request of half a second', [slowRead(100, 0.5)], []],
  ['one request of two seconds', [slowRead(100, 2)], ['info']],
  ['one request of six seconds', [slowRead(100, 6)], ['warning']],
  ['many requests of 150 ms', episode(100, 0.15), ['info']],
  ['many requests of a second', episode(100, 1), ['warning']],
  ['a long compaction that delays nothing', [compaction(100, 20)], []],
  ['one late heartbeat', [lateHeartbeat(100, 0.2)], []],
  [
    'a defragmentation call',
    [
      line(100, 'warn', 'request stats', {
        'time spent': '9s',
        'response type': '/etcdserverpb.Maintenance/Defragment',
      }),
    ],
    [],
  ],
])('rates %s', async (_case, lines, severities) => {
  expect((await analyzeLog(...lines)).listed.items.map(({ severity }) => severity)).toEqual(severities)
})

it('keeps a stall that is logged after a flood of ordinary lines', async () => {
  const { described } = await analyzeLog(...repeated(60, (at) => slowRead(100 + at / 20, 0.2)), slowRead(104, 31))
  expect(described[0].impact.slowestRequestMs).toBe(31_000)
})

it('finds a stall at the start of ten minutes in which every member floods its log', async () => {
  const flood = repeated(1_500, (at) => slowRead(640 + at / 2, 0.2))
  const logs = Object.fromEntries(
    ['m0', 'm1', 'm2'].map((name) => [name, logOf(name, ...flood, ...(name === 'm1' ? [slowRead(615, 9)] : []))]),
  )
  expect((await analyze(saved(logs))).described[0].impact.summary).toBe('Requests to m1 took up to 9 s.')
})

it('does not fold incidents with different causes or errors', async () => {
  const errors = (seconds: number, error: string) =>
    repeated(8, (at) => line(seconds + 5 * at, 'error', 'failed to purge wal file', { error }))
  const { ranked } = await analyzeLog(
    ...errors(1_000, 'permission denied'),
    ...errors(3_000, 'input/output error'),
    ...errors(5_000, 'permission denied'),
    line(7_000, 'warn', 'slow fdatasync', { took: '2s' }),
  )
  expect(ranked.map(({ starts }) => starts.map(secondsOf)).sort()).toEqual([[1_000, 5_000], [3_000], [6_998]])
})

it.each([1, 5, 9])(
  'keeps the stall in hour %i of an incident that lasts ten hours',
  { timeout: 60_000 },
  async (hour) => {
    const chronic = repeated(4_500, (at) => slowRead(700 + 8 * at, at % 100 === 0 ? 1.5 : 0.2))
    const { described } = await analyzeLog(...chronic, slowRead(hour * 3_600, 31))
    expect(described[0].impact.slowestRequestMs).toBe(31_000)
    expect(described[0].facts.map(({ text }) => text).join()).toContain('a request that took 31 s')
  },
)

it.each([
  ['heartbeat', lateHeartbeat(600, 31)],
  ['WAL sync', line(600, 'warn', 'slow fdatasync', { took: '31s', 'expected-duration': '1s' })],
])('puts a %s of 31 s before requests of a second', async (_, frozen) => {
  const { ranked } = await analyzeLog(frozen, ...episode(2_000, 1.2))
  expect(ranked.map(({ worst }) => secondsOf(worst.from) < 1_000)).toEqual([true, false])
})

it.each([
  [[14, 3, 7, 5], 'Requests to m0 took up to 14 s, and those to m1, m2 and m3 up to 7 s.'],
  [[14, 14.2, 3], 'Requests to m0 and m1 took up to 14.2 s, and those to m2 up to 3 s.'],
  [[14, 14.2, 13.9], 'Requests to all members took up to 14.2 s.'],
])('gives the longest wait only to the members that had it: %j', async (waits, summary) => {
  const logs = waits.map((took, at) => [`m${at}`, logOf(`m${at}`, slowRead(100, took))])
  expect((await analyze(saved(Object.fromEntries(logs)))).described[0].impact.summary).toBe(summary)
})
