// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { freshnessOf } from '@/lib/history/common/freshness'
import { outdatedCaveats } from '@/lib/query/caveats/outdatedCaveats'
import { breakages } from '../support/apiserver/breakages'
import { recordedCluster } from '../support/history/readHistory'
import { openApiWorlds } from './support/api/apiWorld'
import { allResources, builtIn } from './support/api/objects'

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

const [, , , configMaps] = builtIn
const seconds = (count: number) => systemClock.sleep(count * 1000)

it.each([
  ['unlisted', 1, 8, false],
  ['too-slow', 2, 40, false],
  ['unlisted', 3, 8, true],
])('keeps the start of a resource that is %s over a restart (seed %i)', (cause, seed, waitSeconds, isDown) =>
  worlds.run(seed, async ({ server, objects, reader, cluster, startRecording, stopRecording }) => {
    objects.put(configMaps, 'settings')
    server.publishThrough(objects.model.head)
    // Each list outlasts its revision.
    server.intercept(configMaps.path, ({ watch, url }, response) => {
      if (watch || url.searchParams.get('limit') === '1') return false
      response.writeHead(200).write('{"metadata":{"continue":"next"},"items":[')
      if (url.searchParams.has('continue')) return true
      setTimeout(() => response.end(']}'), 20_000)
      return true
    })
    const expiry = { status: 410, times: Number.POSITIVE_INFINITY }
    const isContinued = () => server.requests.at(-1)?.includes('continue=next') === true
    server.refuse({ ...expiry, match: isContinued })
    const freshness = async () => freshnessOf(await recordedCluster(reader, cluster), Date.now())
    startRecording()
    await seconds(35)
    expect((await freshness()).resources).toContainEqual(expect.objectContaining({ resource: 'configmaps' }))
    const askedMs = Date.now() - 20_000
    const caveats = async () => outdatedCaveats(await freshness(), null, [{ resources: ['configmaps'] }], askedMs)
    expect(await caveats()).toHaveLength(1)

    await stopRecording()
    if (isDown) for (const { path } of allResources) server.intercept(path, breakages.unavailable.interceptor)
    startRecording()
    await seconds(waitSeconds)
    expect(await caveats()).toHaveLength(1)
    expect((await freshness()).resources).toContainEqual(expect.objectContaining({ resource: 'configmaps', cause }))

    for (const { path } of allResources) server.intercept(path, null)
    await seconds(200)
    expect((await freshness()).resources).toBeUndefined()
  }),
)
