// @module-tag slow
// @module-tag exhaustive

import { expect, it } from 'vitest'
import { mayBeCredential } from '@/lib/kubernetes/redact/credentials'
import { seededRandom } from '../../support/generators/seededRandom'
import { stored } from '../../support/redactedText'

const knownUnits = [
  ...['pass', 'password=', 'password: |\n ', '"token":"', 'mysql ', 'curl -u ', 'api_keys:\n- ', 'eyJ', 'sk-', '{"a":'],
  ...['Bearer ', '--token ', 'token="', '.pgpass "a:1:b:', `userlist '"a" """`, 'token=http://x/', 'key=a.', 'key: a '],
  ...[
    '://a:',
    '://a:1/',
    '?password={',
    'a:b@/',
    'jdbc:oracle:t:u/',
    '\\',
    '<key>',
    'cGFzc3dvcmQ9YWJj',
    '{"key":[',
    'key=',
  ],
]
const knownPairs = [
  ['', '\\\n- mysql'],
  ['', 'name="key">'],
  ['--password -', 'Abc1'],
  ['password=-', 'Abc1'],
  ['postgres://a:$(B)', 'Abc1'],
]
const fragments = [
  ...'token password key auth secret mysql redis-cli login curl sshpass --token -p -a -u user value name http x 12 A Abc1'.split(
    ' ',
  ),
  ...String.raw`= : :// / @ ? & ; , . - _ " ' \" \ { } [ ] ( ) < > </ $ # | %s cGFz eyJ sk- @tcp(`.split(' '),
  ...[' ', ' ', '\n', '\n- ', ': ', '\n  ', '\0'],
]

const random = seededRandom(168)
const randomUnit = () =>
  Array.from({ length: 2 + random() * 6 }, () => fragments[Math.floor(random() * fragments.length)]).join('')
const rounds = 150

/** The time of the process would include its garbage collector, whose work depends on the earlier tests. */
function costOf(text: string): number {
  const cpu = process.threadCpuUsage()
  stored(text, '/auth/a')
  stored({ args: ['mysql', text], password: `a b\n${text}` })
  mayBeCredential(text)
  return process.threadCpuUsage(cpu).user
}

function isLinear(prefix: string, unit: string, bytes: number): boolean {
  const costAt = (length: number) => costOf(prefix + unit.repeat(length / unit.length))
  // Quadratic time would take 64 times as long.
  return costAt(bytes) < 30 * Math.max(costAt(bytes / 8), 10_000)
}

it.each(knownUnits)('takes linear time on a megabyte of %j', (unit) => {
  expect(isLinear('', unit, 1_000_000)).toBe(true)
})

it.each(knownPairs)('takes linear time on %j and many times %j', (prefix, unit) => {
  expect(isLinear(prefix, unit, 160_000)).toBe(true)
})

it('takes linear time on random repetitions', { timeout: 600_000 }, () => {
  const cases = Array.from({ length: rounds }, () => [randomUnit(), randomUnit()])
  expect(cases.filter(([prefix, unit]) => !isLinear(prefix, unit, 80_000))).toEqual([])
})

it('reads a value that repeats a cleared value about as fast as one that repeats a password', () => {
  const [cleared, sealed] = ['token=http://x/', 'token=http:x/; '].map((unit) => costOf(unit.repeat(20_000)))
  expect(cleared).toBeLessThan(5 * sealed)
})
