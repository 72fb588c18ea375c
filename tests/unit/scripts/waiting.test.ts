// @module-tag slow

import { expect, it, vi } from 'vitest'
import { freePorts } from '../../support/network/freePorts'
import { arrange, SetupError } from '../../support/setup'
import { until, untilValue } from '../../support/until'

it('shows the last value after a timeout', async () => {
  const read = () => ({ state: 'reconnecting' })
  await expect(untilValue('a live cluster', read, ({ state }) => state === 'live', 0)).rejects.toThrow(
    "waiting for a live cluster. The last value was { state: 'reconnecting' }",
  )
})

it('waits on after a refused connection, and shows that error after a timeout', async () => {
  const [port] = await freePorts(1)
  const refused = () => fetch(`http://127.0.0.1:${port}`)
  expect(await until('a response', vi.fn().mockImplementationOnce(refused).mockReturnValue('ready'))).toBe('ready')
  await expect(until('a response', refused, 0)).rejects.toThrow(/The last error was .*ECONNREFUSED/s)
})

it('ends a wait at any other error', async () => {
  const condition = vi.fn().mockRejectedValue(new Error('The product ended.'))
  await expect(until('a response', condition)).rejects.toThrow(/^The product ended\.$/)
  expect(condition).toHaveBeenCalledOnce()
})

it('repeats a setup step after a known transient error', async () => {
  const step = vi.fn().mockRejectedValueOnce(new Error('invalid auth token')).mockResolvedValue('OK')
  expect(await arrange('write a key', step, /invalid auth token/)).toBe('OK')
})

it.each([
  ['another error', 'request timed out', 1],
  ['a transient error that persists', 'invalid auth token', 10],
])('reports %s as a failed setup', async (_name, message, attempts) => {
  const step = vi.fn().mockRejectedValue(new Error(message))
  const error = await arrange('write a key', step, /invalid auth token/).catch((error) => error)
  expect([error instanceof SetupError, error.message]).toEqual([true, `Could not write a key: ${message}`])
  expect(step).toHaveBeenCalledTimes(attempts)
})
