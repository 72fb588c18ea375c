import { describe, expect, it } from 'vitest'
import { compileLinearRegex, regexError } from '@/lib/core/parse/linearRegex'
import { seededRandom } from '../../support/generators/seededRandom'

describe('linear regular expressions', () => {
  it.each<[string, string, boolean]>([
    ['abc', 'abc', true],
    ['abc', 'xabc', false],
    ['abc', 'abcx', false],
    ['a|b|', '', true],
    ['prod-(eu|us)-\\d+', 'prod-eu-12', true],
    ['prod-(eu|us)-\\d+', 'prod-asia-12', false],
    ['.*', 'any\nthing', true],
    ['^prod$', 'prod', true],
    ['a^b', 'ab', false],
    ['[^a-c]+', 'xyz', true],
    ['[^a-c]+', 'xaz', false],
    ['[]a]', ']', true],
    ['[a-]', '-', true],
    ['[\\w.-]+', 'node-1.example', true],
    ['a{2,3}', 'a', false],
    ['a{2,3}', 'aaa', true],
    ['a{2,3}', 'aaaa', false],
    ['a{2,}', 'aaaaa', true],
    ['(?i)Prod', 'pROD', true],
    ['(?:a|b)+?c', 'ababc', true],
    ['(?P<zone>eu)-1', 'eu-1', true],
    ['ü.ö', 'ü😀ö', true],
    ['1\\.2', '1x2', false],
    ['(a*)*b', 'aab', true],
    ['.*\\bword', 'a word', true],
    ['[[:alpha:]]+', 'abc', true],
    ['\\p{Greek}+', 'αβγ', true],
  ])('matches %s against %j: %s', (pattern, text, matches) => {
    expect(compileLinearRegex(pattern).matches(text)).toBe(matches)
  })

  it.each([
    ['(a', 'missing closing ): `(a`'],
    ['a)', 'unexpected )'],
    ['[a', 'missing closing ]'],
    ['*a', 'missing argument'],
    ['a**', 'nested repetition'],
    ['a{3,2}', 'repeat count'],
    ['a{1001}', 'repeat count'],
    ['(a{100}){100}', 'repeat count'],
    ['((((){1000}){1000}){1000}){1000}', 'too large'],
    ['(?=a)', 'unsupported'],
    ['(?!a)', 'unsupported'],
    ['(a)\\1', 'invalid escape'],
    ['a\\', 'trailing backslash'],
    ['('.repeat(100), 'missing closing'],
  ])('rejects %s with a reason', (pattern, reason) => {
    expect(regexError(pattern)).toContain(reason)
  })

  it('agrees with RegExp on random patterns and texts', () => {
    const random = seededRandom(11)
    const pick = <T>(of: readonly T[]): T => of[Math.floor(random() * of.length)] as T
    const part = (depth: number): string => {
      const atom =
        depth > 2 ? pick(['a', 'b', '.', '[ab]', '[^a]']) : pick(['a', 'b', '.', '\\w', `(${part(depth + 1)})`])
      const repeated = atom + pick(['', '', '*', '+', '?', '{1,2}'])
      return random() < 0.5 && depth < 4 ? `${repeated}${pick(['', '|'])}${part(depth + 1)}` : repeated
    }
    for (let i = 0; i < 2_000; i++) {
      const pattern = part(0)
      const text = Array.from({ length: Math.floor(random() * 7) }, () => pick(['a', 'b', 'c'])).join('')
      const matches = compileLinearRegex(pattern).matches(text)
      expect({ pattern, text, told: matches }).toEqual({
        pattern,
        text,
        told: new RegExp(`^(?:${pattern})$`, 's').test(text),
      })
    }
  })

  it.each(['(a+)+', '(a|a)*', '(a*)*', '(.*a){20}', 'a?'.repeat(30) + 'a'.repeat(30)])(
    'matches the catastrophic pattern %s in linear time',
    (pattern) => {
      // A backtracking engine would never finish.
      expect(compileLinearRegex(pattern).matches(`${'a'.repeat(2_000)}!`)).toBe(false)
    },
  )
})
