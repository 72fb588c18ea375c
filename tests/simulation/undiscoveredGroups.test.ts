// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { missingInputsOf } from '@/lib/alerts/rules/missingInput'
import { alertRuleInput } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { prefixRange } from '@/lib/core/text/keyBytes'
import { withCaveats } from '@/lib/history/common/caveats'
import { freshnessOf } from '@/lib/history/common/freshness'
import { readsState } from '@/lib/query/caveats/reads'
import { unreadIn } from '@/lib/query/recovery/unreadResources'
import { breakages } from '../support/apiserver/breakages'
import { recordedCluster } from '../support/history/readHistory'
import { type ApiWorld, openApiWorlds } from './support/api/apiWorld'

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

const seconds = (count: number) => systemClock.sleep(count * 1000)

async function caveatsOf({ reader, cluster }: ApiWorld, keys: object): Promise<string[]> {
  const row = await recordedCluster(reader, cluster)
  const ask = withCaveats(async (scope) => ({ read: await readsState(scope, row, keys) }))
  return (await ask({ reader, nowMs: Date.now(), version: '' })).caveats.map(({ text }) => text)
}

/** Serves a resource, and fails the discovery of its group while `times` is positive. */
function breakGroup({ server, objects }: ApiWorld, group: string, plural: string) {
  const path = `/apis/${group}/v1/${plural}`
  objects.model.serve({ path, kind: 'Thing', namespaced: true })
  server.aggregated = false
  const refusal = { status: 503, times: Number.POSITIVE_INFINITY, match: (one) => one.path === `/apis/${group}/v1` }
  server.refuse(refusal)
  return { path, refusal }
}

it.each([
  ['fruit.example', 'pears', 'pears.fruit.example', '/registry/fruit.example/', 1],
  ['batch', 'jobs', 'jobs', '/registry/jobs/', 2],
])('names %s only in answers about its keys, until it is listed', (group, plural, resource, prefix, seed) =>
  worlds.run(seed, async (world) => {
    const { path, refusal } = breakGroup(world, group, plural)
    const own = [{}, { resources: [resource] }, { keyRange: prefixRange(prefix) }]
    const others = [{ resources: ['pods'] }, { keyRange: prefixRange('/registry/other.example/') }]
    for (let start = 0; start < 2; start++) {
      await world.stopRecording()
      world.startRecording()
      await seconds(20)
      for (const keys of own) expect(await caveatsOf(world, keys)).toEqual([expect.stringContaining(group)])
      for (const keys of others) expect(await caveatsOf(world, keys)).toEqual([])
      // Outdated data would hold alerts.
      expect(freshnessOf(await recordedCluster(world.reader, world.cluster), Date.now())).toEqual({})
    }

    world.server.intercept(path, breakages.hanging.interceptor)
    refusal.times = 0
    for (let second = 0; second < 90; second++) {
      await seconds(1)
      expect(await caveatsOf(world, { resources: [resource] }), `after ${second} s`).not.toEqual([])
    }
    world.server.intercept(path, null)
    await seconds(120)
    expect(await caveatsOf(world, {})).toEqual([])
  }),
)

it.each([
  ['metrics.k8s.io', 3, null],
  ['external.metrics.k8s.io', 4, null],
  ['fruit.example', 5, { include: [], exclude: ['/registry/fruit.example/'], namespaces: [], excludeNamespaces: [] }],
])('does not name %s, whose keys would not be recorded anyway (seed %i)', (group, seed, scope) =>
  worlds.run(
    seed,
    async (world) => {
      breakGroup(world, group, 'things')
      world.startRecording()
      await seconds(90)
      expect(await caveatsOf(world, {})).toEqual(scope ? [expect.stringContaining('Only part of the cluster')] : [])
    },
    { scope },
  ),
)

it('takes only the resources of a failing version for unread, in rules and after a restore', () =>
  worlds.run(6, async (world) => {
    breakGroup(world, 'fruit.example', 'pears')
    world.objects.model.serve({ path: '/apis/fruit.example/v2/plums', kind: 'Plum', namespaced: true })
    world.startRecording()
    await seconds(20)
    const scope = { reader: world.reader, nowMs: Date.now(), version: '' }
    const row = await recordedCluster(world.reader, world.cluster)
    const missingInputOf = await missingInputsOf(scope, row)
    const judge = async (resource: string) => {
      const measure = { kind: 'changes', windowMs: 60_000, where: { resources: [resource] } }
      const rule = alertRuleInput.parse({
        name: 'Fruit',
        measure,
        comparison: '>',
        thresholds: [{ severity: 'warning', value: 0 }],
      })
      return [unreadIn(scope, row)({ resource }), await missingInputOf(rule)]
    }
    expect(await judge('pears.fruit.example')).toEqual([true, expect.stringContaining('cannot be read')])
    expect(await judge('plums.fruit.example')).toEqual([false, undefined])
  }))
