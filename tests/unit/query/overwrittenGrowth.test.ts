import { expect, it } from 'vitest'
import { growingPrefix } from '@/lib/history/members/growingPrefix'
import { growth } from '@/lib/query/changes/growth'
import { faultFixtures, loadRecording } from '../../support/history/faultRecording'
import { change, testDatabase } from '../store/testDatabase'

const kib = 1024
const startMs = Date.UTC(2026, 0, 1)
const nowMs = startMs + 600_000
const { snapshot } = loadRecording(`${faultFixtures}/killed-member-1.json.br`)

/** In ten minutes, 80 job results of 1 KiB are created, and one cached value of 10 KiB is rewritten 40 times. */
async function filled(compactRevision: string | null, fileGrowthKib: number) {
  const { writer, reader, cluster, append } = await testDatabase()
  const put = (revision: number, resource: string, name: string, size: number) =>
    change({
      revision: BigInt(revision),
      key: Buffer.from(`${resource}/${name}`),
      value: Buffer.alloc(size * kib, String(revision)),
      atMs: startMs + (revision - 1) * 4_000,
      resource,
    })
  await append(
    Array.from({ length: 121 }, (_, at) =>
      at % 3 === 0 ? put(at + 1, '/cache', 'page', 10) : put(at + 1, '/jobs', `${at}`, 1),
    ),
  )
  const sizeAt = (minute: number) => ({
    metric: 'etcd_mvcc_db_total_size_in_bytes',
    labels: { member: 'm0' },
    kind: 'gauge',
    value: (1_000 + (fileGrowthKib * minute) / 10) * kib,
    spanMs: 0,
  })
  await writer.importSamples(
    cluster,
    Array.from({ length: 11 }, (_, minute) => ({ atMs: startMs + minute * 59_000 + 1_000, samples: [sizeAt(minute)] })),
  )
  await writer.writeStatusDocument(cluster, {
    ...snapshot,
    atMs: nowMs,
    document: { ...snapshot.document, compactRevision },
  })
  const range = { from: new Date(startMs).toISOString(), to: 'now' }
  const { items } = await growth(
    { reader, nowMs, version: '' },
    { cluster: 'prod', by: 'resource', limit: 8, ...range },
  )
  return {
    rows: items.map((one) => [one.label, one.grownBytes / kib, one.overwrittenBytes / kib, one.addedBytes / kib]),
    prefix: await growingPrefix(reader, await reader.cluster('prod'), { fromMs: startMs, nowMs, minBytes: 1 }),
  }
}

it.each([
  [
    'nothing is compacted',
    '0',
    500,
    [
      ['/cache', 0, 400, 400],
      ['/jobs', 80, 0, 80],
    ],
  ],
  [
    'compaction has fallen behind',
    '10',
    460,
    [
      ['/cache', 0, 300, 300],
      ['/jobs', 80, 0, 80],
    ],
  ],
  [
    'compaction keeps up',
    '110',
    120,
    [
      ['/jobs', 80, 0, 80],
      ['/cache', 0, 0, 0],
    ],
  ],
  [
    'the compacted revision is unknown',
    null,
    900,
    [
      ['/cache', 0, 400, 400],
      ['/jobs', 80, 0, 80],
    ],
  ],
])('the table and the forecast name the same prefix if %s', async (_case, compacted, fileGrowthKib, expected) => {
  const { rows, prefix } = await filled(compacted, fileGrowthKib)
  expect(rows).toEqual(expected)
  expect(prefix).toBe(`${expected[0][0]}/`)
})
