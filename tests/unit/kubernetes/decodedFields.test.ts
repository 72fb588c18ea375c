import { expect, it } from 'vitest'
import { encodeObject } from '@/lib/demo/kube/encodeObject'
import { DecodedObjectCache, decodeStored } from '@/lib/kubernetes/decode/decodedObjectCache'
import { readRecordedHistory } from '../../support/history/recordedHistory'

function decoder() {
  const cache = new DecodedObjectCache()
  return (value: Buffer, key = 'key') => {
    const decoded = cache.decode(key, value)
    cache.keep(key, value, decoded)
    return decoded
  }
}

const pod = (image: string, phase: string) =>
  encodeObject({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: [{ name: 'web', image: `registry.example.com/${'shop/'.repeat(12)}${image}` }] },
    status: { phase },
  })

it('decodes each recorded version as if it had no predecessor', () => {
  const decode = decoder()
  const textOf = ({ object, failure, undecoded }) => JSON.stringify([object, failure, undecoded])
  const differing = readRecordedHistory()
    .slice(0, 4_000)
    .filter(({ op, key, value }) => op === 'put' && textOf(decode(value, String(key))) !== textOf(decodeStored(value)))
  expect(differing.map(({ modRevision }) => modRevision)).toEqual([])
})

it('shares an unchanged field, but not one that changed without changing its length', () => {
  const decode = decoder()
  const [first, second, third] = [pod('v1', 'Pending'), pod('v1', 'Running'), pod('v2', 'Running')].map(
    (value) => decode(value).object,
  )
  expect(second.spec).toBe(first.spec)
  expect(third.spec.containers[0].image).toMatch(/v2$/)
})

it('keeps the undecodable bytes of an unchanged field', () => {
  const withUnknownField = (phase: string) => {
    const value = pod('v1', phase)
    // This turns the tag of the container's name into that of a group, which the tables do not have.
    value[value.lastIndexOf('\x0a\x03web')] = 0x0a + 8 * 14
    return value
  }
  const decode = decoder()
  decode(withUnknownField('Pending'))
  const { object, undecoded } = decodeStored(withUnknownField('Running'))
  expect(decode(withUnknownField('Running'))).toMatchObject({ object, undecoded })
  expect(undecoded).not.toBe('')
})
