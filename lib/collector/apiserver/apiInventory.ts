import {
  type ApiClient,
  type ApiLimits,
  type ApiResource,
  discover,
  readHeadRevision,
  resourceName,
} from '../../apiserver'
import { AppError } from '../../core/errors'

/** The resources that an API server serves when a session starts, and which of them can be recorded. */
export interface ApiInventory {
  /** Resources that can be listed and are stored in the same etcd as `reference`. */
  readonly readable: readonly ApiResource[]
  /** The resources that cannot be recorded, each with a short reason. */
  readonly unreadable: ReadonlyMap<string, string>
  /** All discovered resources, readable or not. */
  readonly served: ReadonlyMap<string, ApiResource>
  /** Groups whose discovery failed. Their resources may exist although they are missing from `served`. */
  readonly unknownGroups: ReadonlySet<string>
  /** The head revision when the inventory was taken. No readable resource is ahead of it. */
  readonly head: bigint
  /** The resource that is listed to read the head revision. */
  readonly reference: ApiResource
}

/** Derives a cluster ID from the UID of the kube-system namespace. Returns null if that cannot be read. */
export async function clusterIdOf(client: ApiClient, signal: AbortSignal): Promise<string | null> {
  try {
    const { metadata } = await client.json('/api/v1/namespaces/kube-system', {}, signal)
    const uid = typeof metadata === 'object' && metadata !== null && 'uid' in metadata ? String(metadata.uid) : ''
    const digits = uid.toLowerCase().replaceAll('-', '').slice(0, 16)
    return /^[0-9a-f]{16}$/.test(digits) ? digits : null
  } catch (error) {
    if (isDeniedOrMissing(error)) return null
    throw error
  }
}

/** Returns the Kubernetes version, such as `1.36.2`, or null if the server does not report it. */
export async function versionOf(client: ApiClient, signal: AbortSignal): Promise<string | null> {
  try {
    const { gitVersion } = await client.json('/version', {}, signal)
    return typeof gitVersion === 'string' ? gitVersion.replace(/^v/, '').slice(0, 60) : null
  } catch (error) {
    if (isDeniedOrMissing(error)) return null
    throw error
  }
}

/**
 * Finds the resources that can be recorded. The names in `skip` were checked earlier and are assumed readable.
 * Aggregated APIs or Events may use a separate etcd, whose revisions cannot be ordered against those of the main one.
 * To detect this, each resource is read between two reads of a reference resource. It is in the same etcd if its
 * revision lies between the two reference revisions.
 */
export async function takeInventory(
  client: ApiClient,
  limits: ApiLimits,
  signal: AbortSignal,
  skip: ReadonlySet<string> = new Set(),
  inScope: (resource: ApiResource) => readonly ApiResource[] = (resource) => [resource],
): Promise<ApiInventory> {
  const { unknownGroups, ...discovered } = await discover(client, signal)
  const resources = discovered.resources.flatMap(inScope)
  const reference = await findReference(client, resources, discovered.resources, signal)
  const before = await readHeadRevision(client, reference, signal)
  const toProbe = resources.filter((resource) => !skip.has(resourceName(resource)))
  const probes = await mapConcurrently(toProbe, limits.requests, (resource) => probeHead(client, resource, signal))
  const head = await readHeadRevision(client, reference, signal)
  const readable: ApiResource[] = resources.filter((resource) => skip.has(resourceName(resource)))
  const unreadable = new Map<string, string>()
  for (const { resource, result } of probes) {
    if (typeof result === 'string') unreadable.set(resourceName(resource), result)
    else if (result >= before && result <= head) readable.push(resource)
    else unreadable.set(resourceName(resource), 'stored in a different etcd')
  }
  const served = new Map(resources.map((resource) => [resourceName(resource), resource]))
  return { readable, unreadable, served, unknownGroups, head, reference }
}

async function probeHead(client: ApiClient, resource: ApiResource, signal: AbortSignal) {
  try {
    return { resource, result: await readHeadRevision(client, resource, signal) }
  } catch (error) {
    if (signal.aborted || !(error instanceof AppError) || error.code === 'UNAUTHENTICATED') throw error
    return { resource, result: error.code === 'PERMISSION_DENIED' ? 'not permitted' : 'not responding' }
  }
}

/** Picks the resource to read the head revision from. The core group is preferred, because it is never aggregated. */
async function findReference(
  client: ApiClient,
  recorded: readonly ApiResource[],
  served: readonly ApiResource[],
  signal: AbortSignal,
) {
  const namespaces = [...new Set(recorded.flatMap(({ namespace }) => namespace ?? []))]
  // Namespaces are tried first: they are few and usually readable. Events are left out: they can be in another etcd.
  const core = (namespaces.length > 0 ? recorded : served).filter(
    ({ group, plural }) => group === '' && plural !== 'events',
  )
  const first = core.filter(({ plural }) => plural === 'namespaces')
  for (const resource of new Set([...first, ...core, ...recorded.filter(({ group }) => group === 'apps')])) {
    try {
      await readHeadRevision(client, resource, signal)
      return resource
    } catch (error) {
      if (!isDeniedOrMissing(error)) throw error
    }
  }
  throw new AppError(
    'PERMISSION_DENIED',
    namespaces.length > 0
      ? `These credentials cannot list any core resource in ${namespaces.join(', ')}. Grant them the list and watch permissions there.`
      : 'These credentials cannot list any core resource in all namespaces. Grant them the list and watch permissions ' +
          'with a ClusterRoleBinding, or list the permitted namespaces in scope.namespaces or ETCDSCOPE_NAMESPACES.',
  )
}

function isDeniedOrMissing(error: unknown): boolean {
  return error instanceof AppError && (error.code === 'PERMISSION_DENIED' || error.code === 'NOT_FOUND')
}

/** Runs `work` on all items, at most `limit` at a time. Rejects with the first failure. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = new Array(items.length)
  let next = 0
  const worker = async () => {
    for (let i = next++; i < items.length; i = next++) results[i] = await work(items[i] as T)
  }
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker))
  return results
}
