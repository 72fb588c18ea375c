// @module-tag slow

import { describe, expect, it } from 'vitest'
import { embeddedSecretIn } from '@/lib/kubernetes/redact/embeddedSecrets'
import { possiblePrivateKeys, privateKeys, urlPasswords } from '@/lib/kubernetes/redact/redactText'
import { pemOf, planted, plantedInNewerForms } from '../../support/generators/plantedCredentials'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import * as reference from './referencePatterns'

const key = Buffer.alloc(32, 7)
const base64 = (text: string) => Buffer.from(text).toString('base64')

/** Generates credentials and near misses, which are encoded, wrapped, escaped and damaged in random combinations. */
function createTexts(seed: number) {
  const random = seededRandom(seed)
  const below = (limit: number) => Math.floor(random() * limit)
  const pick = <T>(choices: readonly T[]) => choices[below(choices.length)]
  const some = (limit: number, part: () => string) => Array.from({ length: below(limit) }, part).join('')
  const noise = () => pick([...'\\\\//::@@"=?#&,; \t\n-+$1aZé€', '\r\n', '\\n', '\\/', '\\u0026', '\\u002B', '","'])
  const parts = [
    () => pemOf(String(below(1_000)), pick(['PRIVATE KEY', 'RSA PRIVATE KEY', 'CERTIFICATE'])),
    () => `${'x'.repeat(70 + below(30))}PRIVATE KEY`,
    () => bytesOf(random, below(200)).toString(pick(['base64', 'hex', 'latin1'] as const)),
    () => `postgres://app:${some(8, () => pick(['pw', '/', noise()]))}${pick(['@db', '@', ''])}/shop?password=pw1`,
    () => `jdbc:oracle:thin:app/pw${noise()}@db`,
    () => some(6, noise),
  ]
  const transforms = [
    base64,
    base64,
    (text: string) => text.replace(new RegExp(`.{${pick([15, 16, 60, 64, 76])}}`, 'g'), `$&${pick(['\n', '\r\n  '])}`),
    (text: string) => JSON.stringify(text),
    (text: string) => JSON.stringify(text).replaceAll('/', '\\/'),
    (text: string) => JSON.stringify(text.split('\n')),
    (text: string) => 'key'.slice(below(4)) + text,
    (text: string) => text.slice(below(20), text.length - below(20)),
    (text: string, at = below(text.length)) => text.slice(0, at) + noise() + text.slice(at),
  ]
  const next = (depth: number): string =>
    depth === 0 ? pick(parts)() : pick(transforms)(next(depth - 1) + some(2, () => noise() + next(below(depth))))
  return { next: () => next(below(5)), some, pick }
}

describe.each([
  ['private keys', possiblePrivateKeys, reference.privateKeys],
  ['URL passwords', urlPasswords, reference.urlPasswords],
])('the pattern for %s', (_name, pattern, expected) => {
  it('redacts exactly what the reference pattern redacts', () => {
    const { next } = createTexts(1)
    const samples = planted.filter((one) => !plantedInNewerForms.includes(one))
    const texts = [...samples.map(({ value }) => value.toString('latin1')), ...Array.from({ length: 3_000 }, next)]
    let redacted = 0
    for (const text of texts) {
      const bytes = Buffer.from(text)
      const ofReference = expected.redact(text, key)
      // A URL that has lost its scheme is in Go's form `user:password@/database`, which the reference does not know.
      const hasGoForm = pattern === urlPasswords && /[^\]]@\\*\//.test(ofReference)
      const wanted = hasGoForm ? pattern.redact(ofReference, key) : ofReference
      // `mayMatch` must accept every value that the reference's `mayMatch` accepts. It may accept more.
      const isChecked = pattern.mayMatch(bytes) || !expected.mayMatch(bytes)
      expect([isChecked, pattern.redact(text, key)], text).toEqual([true, wanted])
      if (wanted !== text) redacted++
    }
    // Both outcomes must be common, or the comparison would prove little.
    expect(redacted / texts.length).toBeGreaterThan(0.2)
    expect(redacted / texts.length).toBeLessThan(0.8)
  })
})

it('finds a Secret in YAML after any indentation', () => {
  const { some, pick } = createTexts(2)
  const indent = () => some(4, () => pick([...' \t\n\r\f\u00a0\u2028', '- ']))
  for (let round = 0; round < 1_000; round++) {
    const before = indent()
    const text = `${before}kind: Secret\n${before.replaceAll('-', ' ')}data: {a: b}`
    expect(embeddedSecretIn(Buffer.from(text), null), JSON.stringify(text)).not.toBeNull()
  }
})

// With quadratic or exponential backtracking, each of these would run far beyond the test's time limit.
describe('input that could cause excessive backtracking', () => {
  it('keeps a URL with many slashes after a colon', () => {
    const url = `oci://registry:tag${'/a'.repeat(200)}?x=1`
    expect(urlPasswords.redact(url, key)).toBe(url)
  })

  it('keeps the start of a key that is followed by many backslashes', () => {
    const text = `-----BEGIN PRIVATE KEY-----${'\\'.repeat(19_000)}","",`.repeat(500)
    expect(privateKeys.redact(text, key) === text).toBe(true)
  })

  it('finds no Secret in many empty lines', () => {
    expect(embeddedSecretIn(Buffer.from(`Secret data${'\n'.repeat(1_000_000)}`), null)).toBeNull()
  })

  it.each([
    ['deep nesting', '['.repeat(100_000)],
    ['deep block nesting', '- '.repeat(100_000)],
    ['many aliases', `a: &a [1]\nb: [${'*a,'.repeat(60_000)}]`],
    ['many keys, of which one repeats', `${Array.from({ length: 20_000 }, (_, at) => `k${at}: 1\n`).join('')}k1: 1`],
    ['a large document', `a: [${'1,'.repeat(600_000)}]`],
  ])('takes YAML with %s for a possible Secret', (_, rest) => {
    expect(embeddedSecretIn(Buffer.from(`ref: {kind: Secret}\ndata: 1\n${rest}`), null)).toBe('possible')
  })
})
