// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { withCaveats } from '@/lib/history/common/caveats'
import { readsState } from '@/lib/query/caveats/reads'
import { allChanges, recordedCluster } from '../support/history/readHistory'
import { type ApiWorld, openApiWorlds } from './support/api/apiWorld'
import { builtIn } from './support/api/objects'

/** One watch stays open and delivers nothing, while the others work. */

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

const [, , , configMaps, events, leases] = builtIn

/** Renews a Lease, and returns the caveats of the resource after each ten seconds. */
async function caveatsDuring({ objects, server, reader, cluster }: ApiWorld, seconds: number, resource: string) {
  const seen: string[] = []
  for (let passed = 0; passed < seconds; passed += 10) {
    objects.put(leases, 'node')
    server.publishThrough(objects.model.head)
    await systemClock.sleep(10_000)
    const row = await recordedCluster(reader, cluster)
    const ask = withCaveats(async (scope) => ({ read: await readsState(scope, row, { resources: [resource] }) }))
    seen.push((await ask({ reader, nowMs: Date.now(), version: '' })).caveats.map(({ text }) => text).join())
  }
  return seen
}

async function changeOf({ reader, cluster }: ApiWorld, revision: bigint) {
  return (await allChanges(reader, await recordedCluster(reader, cluster), 1)).find((one) => one.revision === revision)
}

it.each([
  ['configmaps', configMaps, 90, 1],
  ['events', events, 160, 2],
])('takes %s for outdated for as long as its watches are silent', (name, resource, limitSeconds, seed) =>
  worlds.run(seed, async (world) => {
    world.startRecording()
    expect((await caveatsDuring(world, 900, name)).slice(2).filter(Boolean)).toEqual([])

    world.server.stall(resource.path, true)
    const writtenMs = Date.now()
    const { revision } = world.objects.put(resource, 'held')
    await caveatsDuring(world, limitSeconds - 10, name)
    const during = await caveatsDuring(world, 600, name)
    expect(during.filter((text) => !text.includes(name))).toEqual([])
    expect(Date.parse(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/.exec(during.at(-1))?.[0].concat('Z'))).toBeLessThanOrEqual(
      writtenMs,
    )
    expect(await caveatsDuring(world, 10, 'pods')).toEqual([''])

    world.server.stall(resource.path, false)
    await caveatsDuring(world, 90, name)
    expect((await caveatsDuring(world, 300, name)).filter(Boolean)).toEqual([])
    expect((await changeOf(world, revision)).atSource).not.toBe('observed')
  }),
)

it('gets the changes of a dead watch from a new one, without a caveat', () =>
  worlds.run(3, async (world) => {
    world.startRecording()
    await caveatsDuring(world, 100, 'configmaps')
    world.server.silence(configMaps.path)
    const { revision } = world.objects.put(configMaps, 'held')
    expect((await caveatsDuring(world, 80, 'configmaps')).filter(Boolean)).toEqual([])
    expect(await changeOf(world, revision)).toMatchObject({ name: 'held' })
  }))

it('loses no change if the cache of the API server stalls, although its watches end on time', () =>
  worlds.run(4, async (world) => {
    world.startRecording()
    await caveatsDuring(world, 100, 'configmaps')
    world.server.endStalledWatches()
    world.server.stall(configMaps.path, true)
    const { revision } = world.objects.put(configMaps, 'held')
    await caveatsDuring(world, 600, 'configmaps')
    world.server.stall(configMaps.path, false)
    await caveatsDuring(world, 20, 'configmaps')
    expect(await changeOf(world, revision)).toMatchObject({ name: 'held' })
  }))

it('returns to long watches once bookmarks arrive again', () =>
  worlds.run(5, async (world) => {
    world.startRecording()
    await caveatsDuring(world, 20, 'configmaps')
    world.server.silence(configMaps.path)
    await caveatsDuring(world, 300, 'configmaps')
    const before = world.server.requests.length
    await caveatsDuring(world, 1_200, 'configmaps')
    const watches = world.server.requests.slice(before).filter((one) => /configmaps.*watch=true/.test(one))
    expect(watches.length).toBeGreaterThan(0)
    expect(watches.length).toBeLessThan(6)
  }))
