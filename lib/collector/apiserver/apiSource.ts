import {
  type ApiClient,
  type ApiLimits,
  type ApiResource,
  apiLimits,
  createApiClient,
  namespacedPrefix,
  ObjectStream,
  RestoredError,
  readHeadRevision,
  resourceName,
  watchCluster,
} from '../../apiserver'
import type { ClusterSettings, KubernetesSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { earlierScope, mayRecordUnder } from '../../core/cluster/recordingScope'
import type { Log } from '../../core/log'
import { scopeFilter, storagePrefix } from '../../kubernetes'
import type { ClusterRef, Cursor, Ownership, StoreWriter } from '../../store'
import type { CollectorStatus } from '../collectorStatus'
import type { SessionItem } from '../recording/recorder'
import type { KeyspaceSnapshot, RecordSource } from '../recording/recordSource'
import { revisionBump } from '../recording/revisionBump'
import { type ApiInventory, clusterIdOf, takeInventory, versionOf } from './apiInventory'
import { apiPages, prefixEnd, type ResourcePrefix } from './apiPages'
import type { ApiView } from './apiView'
import { sessionItems } from './sessionItems'
import { verifyHistory } from './verifyHistory'

export interface ApiSourceOptions {
  readonly settings: ClusterSettings
  readonly kubernetes: KubernetesSettings
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: StoreWriter
  readonly view: ApiView
  readonly status: Pick<CollectorStatus, 'lastSeen'>
  readonly clock: Clock
  readonly log: Log
  readonly limits?: ApiLimits
}

interface Shared extends ApiSourceOptions {
  readonly client: ApiClient
  readonly limits: ApiLimits
}

/** Records a cluster through its API server, in revision order, for users who have no access to etcd. */
export function createApiSource(options: ApiSourceOptions): RecordSource {
  const { limits = apiLimits, clock, kubernetes, view } = options
  const client = createApiClient({ settings: kubernetes, clock, limits })
  const shared: Shared = { ...options, client, limits }
  /**
   * After a scope change, the first list uses the last revision that the old scope recorded. That revision may have
   * expired, so it is tried only once. Later attempts list at the head.
   */
  let hasResumed = false
  return {
    async contact(signal) {
      const clusterId = await clusterIdOf(client, signal)
      const inventory = await takeInventory(client, limits, signal, new Set(), inScope(options.settings))
      const { head } = inventory
      view.identified({ clusterId, version: await versionOf(client, signal), revision: head })
      reportUnreadable(shared, inventory)
      return {
        clusterId,
        headRevision: head,
        // Only a new epoch needs a full list here. Later, the stream of each resource detects and reports its own gaps.
        async missed(cursor) {
          if (cursor.revision > 0n) return null
          const { resumesAfter } = cursor
          const resumes = !hasResumed && resumesAfter !== undefined && resumesAfter <= head
          hasResumed = true
          if (!resumes) return initialSnapshot(shared, inventory, cursor.epoch, signal)
          const snapshot = initialSnapshot(shared, { ...inventory, head: resumesAfter }, cursor.epoch, signal)
          return { ...snapshot, gapReason: earlierScope }
        },
        async *watch(cursor, until) {
          try {
            if (head < cursor.revision)
              throw new RestoredError(`the newest revision fell from ${cursor.revision} to ${head}`)
            yield* watch(shared, inventory, cursor, until)
          } catch (error) {
            if (!(error instanceof RestoredError)) throw error
            const etcdClusterId = clusterId ?? cursor.etcdClusterId ?? 'unknown'
            yield { kind: 'restored', etcdClusterId, headRevision: head, reason: error.reason }
          }
        },
      }
    },
  }
}

/** Returns the recorded resources that are no longer served. The deletion of their objects was not observed. */
function vanished(saved: ReadonlyMap<string, bigint>, { served, unknownGroups }: ApiInventory): readonly string[] {
  return [...saved.keys()].filter((name) => !served.has(name) && !unknownGroups.has(groupOf(name)))
}

/** Lists all readable resources at one revision, to start an epoch. Earlier changes are not recorded. */
function initialSnapshot(shared: Shared, found: ApiInventory, epoch: number, signal: AbortSignal): KeyspaceSnapshot {
  const { readable, head } = found
  const { writer, cluster, client, limits, settings } = shared
  const ranges: ResourcePrefix[] = readable.map((resource) => ({ keyPrefix: prefixOf(settings, resource), resource }))
  const start = ({ keyPrefix, resource }: ResourcePrefix) => Buffer.from(namespacedPrefix(keyPrefix, resource))
  ranges.sort((a, b) => Buffer.compare(start(a), start(b)))
  const cursors = new Map(readable.map((resource) => [resourceName(resource), head]))
  return {
    revision: head,
    pages: apiPages(ranges, head, { client, limits, signal }),
    gapReason: 'before this record began',
    onStored: () => writer.saveResourceCursors(cluster, epoch, shared.ownership(), cursors),
  }
}

/** Creates the stream of a resource at its saved cursor. Without a saved cursor, the stream starts with a list. */
async function streamOf(
  { writer, cluster, settings }: Shared,
  resource: ApiResource,
  saved: ReadonlyMap<string, bigint>,
  epoch: number,
): Promise<ObjectStream> {
  const keyPrefix = prefixOf(settings, resource)
  const start = namespacedPrefix(keyPrefix, resource)
  const live = await writer.liveKeys(cluster, epoch, Buffer.from(start), prefixEnd(start))
  const known = live.map((own) => [Buffer.from(own.key).toString('utf8').slice(keyPrefix.length), own] as const)
  const isRecorded = scopeFilter(settings.scope ?? null, settings.kubernetesPrefixes)
  return new ObjectStream(resource, keyPrefix, saved.get(resourceName(resource)) ?? 0n, known, isRecorded)
}

async function* watch(
  shared: Shared,
  inventory: ApiInventory,
  cursor: Cursor,
  signal: AbortSignal,
): AsyncGenerator<SessionItem> {
  const { client, limits, clock, view, log, cluster, writer } = shared
  const saved = await writer.resourceCursors(cluster, cursor.epoch)
  const streams: ObjectStream[] = []
  for (const [name, resource] of inventory.served) {
    // An unreadable resource is skipped, unless it was recorded before. In that case it is retried from its cursor.
    if (inventory.unreadable.has(name) && !saved.has(name)) continue
    streams.push(await streamOf(shared, resource, saved, cursor.epoch))
  }
  const gone: ObjectStream[] = []
  for (const name of vanished(saved, inventory)) {
    gone.push(await streamOf(shared, resourceNamed(name), saved, cursor.epoch))
  }
  // The saved cursors of resources whose API group fails discovery. Their watches resume when discovery recovers.
  const parked = new Map(
    [...saved].filter(([name]) => !inventory.served.has(name) && inventory.unknownGroups.has(groupOf(name))),
  )
  let unreadable = inventory.unreadable
  let watchError: string | null = null
  const reportError = () => view.setError(watchError ?? unreadableMessage(unreadable))
  async function readHead(until: AbortSignal): Promise<bigint> {
    const head = await readHeadRevision(client, inventory.reference, until)
    const bump = revisionBump(shared.status.lastSeen().get(cursor.epoch), head, clock.nowMs())
    if (bump !== null) throw new RestoredError(bump)
    return head
  }
  const items = watchCluster({
    client,
    clock,
    signal,
    limits,
    through: cursor.revision,
    head: inventory.head,
    streams,
    gone,
    readHead,
    async hasChangeAt(revision) {
      const [newest] = await writer.lastChanged(cluster, cursor.epoch, revision, 1)
      return newest?.revision === revision && !newest.isDelete
    },
    async rediscover(watched) {
      const now = await takeInventory(client, limits, signal, new Set(watched.keys()), inScope(shared.settings))
      unreadable = now.unreadable
      const kept = [...watched].filter(([name]) => now.served.has(name) || now.unknownGroups.has(groupOf(name)))
      const fresh = now.readable.filter((resource) => !watched.has(resourceName(resource)))
      for (const resource of fresh) log(`${cluster.name}: started recording ${resourceName(resource)}`)
      const started = await Promise.all(fresh.map((resource) => streamOf(shared, resource, parked, cursor.epoch)))
      for (const resource of fresh) parked.delete(resourceName(resource))
      for (const [name, stream] of kept) stream.updateResource(now.served.get(name) ?? stream.resource)
      return { streams: [...kept.map(([, stream]) => stream), ...started], head: now.head }
    },
    onError(message) {
      watchError = message
      reportError()
    },
    log: (message) => log(`${cluster.name}: ${message}`),
  })
  yield* sessionItems(items, {
    view,
    server: client.server,
    onOpen() {
      const readable = streams.filter(({ resource }) => !unreadable.has(resourceName(resource)))
      return verifyHistory(shared, readable, () => readHead(signal), signal)
    },
    onLost: (error) => log(`${cluster.name}: ${error.message}`, 'warn'),
    saveFrontiers: (frontiers) =>
      writer.saveResourceCursors(cluster, cursor.epoch, shared.ownership(), new Map([...parked, ...frontiers])),
  })
}

function reportUnreadable({ log, cluster, view }: Shared, { unreadable }: ApiInventory): void {
  const message = unreadableMessage(unreadable)
  view.setError(message)
  if (message !== null) log(`${cluster.name}: ${message}`)
}

export function unreadableMessage(unreadable: ReadonlyMap<string, string>): string | null {
  if (unreadable.size === 0) return null
  const shown = [...unreadable].slice(0, 4).map(([name, reason]) => `${name} (${reason})`)
  const rest = unreadable.size > shown.length ? ` and ${unreadable.size - shown.length} more` : ''
  return `Not recorded: ${shown.join(', ')}${rest}`
}

function prefixOf({ kubernetesPrefixes }: ClusterSettings, resource: Pick<ApiResource, 'group' | 'plural'>): string {
  return storagePrefix(kubernetesPrefixes[0] ?? '/registry', resource)
}

/** Maps a resource to what is watched: the whole resource, one part per included namespace, or nothing. */
export function inScope(settings: ClusterSettings): (resource: ApiResource) => ApiResource[] {
  const { scope = null } = settings
  const namespaces = scope?.namespaces ?? []
  return (resource) =>
    (namespaces.length === 0
      ? [resource]
      : resource.namespaced
        ? namespaces.map((namespace) => ({ ...resource, namespace }))
        : []
    ).filter((part) => mayRecordUnder(scope, namespacedPrefix(prefixOf(settings, part), part)))
}

/** The inverse of `resourceName`. A plural contains no dot, so the group starts after the first dot. */
function partsOf(name: string): Pick<ApiResource, 'plural' | 'group' | 'namespace'> {
  const [, namespace, plural = '', group = ''] = /^(?:(.*)\/)?([^.]*)\.?(.*)$/.exec(name) ?? []
  return { plural, group, namespace }
}

/** Builds a placeholder for a resource that is no longer served. Only the name of such a resource is known. */
function resourceNamed(name: string): ApiResource {
  return { ...partsOf(name), version: '', kind: '', namespaced: false, shortNames: [] }
}

const groupOf = (name: string) => partsOf(name).group
