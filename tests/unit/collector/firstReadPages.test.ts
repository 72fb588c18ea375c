import { expect, it } from 'vitest'
import { firstReadPages } from '@/lib/collector/etcd/firstReadPages'
import { rangesOf } from '@/lib/etcd/reads/keyRanges'

const keysOf = (resource: string, count: number) =>
  Array.from({ length: count }, (_, index) => `/registry/${resource}/shop/${String(index).padStart(4, '0')}`)

/** Returns the keys that are read ahead, and those that are read in turn. */
async function read(keys: string[], include?: string[]) {
  const ranges = rangesOf({ scope: include && { include } })
  const range = async ({ key, rangeEnd, limit }) => {
    const [from, to] = [key, rangeEnd].map((one) => Buffer.from(one).toString())
    if (include && !include.some((prefix) => from.startsWith(prefix))) throw new Error(`${from} is not permitted`)
    const all = keys.filter((one) => one >= from && (to === '\0' || one < to))
    const kvs = all.slice(0, Number(limit)).map((one) => ({ key: Buffer.from(one) }))
    return { kvs, count: BigInt(all.length), more: all.length > kvs.length, sizeBytes: 100 * kvs.length }
  }
  const found = { ahead: [], inTurn: [] }
  for await (const { kvs, isAhead } of firstReadPages({ ranges, range }, 9n, ['/registry'])) {
    expect(isAhead && found.inTurn.length > 0).toBeFalsy()
    found[isAhead ? 'ahead' : 'inTurn'].push(...kvs.map(({ key }) => String(key)))
  }
  return found
}

const [configMaps, deployments, statefulSets] = [
  keysOf('configmaps', 1_500),
  keysOf('deployments', 50),
  keysOf('statefulsets', 2),
]
const all = [...configMaps, ...deployments, ...statefulSets]

it('reads the workloads of a large cluster first, and then every key in order', async () => {
  expect(await read(all)).toEqual({ ahead: [...deployments, ...statefulSets], inTurn: all })
})

it('reads a small cluster only once', async () => {
  expect(await read(deployments)).toEqual({ ahead: [], inTurn: deployments })
})

it('reads nothing outside the permitted prefixes', async () => {
  const { ahead } = await read(all, ['/registry/configmaps/', '/registry/statefulsets/'])
  expect(ahead).toEqual(statefulSets)
})
