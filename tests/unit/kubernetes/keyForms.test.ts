// @module-tag slow

import { createSecretKey, generateKeyPairSync, randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { createRedactor } from '@/lib/applications'

const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7) })
function stored(text: string, key = '/app/x'): string {
  const value = Buffer.from(text)
  return String(redactor.redact(redactor.subjectOf(Buffer.from(key), value), value) ?? text)
}

const layouts = [
  (key) => JSON.stringify({ keys: [key] }),
  (key) => JSON.stringify({ file: JSON.stringify(key, null, 2) }),
  (key) => stringify({ keys: [key] }),
  (key) => JSON.stringify({ file: stringify(key) }),
]
const encoded = (key: object, offset: number) => btoa(' '.repeat(offset) + JSON.stringify(key))

describe.each([
  ['rsa', { modulusLength: 2048 }, ['pkcs1', 'pkcs8']],
  ...['P-256', 'P-384', 'P-521', 'secp256k1'].map((namedCurve) => ['ec', { namedCurve }, ['sec1', 'pkcs8']]),
  ['ed25519', {}, ['pkcs8']],
])('a key of type %s %j', (algorithm, options, types) => {
  const { privateKey, publicKey } = generateKeyPairSync(algorithm, options)
  const [secret, open] = [privateKey, publicKey].map((key) => key.export({ format: 'jwk' }))

  it('loses exactly its private parameters as a JSON Web Key', () => {
    for (const layout of layouts) {
      const kept = stored(layout(secret))
      expect(Object.fromEntries(Object.entries(secret).filter(([, value]) => kept.includes(value)))).toEqual(open)
      expect(stored(kept)).toBe(kept)
    }
    for (const offset of [0, 1, 2]) expect(stored(encoded(secret, offset))).toMatch(/^\[redacted[^\]]+\]$/)
  })

  it.each(types)('is redacted as %s without PEM boundaries', (type) => {
    const key = privateKey.export({ format: 'der', type }).toString('base64')
    for (const text of [key, key.replaceAll('/', '\\/'), key.replace(/.{64}(?=.{18})/g, '$&\n  ')])
      expect(stored(`a=${text}\naVeryLongNameOfASetting=1`)).toMatch(
        /^a=\[redacted[^\]]+\]\naVeryLongNameOfASetting=1$/,
      )
  })

  it('stays readable if it is public', () => {
    const der = publicKey.export({ format: 'der', type: 'spki' }).toString('base64')
    for (const text of [der, encoded(open, 0), ...layouts.map((layout) => layout(open))])
      expect(stored(text)).toBe(text)
  })
})

it('redacts a symmetric JSON Web Key, but not another field with the same name', () => {
  const key = createSecretKey(randomBytes(16)).export({ format: 'jwk' })
  expect(stored(JSON.stringify(key))).not.toContain(key.k)
  expect(stored(JSON.stringify({ k: key.k }))).toContain(key.k)
})

it.each(['kty ', 'd: \\n', 'MHcCAQEEI', 'MHcCAQEEI\\', '\\'])('takes linear time on a megabyte of %j', (unit) => {
  const cpu = process.cpuUsage()
  stored(`kty: EC ${unit.repeat(1_000_000 / unit.length)}`)
  // Quadratic backtracking would take many minutes.
  expect(process.cpuUsage(cpu).user).toBeLessThan(10_000_000)
})
