import {
  type ApiResource,
  definitionsName,
  HeadReader,
  ObjectStream,
  type Position,
  RestoredError,
  resourceName,
  watchCluster,
} from '../../apiserver'
import { scopeFilter } from '../../kubernetes'
import type { Cursor, LiveKey } from '../../store'
import type { SessionItem } from '../recording/recorder'
import { revisionBump } from '../recording/revisionBump'
import { type ApiInventory, discoverServed, type Served } from './apiInventory'
import { resourceSpan } from './apiPages'
import { createCursorSaver } from './cursorSaver'
import { ResourcePositions } from './resourcePositions'
import { groupOf, prefixOf, resourceNamed } from './resourceScope'
import { sessionItems } from './sessionItems'
import type { SourceContext } from './sourceContext'
import { verifyHistory } from './verifyHistory'

/** The keys of this many resources are read together. More would raise the peak memory for a large cluster. */
const resourcesPerRead = 16

/** Watches all served resources, each from its saved position. */
export async function* watchSession(
  source: SourceContext,
  inventory: ApiInventory,
  cursor: Cursor,
  signal: AbortSignal,
): AsyncGenerator<SessionItem> {
  const { client, limits, clock, view, log, cluster, writer, settings, failures } = source
  const context = { client, limits, clock, signal }
  const positions = new ResourcePositions(await writer.resourceCursors(cluster, cursor.epoch))
  const through = { revision: cursor.revision, atMs: cursor.lastAtMs ?? clock.nowMs() }
  const isRecorded = scopeFilter(settings.scope ?? null, settings.kubernetesPrefixes)

  /** Creates the stream of a resource at its saved frontier. Without one, the stream starts with a list. */
  function streamOf(resource: ApiResource, live: readonly LiveKey[], absent: Position): ObjectStream {
    const name = resourceName(resource)
    const keyPrefix = prefixOf(settings, resource)
    const known = live.map((own) => [Buffer.from(own.key).toString('utf8').slice(keyPrefix.length), own] as const)
    const stream = new ObjectStream(resource, keyPrefix, positions.frontierOf(name), known, isRecorded)
    const since = stream.frontier === 0n ? positions.noteMissing(name, absent) : through
    return Object.assign(stream, { missingAfter: since.revision, knownAtMs: since.atMs })
  }

  async function createStreams(resources: readonly ApiResource[], absent: Position): Promise<ObjectStream[]> {
    const created: ObjectStream[] = []
    for (let from = 0; from < resources.length; from += resourcesPerRead) {
      const batch = resources.slice(from, from + resourcesPerRead)
      const spans = batch.map((resource) => resourceSpan(prefixOf(settings, resource), resource))
      const live = await writer.liveKeys(cluster, cursor.epoch, spans)
      created.push(...batch.map((resource, at) => streamOf(resource, live[at] ?? [], absent)))
    }
    return created
  }

  /** The recorded resources of the groups that fail discovery. Their watches resume when discovery recovers. */
  let parked = positions.names()
  async function streamsOf(
    { served, unknownGroups, undiscovered }: Served,
    watched: ReadonlyMap<string, ObjectStream>,
    absent: Position,
  ) {
    const unwatched: ApiResource[] = []
    for (const [name, resource] of served) {
      watched.get(name)?.updateResource(resource)
      if (!watched.has(name)) unwatched.push(resource)
    }
    const added = await createStreams(unwatched, absent)
    const definitions = [...watched.values(), ...added].find(
      ({ resource }) => resourceName(resource) === definitionsName,
    )
    const unserved = new Map<string, ObjectStream>()
    for (const name of parked) {
      if (!served.has(name) && !unknownGroups.has(groupOf(name)))
        for (const stream of await createStreams([resourceNamed(name)], absent)) unserved.set(name, stream)
    }
    const knowsDefinitions =
      definitions !== undefined && definitions.frontier > 0n && failures.get(definitionsName) === undefined
    for (const name of [...served.keys(), ...watched.keys(), ...parked]) {
      const isInferred = !knowsDefinitions && served.get(name)?.looksCustom
      if (isInferred || definitions?.modRevisionOf(name) != null) positions.noteCustom(name)
    }
    // The objects of a CRD that serves no version are still in etcd, so they must not be recorded as deleted.
    const isDefined = (name: string) =>
      definitions?.modRevisionOf(name) != null && (watched.get(name) ?? unserved.get(name))?.hasObjects !== false
    const mayBeServed = (name: string) => served.has(name) || unknownGroups.has(groupOf(name))
    // Only the deletion of a CRD deletes objects. Those of an aggregated or built-in API stay in storage without it.
    const isApiRemoved = (name: string) =>
      !mayBeServed(name) && !positions.isCustom(name) && (watched.get(name) ?? unserved.get(name))?.hasObjects === true
    for (const [name, stream] of watched) stream.isApiRemoved = isApiRemoved(name)
    const exists = (name: string) => mayBeServed(name) || isDefined(name) || isApiRemoved(name)
    const streams = [...[...watched].flatMap(([name, stream]) => (exists(name) ? [stream] : [])), ...added]
    const gone = [...unserved].flatMap(([name, stream]) => (exists(name) ? [] : [stream]))
    parked = parked.filter((name) => exists(name) && !served.has(name))
    for (const name of parked)
      failures.set(name, { reason: isApiRemoved(name) ? 'removed' : 'no-response' }, clock.nowMs())
    failures.keepOnly(exists)
    // A list that fails takes a while to be reported, and its objects are missing meanwhile.
    for (const name of [...added.map(({ resource }) => resourceName(resource)), ...parked])
      if (positions.frontierOf(name) === 0n) failures.noteUnlisted([name], positions.noteMissing(name, absent).atMs)
    failures.setUndiscovered(undiscovered, [...served.keys(), ...watched.keys(), ...parked], absent.atMs)
    positions.noteUnknownGroups(unknownGroups, absent)
    return { streams, gone }
  }

  const reader = new HeadReader(inventory.head.candidates, context, inventory.head.latest)
  const head = {
    get latest() {
      return reader.latest
    },
    async read() {
      const sentMs = clock.nowMs()
      const revision = await reader.read()
      const bump = revisionBump(source.status.lastSeen().get(cursor.epoch), revision, clock.nowMs())
      if (bump !== null) throw new RestoredError(bump)
      source.onHead?.(revision, sentMs)
      return revision
    },
  }
  const { streams, gone } = await streamsOf(inventory, new Map(), through)
  const items = watchCluster({
    ...context,
    through,
    head,
    streams,
    gone,
    failures,
    onLease: source.onLease,
    async hasChangeAt(revision) {
      const [newest] = await writer.lastChanged(cluster, cursor.epoch, revision, 1)
      return newest?.revision === revision && !newest.isDelete
    },
    rediscover: async (watched, absent) => streamsOf(await discoverServed(settings, context), watched, absent),
    log: (message) => log(`${cluster.name}: ${message}`),
  })
  const save = createCursorSaver((cursors, isPartial) =>
    writer.saveResourceCursors(cluster, cursor.epoch, source.ownership(), cursors, isPartial),
  )
  yield* sessionItems(items, {
    view,
    server: client.server,
    onOpen() {
      // A restarted API server can read Events from another etcd, which has none of the recorded ones.
      const readable = streams.filter(
        ({ resource }) => resource.plural !== 'events' && failures.get(resourceName(resource)) === undefined,
      )
      return verifyHistory({ ...context, cluster, writer }, readable, head.read)
    },
    onLost: (error) => log(`${cluster.name}: ${error.message}`, 'warn'),
    onRemoved: (name) => positions.forget(name),
    saveFrontiers(frontiers) {
      positions.advance(frontiers)
      failures.noteListed((name) => positions.frontierOf(name) > 0n)
      return save(positions.toSaved())
    },
  })
}
