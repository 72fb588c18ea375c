// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { unreadableWarnings } from '@/lib/format/unreadable'
import { freshnessOf } from '@/lib/history/common/freshness'
import { snapshotOf } from '@/lib/history/common/recordedSnapshot'
import { outdatedCaveats } from '@/lib/query/caveats/outdatedCaveats'
import { unreadableCaveats } from '@/lib/query/caveats/scopeCaveats'
import { breakages } from '../support/apiserver/breakages'
import type { Interceptor } from '../support/apiserver/fakeApiserver'
import { recordedCluster } from '../support/history/readHistory'
import { type ApiWorld, openApiWorlds } from './support/api/apiWorld'
import { builtIn } from './support/api/objects'

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

const [, , , configMaps] = builtIn
const seconds = (count: number) => systemClock.sleep(count * 1000)

/** The caveats of an answer about the start of the epoch. Null until the first read has ended. */
async function caveatsAtStart({ reader, cluster }: ApiWorld, resource: string) {
  const row = await recordedCluster(reader, cluster)
  const snapshot = snapshotOf(row, Date.now())
  if (snapshot?.document.state !== 'live') return null
  const inputs = [{ resources: [resource] }]
  const outdated = outdatedCaveats(freshnessOf(row, Date.now()), snapshot, inputs, row.epochs[0].startedMs + 1_000)
  return [...outdated, ...unreadableCaveats(snapshot, inputs)]
}

const hangingList: Interceptor = ({ url }) => url.searchParams.get('limit') !== '1'

it.each([
  ['hangs', 1, breakages.hanging.interceptor],
  ['hangs after its probe', 2, hangingList],
  ['fails', 3, breakages.unavailable.interceptor],
  ['cannot be decoded', 4, breakages.undecodable.interceptor],
  ['has no revisions', 5, breakages.itemsWithoutRevision.interceptor],
])('has a caveat since the start until the first list of a resource that %s (seed %i)', (_how, seed, interceptor) =>
  worlds.run(seed, async (world) => {
    const { server, objects } = world
    objects.put(configMaps, 'settings')
    server.publishThrough(objects.model.head)
    async function expectCaveatFor(count: number) {
      for (let second = 0; second < count; second++) {
        await seconds(1)
        expect(await caveatsAtStart(world, 'configmaps'), `after ${second} s`).not.toEqual([])
      }
      expect(await caveatsAtStart(world, 'pods')).toEqual([])
    }
    server.intercept(configMaps.path, interceptor)
    world.startRecording()
    await expectCaveatFor(20)
    server.intercept(configMaps.path, breakages.unavailable.interceptor)
    await expectCaveatFor(90)
    await world.stopRecording()
    world.startRecording()
    await expectCaveatFor(40)

    server.intercept(configMaps.path, null)
    await seconds(90)
    expect(await caveatsAtStart(world, 'configmaps')).toEqual([])
  }),
)

it.each([
  ['first page', 'expired', 11, 4],
  ['first page', 'expired', 12, 0],
  ['watch', 'expired', 13, 4],
  ['second page', 'too-slow', 14, 4],
])('if the revision expires before the %s, reports %s (seed %i)', (expiring, reason, seed, delaySeconds) =>
  worlds.run(seed, async ({ server, objects, reader, cluster, startRecording }) => {
    objects.put(configMaps, 'settings')
    server.publishThrough(objects.model.head)
    server.intercept(configMaps.path, ({ watch, url }, response) => {
      if (url.searchParams.get('limit') === '1') return false
      const request = watch ? 'watch' : url.searchParams.has('continue') ? 'second page' : 'first page'
      const metadata = expiring === 'second page' ? { continue: 'next' } : {}
      response.writeHead(request === expiring ? 410 : 200).write(' ')
      setTimeout(() => response.end(JSON.stringify({ metadata, items: [] })), delaySeconds * 1000)
      return true
    })
    const unreadable = async () =>
      snapshotOf(await recordedCluster(reader, cluster), Date.now())?.document.unreadable ?? []
    startRecording()
    await seconds(90)
    expect(await unreadable()).toMatchObject([{ resource: 'configmaps', reason }])
    const [warning] = unreadableWarnings(await unreadable())
    expect(warning.includes('scope.exclude'), warning).toBe(reason === 'too-slow')

    server.intercept(configMaps.path, null)
    await seconds(200)
    expect(await unreadable()).toEqual([])
  }),
)
