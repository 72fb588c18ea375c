// @module-tag slow

import { expect, it, onTestFinished, vi } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { withProgress } from '@/lib/cli/withProgress'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { progress } from '@/lib/query/record/progress'
import { verify } from '@/lib/query/record/verify'
import { runCli } from '../../support/product/runCli'
import { change, testDatabase } from '../store/testDatabase'

/** One request searches 2,000 values, so some of these are just before and after its end, in both directions. */
const [inValue, inKey] = [
  [3, 200, 201, 1_200, 2_000, 2_001],
  [2, 150, 2_100],
]

async function recorded(length = 2_200) {
  const database = await testDatabase()
  const revisions = Array.from({ length }, (_, at) => at + 1)
  const changes = revisions.map((at) =>
    change({
      revision: BigInt(at),
      key: Buffer.from(`/app/${inKey.includes(at) ? 'needle' : 'key'}-${at}`),
      value: Buffer.from(inValue.includes(at) ? 'a needle' : 'hay'),
    }),
  )
  await database.append(changes)
  return { ...database, changes, scope: { reader: database.reader, nowMs: Date.now(), version: 'test' } }
}

it('continues a search of values with the option that it names, and lists each match once', async () => {
  const { databaseUrl, writer, changes } = await recorded()
  async function search(...options: string[]) {
    const line = ['changes', '-s', 'needle', '-o', 'json', ...options]
    const { out, err } = await runCli(line, { env: { DATABASE_URL: databaseUrl } })
    return {
      err,
      found: out
        .trim()
        .split('\n')
        .map((one) => Number(JSON.parse(one).revision)),
    }
  }
  const all = [...inValue, ...inKey].sort((a, b) => a - b)
  const first = await search()
  expect(first.found).toEqual(all.filter((at) => at !== 3 && at !== 200))
  const [, option] = /To continue, add (\S+)\./.exec(first.err)
  expect(await search(option)).toEqual({ found: all, err: expect.not.stringContaining('searched only') })
  expect((await search(option, '--from', '2020-01-01')).found).toEqual(all)

  const cluster = await writer.ensureCluster('stage', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
  await writer.append({ cluster, epoch: 1, ownership, changes: changes.slice(0, 1_200), through: 1_200n })
  expect((await search(option)).found).toEqual(all.flatMap((at) => (at <= 1_200 ? [at, at] : at)))
})

it('reports the progress of an export until it ends, but not to a caller with other access', async () => {
  const { scope } = await recorded()
  const limited = {
    ...scope,
    reader: limitedReader(scope.reader, { role: 'viewer', clusters: null, namespaces: ['a'] }),
  }
  const percentFor = async (caller) => (await progress(caller, { cluster: 'prod', task: 'exportChanges' })).percent
  const seen = []
  for await (const piece of (await exportChanges(scope, { cluster: 'prod', format: 'ndjson' })).pieces) {
    if (JSON.parse(piece).revision !== '1001') continue
    seen.push(await percentFor(scope), await percentFor(limited))
    break
  }
  expect([...seen, await percentFor(scope)]).toEqual([45, null, null])
})

it('reports the progress of a verification', async () => {
  const { scope } = await recorded(6_000)
  const seen = new Set()
  let result = null
  verify(scope, { cluster: 'prod' }).then((found) => (result = found))
  do {
    await new Promise(setImmediate)
    seen.add((await progress(scope, { cluster: 'prod', task: 'verify' })).percent)
  } while (result === null)
  const percents = [...seen].filter((one) => one !== null)
  expect(percents.length).toBeGreaterThan(3)
  expect(percents.at(-1)).toBeGreaterThan(90)
})

it('shows the progress in a command, and finishes the work if the server cannot report it', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const request = vi.fn().mockResolvedValueOnce({ percent: 12 }).mockRejectedValue(new Error('Not found'))
  const show = vi.fn()
  const work = () => vi.advanceTimersByTimeAsync(5_000).then(() => 'done')
  expect(await withProgress({ request }, { cluster: 'prod' }, show, work)).toBe('done')
  expect(show.mock.calls).toEqual([[12]])
})
