import { expect, it } from 'vitest'
import { ScopeError } from '@/lib/core/errors'
import { Troubles } from '@/lib/core/troubles'

const full = new ScopeError('STORE_UNWRITABLE', 'The disk is full.')
const away = new ScopeError('UNREACHABLE', 'm1 does not answer.')

it.each<{ what: string; play: (troubles: Troubles) => void; said: string[] }>([
  {
    what: 'logs a persistent failure once, and once when it ends',
    play(troubles) {
      for (let n = 0; n < 5; n++) troubles.failed('record', full)
      for (let n = 0; n < 5; n++) troubles.over('record')
    },
    said: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'logs again when the error changes',
    play(troubles) {
      for (const error of [away, full, full, away]) troubles.failed('record', error)
    },
    said: [away.message, full.message, away.message],
  },
  {
    what: 'logs a shared cause once, and resolves it when all operations succeed',
    play(troubles) {
      for (const part of ['record', 'samples', 'record']) troubles.failed(part, full)
      troubles.over('record')
      troubles.over('samples')
    },
    said: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'logs nothing for an operation that never failed',
    play: (troubles) => troubles.over('record'),
    said: [],
  },
  {
    what: 'prefixes an unexpected error with the operation',
    play: (troubles) => troubles.failed('samples are not stored', 'locked'),
    said: ['samples are not stored: locked'],
  },
])('FailureLog $what', ({ play, said }) => {
  const log: string[] = []
  play(new Troubles((message) => log.push(message)))
  expect(log).toEqual(said)
})
