import { expect, it } from 'vitest'
import { matchesLock } from '@/scripts/lockedPackages.mjs'

const locked = { engine: { version: '1' }, binary: { version: '1', optional: true } }

it.each([
  ['every package is installed', locked, true],
  ['an optional package is missing', { engine: { version: '1' } }, true],
  ['a required package is missing', { binary: { version: '1' } }, false],
  ['a package has another version', { ...locked, binary: { version: '2' } }, false],
])('compares the installation with the lock file when %s', (_name, installed, expected) => {
  expect(matchesLock(locked, installed)).toBe(expected)
})

it.each([
  ['vitest', false, true],
  ['vitest', true, false],
  ['esbuild', false, false],
])('decides whether %s may be absent if testTools is %s', (name, testTools, expected) => {
  expect(matchesLock({ [`node_modules/${name}`]: { version: '1', dev: true } }, {}, { testTools })).toBe(expected)
})
