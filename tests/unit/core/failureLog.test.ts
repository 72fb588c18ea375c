import { expect, it } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { FailureLog } from '@/lib/core/failureLog'

const full = new AppError('STORE_UNWRITABLE', 'The disk is full.')
const unreachable = new AppError('UNREACHABLE', 'm1 does not answer.')

it.each<{ what: string; play: (failures: FailureLog) => void; logged: string[] }>([
  {
    what: 'logs a persistent failure once, and once when it ends',
    play(failures) {
      for (let n = 0; n < 5; n++) failures.failed('record', full)
      for (let n = 0; n < 5; n++) failures.succeeded('record')
    },
    logged: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'logs again when the error changes',
    play(failures) {
      for (const error of [unreachable, full, full, unreachable]) failures.failed('record', error)
    },
    logged: [unreachable.message, full.message, unreachable.message],
  },
  {
    what: 'logs a shared cause once, and resolves it when all operations succeed',
    play(failures) {
      for (const operation of ['record', 'samples', 'record']) failures.failed(operation, full)
      failures.succeeded('record')
      failures.succeeded('samples')
    },
    logged: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'logs nothing for an operation that never failed',
    play: (failures) => failures.succeeded('record'),
    logged: [],
  },
  {
    what: 'prefixes an unexpected error with the operation',
    play: (failures) => failures.failed('samples are not stored', 'locked'),
    logged: ['samples are not stored: locked'],
  },
])('FailureLog $what', ({ play, logged }) => {
  const log: string[] = []
  play(new FailureLog((message) => log.push(message)))
  expect(log).toEqual(logged)
})
