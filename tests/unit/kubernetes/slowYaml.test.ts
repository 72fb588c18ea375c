// @module-tag slow

import { expect, it } from 'vitest'
import { createRedactor } from '@/lib/applications'

const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7) })
const repeat = (count: number, part: (at: number) => string) => Array.from({ length: count }, (_, at) => part(at))
const inFiles = (text: string) => JSON.stringify(repeat(5, (at) => `n: ${at}\n${text}`))

const heads = { 'a reference': 'kind: Secret\nb:\n  data: 1\n', 'a web key': 'kty: EC\nb:\n  d: 0123456789abcdefg\n' }

it.each(
  Object.entries(heads).flatMap(([name, head]) => [
    ['small documents', name, repeat(30_000, (at) => `---\nn: ${at}\n${head}`).join('')],
    ['aliases', name, inFiles(`${head}c: [${repeat(15_000, (at) => `&${at} a,*${at}`).join()}]`)],
    ['errors', name, inFiles(head + ']'.repeat(250_000))],
    ['short items', name, inFiles(`${head}c: [${'a,'.repeat(125_000)}]`)],
    ['errors within the limit', name, inFiles(head + ']'.repeat(60_000))],
    ['aliases within the limit', name, inFiles(`${head}c: [${repeat(9_000, (at) => `&${at} a,*${at}`).join()}]`)],
  ]),
)('needs little CPU for a large value of %s with %s', (_, __, text) => {
  const value = Buffer.from(text)
  const cpu = process.cpuUsage()
  redactor.redact(redactor.subjectOf(Buffer.from('/app/x'), value), value)
  expect(process.cpuUsage(cpu).user).toBeLessThan(3_000_000)
})
