// @module-tag slow

import { expect, it } from 'vitest'
import { createDescriber } from '../../lib/applications'
import { presentValue, printValue } from '../../lib/kubernetes'
import { seededRandom } from '../support/generators/seededRandom'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { shortOrLong } from '../support/longRun'

const inputs = shortOrLong(8_000, 40_000)
const seed = 20_261_122

// Only small values are used. A large value is mostly text, so a mutation would rarely change its structure.
const recorded = readRecordedHistory().filter((event) => event.op === 'put' && event.value.length < 2_000)

/** Returns a real value with some bytes flipped, cut, repeated or replaced, or else random bytes. */
function mutate(value: Buffer, random: () => number): Buffer {
  const at = () => Math.floor(random() * value.length)
  const kind = random()
  if (kind < 0.1)
    return Buffer.from(Array.from({ length: Math.floor(random() * 200) }, () => Math.floor(random() * 256)))
  if (kind < 0.2) return Buffer.concat([Buffer.from('k8s\0'), value.subarray(at(), at())])
  if (kind < 0.35) return value.subarray(0, at())
  const copy = Buffer.from(value)
  if (kind < 0.45) return Buffer.concat([copy.subarray(0, at()), copy.subarray(at())])
  for (let flips = 1 + Math.floor(random() * 8); flips > 0; flips--) copy[at()] = Math.floor(random() * 256)
  return copy
}

it(`handles ${inputs} mutated values without throwing, hanging or exhausting memory (seed ${seed})`, () => {
  const random = seededRandom(seed)
  const describer = createDescriber({ prefixes: [], fingerprintKey: Buffer.alloc(32) })
  const encodings = new Map<string, number>()
  let slowestCpuMs = 0
  let peakBytes = 0
  const startBytes = process.memoryUsage().rss
  for (let i = 0; i < inputs; i++) {
    const event = recorded[Math.floor(random() * recorded.length)]
    if (event === undefined) throw new Error('the recording is empty')
    const value = mutate(event.value, random)
    const start = process.cpuUsage()
    const presented = presentValue(event.key, value, 1n)
    // Printing is the slowest step and depends only on the decoded value, so a sample is enough.
    if (i % 100 === 0) printValue(presented)
    const described = describer.describe({
      op: 'put',
      key: event.key,
      value,
      created: i % 5 === 0,
      leaseId: 0n,
      previous: event.value,
      previousFingerprint: null,
    })
    slowestCpuMs = Math.max(slowestCpuMs, process.cpuUsage(start).user / 1_000)
    if (i % 1_000 === 0) peakBytes = Math.max(peakBytes, process.memoryUsage().rss - startBytes)
    if ((described.summary?.length ?? 0) > 300) throw new Error(`summary too long: ${described.summary}`)
    encodings.set(presented.encoding, (encodings.get(presented.encoding) ?? 0) + 1)
  }
  // Both valid and invalid values must occur, and none may be slow. CPU time is used, so machine load does not matter.
  expect(encodings.get('kubernetes')).toBeGreaterThan(inputs / 10)
  expect(encodings.get('binary')).toBeGreaterThan(inputs / 10)
  expect(slowestCpuMs).toBeLessThan(2_000)
  // This limit catches a decoder that allocates whatever length a value claims. Normal use only reuses freed memory.
  expect(peakBytes).toBeLessThan(512 * 1024 * 1024)
})

it('presents a value that is nested too deeply as binary', () => {
  // A CustomResourceDefinition whose schema nests `not` 5,000 times.
  let schema = Buffer.alloc(0)
  const field = (id: number, body: Buffer) => {
    const varint = (n: number): number[] => (n < 128 ? [n] : [(n % 128) | 128, ...varint(Math.floor(n / 128))])
    return Buffer.concat([Buffer.from([...varint(id * 8 + 2), ...varint(body.length)]), body])
  }
  for (let i = 0; i < 5_000; i++) schema = field(28, schema)
  const spec = field(2, field(7, field(4, field(1, schema))))
  const typeMeta = Buffer.concat([
    field(1, Buffer.from('apiextensions.k8s.io/v1')),
    field(2, Buffer.from('CustomResourceDefinition')),
  ])
  const value = Buffer.concat([Buffer.from('k8s\0'), field(1, typeMeta), field(2, spec)])
  expect(presentValue(Buffer.from('/registry/x/y'), value, 1n)).toMatchObject({
    encoding: 'binary',
    note: expect.stringContaining('nested too deeply'),
  })
})
