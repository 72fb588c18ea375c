import { expect, it } from 'vitest'
import { ScopeError } from '@/lib/core/errors'
import { Troubles } from '@/lib/core/troubles'

const full = new ScopeError('STORE_UNWRITABLE', 'The disk is full.')
const away = new ScopeError('UNREACHABLE', 'm1 does not answer.')

it.each<{ what: string; play: (troubles: Troubles) => void; said: string[] }>([
  {
    what: 'that stays is said once, and once when it is over',
    play(troubles) {
      for (let n = 0; n < 5; n++) troubles.failed('record', full)
      for (let n = 0; n < 5; n++) troubles.over('record')
    },
    said: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'that changes is said anew',
    play(troubles) {
      for (const error of [away, full, full, away]) troubles.failed('record', error)
    },
    said: [away.message, full.message, away.message],
  },
  {
    what: 'that several parts suffer from is said once, and over when it is so for all of them',
    play(troubles) {
      for (const part of ['record', 'samples', 'record']) troubles.failed(part, full)
      troubles.over('record')
      troubles.over('samples')
    },
    said: ['The disk is full.', 'resolved: The disk is full.'],
  },
  {
    what: 'that never was is never over',
    play: (troubles) => troubles.over('record'),
    said: [],
  },
  {
    what: 'that does not explain itself names the part',
    play: (troubles) => troubles.failed('samples are not stored', 'locked'),
    said: ['samples are not stored: locked'],
  },
])('a trouble $what', ({ play, said }) => {
  const log: string[] = []
  play(new Troubles((message) => log.push(message)))
  expect(log).toEqual(said)
})
