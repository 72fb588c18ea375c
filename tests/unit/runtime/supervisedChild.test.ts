import { EventEmitter } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startThread, superviseChild } from '@/lib/runtime/supervisedChild'
import { FakeClock } from '../../support/fakes/fakeClock'
import { until } from '../../support/until'
import { temporaryFolder } from '../store/testDatabase'

it('restarts a thread that throws, sends it the configuration again, and stops it on request', async () => {
  const script = join(temporaryFolder(), 'thread.cjs')
  writeFileSync(
    script,
    `const { parentPort, workerData } = require('node:worker_threads')
     parentPort.on('message', (message) => {
       if (workerData === 1) throw new TypeError('a bug in a rule')
       if (message === 'stop') process.exit(0)
       parentPort.postMessage({ type: 'ready', endpoints: message.endpoints })
     })`,
  )
  const printed = vi.spyOn(console, 'error').mockImplementation(() => {})
  onTestFinished(() => printed.mockRestore())
  const clock = new FakeClock()
  const [lines, reports]: unknown[][] = [[], []]
  let starts = 0
  const child = superviseChild({
    name: 'alert engine',
    start: () => startThread(script, { workerData: ++starts }),
    message: () => ({ endpoints: ['a'] }),
    onReport: (report) => reports.push(report),
    clock,
    log: (line) => lines.push(line),
  })
  await until('the failure to be logged', () => lines.length > 0)
  await clock.advance(1_000)
  await until('the second thread to report', () => reports.length > 0)
  await child.stop()
  expect(lines).toEqual([expect.stringMatching(/^The alert engine exited unexpectedly \(TypeError\)\. Restarting/)])
  expect([starts, reports]).toEqual([2, [{ type: 'ready', endpoints: ['a'] }]])
  expect(printed.mock.calls[0]?.[0]).toMatchObject({ message: 'a bug in a rule' })
})

it.each([
  ['no crash if the parent stops too', 0, []],
  ['a crash if the parent keeps running', 2_000, [expect.stringContaining('exited unexpectedly (SIGINT)')]],
])('reports a child that Ctrl+C ends during its start as %s', async (_name, laterMs, expected) => {
  const [clock, events, lines] = [new FakeClock(), new EventEmitter(), []]
  const start = () => ({ events, send() {}, stop() {}, kill() {} })
  const child = superviseChild({ name: 'collector', start, onReport() {}, clock, log: (line) => lines.push(line) })
  events.emit('exit', null, 'SIGINT')
  await new Promise(setImmediate)
  await clock.advance(laterMs)
  await child.stop()
  expect(lines).toEqual(expected)
})
