import { createCipheriv, randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'

/** Each writer encodes a value like the Kubernetes provider of that name (apiserver/pkg/storage/value/encrypt). */
const writers = {
  identity: (content: Buffer) => content,
  aescbc: (content: Buffer, key: string) => {
    const vector = randomBytes(16)
    const cipher = createCipheriv('aes-256-cbc', Buffer.alloc(32, key), vector)
    return Buffer.concat([Buffer.from(`k8s:enc:aescbc:v1:${key}:`), vector, cipher.update(content), cipher.final()])
  },
  aesgcm: (content: Buffer, key: string) => {
    const nonce = randomBytes(12)
    const cipher = createCipheriv('aes-256-gcm', Buffer.alloc(32, key), nonce)
    const data = Buffer.concat([cipher.update(content), cipher.final()])
    return Buffer.concat([Buffer.from(`k8s:enc:aesgcm:v1:${key}:`), nonce, data, cipher.getAuthTag()])
  },
  /** Random bytes stand in for the 24-byte nonce, the 16-byte tag and the encrypted content. */
  secretbox: (content: Buffer, key: string) =>
    Buffer.concat([Buffer.from(`k8s:enc:secretbox:v1:${key}:`), randomBytes(24 + 16 + content.length)]),
  /** `key` is stored inside the value as the ID of the KMS plugin's key, and not in the header. */
  kms: (content: Buffer, key: string) => {
    const field = (tag: number, bytes: Buffer) => Buffer.concat([Buffer.from([tag, ...varint(bytes.length)]), bytes])
    const data = randomBytes(32 + 12 + content.length + 16)
    const seed = field(0x1a, randomBytes(60))
    const object = [field(0x0a, data), field(0x12, Buffer.from(key)), seed, Buffer.from([0x28, 1])]
    return Buffer.concat([Buffer.from('k8s:enc:kms:v2:vault:'), ...object])
  },
}
type Provider = keyof typeof writers
const varint = (n: number) => (n < 128 ? [n] : [(n & 127) | 128, n >> 7])

const object = (kind: string, text: string) =>
  Buffer.from(JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'x' }, data: { a: text } }))

const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })

function write(resource: string, before: Buffer, after: Buffer) {
  const key = Buffer.from(`/registry/${resource}/shop/x`)
  const change = { op: 'put', key, leaseId: 0n } as const
  const first = describer.describe({
    ...change,
    value: before,
    created: true,
    previous: null,
    previousFingerprint: null,
  })
  const previous = { previous: first.value, previousFingerprint: first.fingerprint }
  return describer.describe({ ...change, value: after, created: false, ...previous })
}

const providers: Provider[] = ['identity', 'aescbc', 'aesgcm', 'secretbox', 'kms']
const providerPairs = providers.flatMap((from) => providers.map((to) => [from, to] as const))

describe.each([
  ['configmaps', 'ConfigMap'],
  ['secrets', 'Secret'],
])('re-encryption of %s', (resource, kind) => {
  it.each(providerPairs)('is not a content change from %s to %s', (from, to) => {
    const content = object(kind, 'YWJj')
    const { significance, summary } = write(resource, writers[from](content, 'k1'), writers[to](content, 'k2'))
    if (from === 'identity' && to === 'identity') return expect(significance).toBe('none')
    expect(significance).toBe('metadata')
    expect(summary).toMatch(
      to === 'identity' ? /^no longer encrypted at rest,/ : /^encrypted at rest by .* with key k2,/,
    )
    const isKnown = resource === 'configmaps' || from !== 'identity'
    expect(summary).toContain(isKnown ? 'content of the same length' : 'its content cannot be compared')
  })

  it('is a spec change if the content differs', () => {
    const [short, long] = [object(kind, 'YWJj'), object(kind, 'YWJj'.repeat(20))]
    expect(write(resource, writers.aescbc(short, 'k1'), writers.aescbc(long, 'k2'))).toMatchObject({
      significance: 'spec',
      summary: 'content changed, and encrypted at rest by aescbc with key k2',
    })
    // A write with the same encryption key must have changed the content, or the API server would have skipped it.
    expect(write(resource, writers.aesgcm(short, 'k1'), writers.aesgcm(short, 'k1')).significance).toBe('spec')
  })
})

it('stores only the encryption details of an encrypted Secret', () => {
  const written = write('secrets', object('Secret', 'YWJj'), writers.aescbc(object('Secret', 'YWJj'), 'k1'))
  expect(written.value).toBeNull()
  expect(
    Buffer.from(written.fingerprint ?? [])
      .subarray(25)
      .toString(),
  ).toBe('aescbc\0k1')
})

it('does not throw on a malformed encryption header', () => {
  for (const text of ['k8s:enc:', 'k8s:enc:kms:v2:p:\x0a\xff\xff\xff\xff\xff', 'k8s:enc:aescbc:v1:\x01:x']) {
    expect(() => write('configmaps', Buffer.from(text, 'latin1'), Buffer.from(`${text}x`, 'latin1'))).not.toThrow()
  }
})
