// @module-tag slow

import path from 'node:path'
import { expect, it } from 'vitest'
import { reportPage } from '@/lib/query/report/reportPage'
import { runCli } from '../../support/product/runCli'
import { analyze, saved } from './savedFiles'
import { line, logOf, repeated, textLine } from './writtenLogs'

const start = [textLine(0, 'I', 'embed: name = m0'), textLine(1, 'I', 'embed: ready to serve client requests')]
/** gRPC's lines have whole seconds, so those of one second are identical. */
const flood = repeated(
  300,
  (at) =>
    `WARNING: 2026/01/01 00:00:1${at % 3} grpc: Server.processUnaryRPC failed to write status: connection error: desc = "transport is closing"`,
)
const log = [...start, ...flood].join('\n')

it('accounts for every line', async () => {
  const lines = [
    textLine(-100 * 86_400, 'I', 'embed: ready to serve client requests'),
    ...start,
    ...flood,
    ...repeated(25, (at) => textLine(20 + at / 10, 'W', 'auth: invalid auth token: abc')),
    '',
    'Something else',
    'panic: boom',
    'goroutine 1 [running]:',
    '\t/src/server.go:1 +0x1',
  ]
  const [{ result }] = (await analyze(saved({ log: lines.join('\n') }))).input.files
  expect(lines).toHaveLength(333)
  expect(result).toBe(
    'Log lines of m0: 26 used, 5 repetitive, 297 identical to an earlier line, 3 without a message of their own and 1 before the last 90 days of the logs. Skipped 1 line in no known format.',
  )
})

it('quotes a flood that opens no incident, with the count of all its lines', async () => {
  const folder = saved({ log })
  const quote = /m0 logged 300 times: “grpc: Server.processUnaryRPC failed to write status/
  const { out } = await runCli(['analyze', path.join(folder, 'log'), '-o', path.join(folder, 'report.html')])
  const page = reportPage(await analyze(path.join(folder, 'log')))
  expect([out, page]).toEqual([expect.stringMatching(quote), expect.stringMatching(quote)])
  expect(page).not.toContain('The files show no incident')
})

it('counts the lines of overlapping files once, and adds those of consecutive files', async () => {
  const later = [
    textLine(3_600, 'I', 'embed: name = m0'),
    textLine(3_601, 'I', 'embed: ready to serve client requests'),
  ]
  const next = [...later, ...flood.map((one) => one.replace(' 00:', ' 01:'))].join('\n')
  const notableIn = async (files) => (await analyze(saved(files))).input.notable
  expect(await notableIn({ log, copy: log })).toMatchObject([{ count: 300, isCountExact: false }])
  expect(await notableIn({ log, next })).toMatchObject([{ count: 600, isCountExact: true }])
})

it('quotes a single error before a flood of warnings, and no rare warning', async () => {
  const lines = [
    ...repeated(50, (at) => line(10 + at, 'warn', `frequent warning ${at}`)),
    line(20, 'warn', 'rare warning'),
    line(30, 'error', 'single error'),
  ]
  const { notable } = (await analyze(saved({ log: logOf('m0', ...lines) }))).input
  expect(notable.map(({ text, count }) => [text, count])).toEqual([
    ['single error', 1],
    ['frequent warning 0', 50],
  ])
})

it('masks the quoted lines', async () => {
  const error = line(30, 'error', 'failed to reach 10.1.2.3:2380 from secret-name')
  const page = reportPage(await analyze(saved({ log: logOf('secret-name', error) }), { mask: true }))
  expect(page).toContain('failed to reach')
  expect(page).not.toMatch(/secret-name|10\.1\.2\.3/)
})

it('does not take a line for outdated because its whole second precedes the first line', async () => {
  const lines = [
    textLine(0.5, 'I', 'embed: name = m0'),
    'raft2026/01/01 00:00:00 INFO: a1a1a1a1a1a1a1a1 became follower at term 1',
    textLine(1, 'I', 'embed: ready to serve client requests'),
  ]
  expect((await analyze(saved({ log: lines.join('\n') }))).input.files[0].result).toBe('Log lines of m0: 3 used.')
})
