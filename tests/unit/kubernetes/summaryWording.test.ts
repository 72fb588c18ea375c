import { expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'

/** Describes the last of these versions of a key. */
function describeLast(key: string, ...versions: unknown[]) {
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })
  let last = null
  for (const version of versions) {
    const before = {
      created: last === null,
      previous: last?.value ?? null,
      previousFingerprint: last?.fingerprint ?? null,
    }
    last = describer.describe({
      op: 'put',
      key: Buffer.from(key),
      value: Buffer.from(JSON.stringify(version)),
      leaseId: 0n,
      ...before,
    })
  }
  return last
}

const describeObject = (kind: string, ...versions: object[]) =>
  describeLast(
    `/registry/${kind.toLowerCase()}s/shop/web`,
    ...versions.map((one) => ({ apiVersion: 'v1', kind, metadata: {}, ...one })),
  )
const fields = (count: number, value: string, name = 'f') =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${name}${i}`, value]))

it.each([
  [10, 1, ' and 6 more'],
  [1_334, 1, ' and at least 56 more'],
  [1_334, 400, '… and at least 59 more'],
])('ends the summary of %i fields with names of %i characters with "%s"', (count, length, end) => {
  const { summary } = describeObject(
    'ConfigMap',
    ...['a', 'b'].map((value) => ({ data: fields(count, value, 'f'.repeat(length)) })),
  )
  expect(summary.slice(-end.length)).toBe(end)
  expect(summary.length).toBeLessThanOrEqual(300)
})

it('marks the count for a plain JSON value as a minimum too', () => {
  expect(describeLast('/app', fields(100, 'a'), fields(100, 'b')).summary).toMatch(/ and at least 16 more$/)
})

it('counts the keys of a new ConfigMap', () => {
  expect(describeObject('ConfigMap', { data: { a: '1' } }).summary).toBe('created, 1 key (a)')
})

it('names the first rollout restart of a template without annotations', () => {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' }
  const versions = [{}, { annotations }].map((metadata) => ({ spec: { template: { metadata } } }))
  expect(describeObject('Deployment', ...versions).summary).toBe('rollout restarted')
})

it.each(['helm.sh/release.v1', 'helm.sh/release.v2'])('describes a Secret of type %s by its status', (type) => {
  const release = (status: string) => ({
    type,
    metadata: { labels: { status } },
    data: { release: btoa(status) },
  })
  expect(describeObject('Secret', release('deployed'), release('superseded')).summary).toBe(
    'Helm release status deployed → superseded',
  )
})

it('marks what a change did, and not what its values say', () => {
  const quoting = describeObject('ConfigMap', { data: { state: 'new' } }, { data: { state: 'deletion requested' } })
  expect(quoting).toMatchObject({ summary: 'state new → deletion requested', marks: [] })
  const lease = describeObject('Lease', { spec: { holderIdentity: 'nobody' } }, { spec: { holderIdentity: 'a → b' } })
  expect(lease.holders).toEqual({ from: 'nobody', to: 'a → b' })
  expect(describeLast('/counter', 1, 2).marks).toEqual(['number-changed'])
})
