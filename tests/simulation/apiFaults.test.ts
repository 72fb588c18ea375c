// @module-tag slow

import { constants } from 'node:http2'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { systemClock } from '@/lib/core/clock'
import { cluster as clusterQuery } from '@/lib/query/service/clusters'
import { blame } from '@/lib/query/values/blame'
import { keys } from '@/lib/query/values/keys'
import { breakages } from '../support/apiserver/breakages'
import { allChanges, recordedCluster } from '../support/history/readHistory'
import { type ApiWorld, openApiWorlds } from './support/api/apiWorld'
import { allResources, builtIn, customResources, type Resource } from './support/api/objects'

/** Single faults of the API server source, in virtual time. `apiSchedules` combines them at random. */

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
let seed = 1_000_000
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

const [namespaces, pods, secrets, configMaps, , leases] = builtIn
const [databases] = customResources
const seconds = (count: number) => systemClock.sleep(count * 1000)

function helpersOf(world: ApiWorld) {
  const { objects, server, reader } = world
  const row = () => recordedCluster(reader, world.cluster)
  const publish = () => server.publishThrough(objects.model.head)
  return {
    ...world,
    row,
    publish,
    write(resource: Resource, name: string) {
      const { revision } = objects.put(resource, name)
      publish()
      return revision
    },
    status: (from = reader) => clusterQuery({ reader: from, nowMs: Date.now() }, { cluster: world.cluster }),
    async history({ keyPrefix }: Resource) {
      const rows = (await allChanges(reader, await row(), 1)).filter(({ key }) =>
        `${Buffer.from(key)}`.startsWith(keyPrefix),
      )
      return rows.map(({ op, name, revision }) => `${revision} ${op} ${name}`)
    },
    async start() {
      publish()
      world.startRecording()
      await seconds(20)
    },
    /** The lease renewals keep the cluster's revision moving. */
    async run(count: number) {
      for (let i = 0; i < count; i += 10) {
        objects.put(leases, 'node')
        publish()
        await seconds(10)
      }
    },
  }
}

const simulate = (scenario: (world: ReturnType<typeof helpersOf>) => Promise<void>) =>
  worlds.run(seed++, (world) => scenario(helpersOf(world)))

it('blames the edits of an object that is older than the recording exactly, until one is lost', () =>
  simulate(async ({ server, objects, reader, cluster, start, run, write, stopRecording }) => {
    const key = '/registry/configmaps/shop/old'
    const blamed = async () => {
      const { items } = await blame({ reader, nowMs: Date.now() }, { cluster, key, at: 'now' })
      return items.find(({ path }) => path === 'spec.value')
    }
    objects.put(configMaps, 'old')
    await start()
    for (const _ of [1, 2]) {
      const revision = write(configMaps, 'old')
      await run(20)
      expect(await blamed()).toMatchObject({ revision: String(revision), afterGap: false })
    }
    await stopRecording()
    write(configMaps, 'old')
    server.expireBelow(write(configMaps, 'old'), 'event')
    await start()
    await run(60)
    expect(await blamed()).toMatchObject({ afterGap: true })
  }))

describe.each(Object.entries(breakages))('a resource that is %s', (_name, { reason, interceptor }) => {
  it.each(['at the start', 'later'])('fails alone %s, is named, and has its own gap', (when) =>
    simulate(async ({ server, objects, start, run, write, status, history, row }) => {
      objects.put(secrets, 'old')
      if (when === 'later') await start()
      server.intercept(secrets.path, interceptor)
      server.endWatches(secrets.path)
      await start()
      const missed = write(secrets, 'missed')
      const seen = write(pods, 'web')
      await seconds(12)
      expect(await history(pods)).toEqual([`${seen} create web`])
      await run(180)
      expect(await status()).toMatchObject({ state: 'live', unreadable: [{ resource: 'secrets', reason }] })

      const before = server.requests.length
      await run(120)
      expect(server.requests.slice(before).filter((request) => request.includes('/secrets')).length).toBeLessThan(14)

      server.expireBelow(missed, 'event')
      server.intercept(secrets.path, null)
      await run(120)
      expect((await status()).unreadable).toBeUndefined()
      expect((await history(secrets)).at(-1)).toBe(`${missed} create missed`)
      const [, gap, ...others] = (await row()).gaps
      expect([gap.keyPrefixes, gap.fromRevision <= missed, others]).toEqual([[secrets.keyPrefix], true, []])
    }),
  )
})

it.each(['unavailable', 'hanging'])('records a cluster whose Namespaces are %s', (name) =>
  simulate(async ({ server, start, write, history }) => {
    server.intercept(namespaces.path, breakages[name].interceptor)
    await start()
    const seen = write(pods, 'web')
    await seconds(3)
    expect(await history(pods)).toEqual([`${seen} create web`])
  }),
)

it('blames no resource while the whole server is unavailable', () =>
  simulate(async ({ server, start, run, status }) => {
    await start()
    for (const { path } of allResources) server.intercept(path, breakages.unavailable.interceptor)
    server.endWatches()
    await run(180)
    const { state, unreadable } = await status()
    expect([state, unreadable]).toEqual(['reconnecting', undefined])
  }))

it('starts the gap of a resource that was never listed at the start of the recording, even after a restart', () =>
  simulate(async ({ server, objects, start, run, write, stopRecording, history, row, reader, cluster }) => {
    const old = objects.put(secrets, 'old').revision
    server.intercept(secrets.path, breakages.undecryptable.interceptor)
    await start()
    const [created, edited] = [write(secrets, 'new'), write(secrets, 'old')]
    await run(60)
    await stopRecording()
    server.intercept(secrets.path, null)
    await start()
    expect(await history(secrets)).toEqual([`${created} create new`, `${edited} update old`])
    expect((await row()).gaps[1]).toMatchObject({ fromRevision: old + 1n, keyPrefixes: [secrets.keyPrefix] })
    const browse = (prefix: string) =>
      keys({ reader, nowMs: Date.now() }, { cluster, at: String(edited), prefix, delimiter: '/', limit: 10 })
    await expect(browse('/registry/')).resolves.toHaveProperty('items')
    await expect(browse(secrets.keyPrefix)).rejects.toMatchObject({ code: 'NOT_COVERED' })
  }))

it('hides the key of an unreadable object from a viewer who is limited to namespaces', () =>
  simulate(async ({ server, start, status, reader }) => {
    server.intercept(secrets.path, breakages.undecryptable.interceptor)
    await start()
    expect((await status()).unreadable).toMatchObject([{ key: '/registry/secrets/vault/retired' }])
    const limited = await status(limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['shop'] }))
    expect(limited.unreadable).toMatchObject([{ resource: 'secrets', reason: 'decryption' }])
    expect(JSON.stringify(limited)).not.toMatch(/vault|retired/)
  }))

describe('changes during a restart of the API server', () => {
  async function restart(world: ReturnType<typeof helpersOf>, isCompacted: boolean) {
    const { balancer, server, objects, write, start, run, history } = world
    for (const name of ['edited', 'replaced']) objects.put(secrets, name)
    await start()
    await run(70)
    const before = (await history(secrets)).length
    balancer.isDown = true
    balancer.cut()
    await seconds(5)
    const versions = [write(pods, 'new'), write(pods, 'new')]
    const edited = write(secrets, 'edited')
    objects.delete(secrets, 'replaced')
    const replaced = write(secrets, 'replaced')
    const brief = write(configMaps, 'brief')
    objects.delete(configMaps, 'brief')
    world.publish()
    server.restartCache()
    if (isCompacted) server.expireBelow(objects.model.head, 'event')
    balancer.isDown = false
    await run(40)
    expect((await history(secrets)).slice(before)).toEqual([`${edited} update edited`, `${replaced} create replaced`])
    const minor = (await world.row()).minorGaps.find(({ keyPrefixes }) => keyPrefixes.includes(configMaps.keyPrefix))
    expect([minor.fromRevision <= brief, brief < minor.toRevision]).toEqual([true, true])
    return versions
  }

  it('are recovered version by version while etcd still has them', () =>
    simulate(async (world) => {
      const [created, edited] = await restart(world, false)
      expect(await world.history(pods)).toEqual([`${created} create new`, `${edited} update new`])
      // The deletion of the replaced Secret cannot be recovered.
      expect((await world.row()).gaps.slice(1).map(({ keyPrefixes }) => keyPrefixes)).toEqual([[secrets.keyPrefix]])
    }))

  it('are stored as creations if the objects are new, after a compaction', () =>
    simulate(async (world) => {
      const [, edited] = await restart(world, true)
      expect(await world.history(pods)).toEqual([`${edited} create new`])
      expect((await world.row()).gaps.flatMap(({ keyPrefixes = [] }) => keyPrefixes)).toContain(pods.keyPrefix)
    }))
})

it('loses nothing and leaves no gap when a CRD is installed, created again or changes its storage', () =>
  simulate(async ({ server, objects, start, run, write, history, row }) => {
    await start()
    const expected: string[] = []
    const createAndEdit = (name: string) =>
      expected.push(`${write(databases, name)} create ${name}`, `${write(databases, name)} update ${name}`)
    objects.install(databases)
    createAndEdit('orders')
    server.restartCache(databases.path)
    await run(20)
    objects.uninstall(databases)
    expected.push(`${objects.model.head - 1n} delete orders`)
    objects.install(databases)
    server.publishThrough(objects.model.head)
    server.endWatches(databases.path)
    createAndEdit('users')
    server.restartCache(databases.path)
    await run(20)
    server.stall(databases.path, true)
    createAndEdit('carts')
    server.restartCache(databases.path)
    server.stall(databases.path, false)
    await run(20)
    expect(await history(databases)).toEqual(expected)
    expect((await row()).gaps).toHaveLength(1)
  }))

it('adapts to a proxy that cuts quiet watches, without an error or a gap', async () => {
  const { log } = await simulate(async ({ server, start, run, status, row }) => {
    for (const { path } of allResources) {
      server.intercept(path, ({ watch }, response) => {
        if (!watch) return false
        const cut = setTimeout(
          () => response.stream.on('error', () => undefined).close(constants.NGHTTP2_CANCEL),
          35_000,
        )
        const write = response.write.bind(response)
        response.write = (chunk) => cut.refresh() && write(chunk)
        response.on('close', () => clearTimeout(cut))
        return false
      })
    }
    await start()
    const { since } = await status()
    await run(120)
    const before = server.requests.length
    await run(600)
    const watches = server.requests.slice(before).filter((request) => request.includes('watch=true'))
    // Each of the six quiet resources needs a watch about every 30 s.
    expect(watches.length).toBeLessThan(6 * 24)
    // Without a bookmark, the resume revision would never advance.
    const resumedAt = watches
      .filter((request) => request.includes('/pods?'))
      .map((one) => /resourceVersion=(\d+)/.exec(one)[1])
    expect(new Set(resumedAt).size).toBeGreaterThan(15)
    expect(await status()).toMatchObject({ state: 'live', since, error: null })
    expect([(await row()).gaps.length, (await row()).minorGaps]).toEqual([1, undefined])
  })
  expect(log.filter((line) => !line.includes('Storage metrics'))).toEqual([])
})
