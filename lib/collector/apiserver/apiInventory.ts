import {
  type ApiClient,
  type ApiResource,
  causeOf,
  createLimiter,
  discover,
  type FailureCause,
  HeadReader,
  headCandidates,
  isAboutResource,
  isDeniedOrMissing,
  parseJson,
  probeResource,
  probeWatch,
  type ReadContext,
  readPage,
  resourceName,
} from '../../apiserver'
import type { ClusterSettings } from '../../config/settings'
import { AppError } from '../../core/errors'
import { inScope } from './resourceScope'
import { undiscoveredResources } from './undiscoveredResources'

/** The resources that an API server serves within the cluster's scope. */
export interface Served {
  /** By name, readable or not. */
  readonly served: ReadonlyMap<string, ApiResource>
  /** Groups whose discovery failed. Their resources may exist although they are missing from `served`. */
  readonly unknownGroups: ReadonlySet<string>
  /** The names of what those groups can have, within the scope. */
  readonly undiscovered: readonly string[]
  /** The resources from which the head revision can be read. */
  readonly references: readonly ApiResource[]
}

export interface ApiInventory extends Served {
  /** It has been read once. */
  readonly head: HeadReader
}

/** Derives a cluster ID from the UID of the kube-system namespace. Returns null if that cannot be read. */
export async function clusterIdOf(context: ReadContext): Promise<string | null> {
  try {
    // The UID never changes, so the cache can supply it. That also works while etcd is down.
    const query = { resourceVersion: '0' }
    const { metadata } = parseJson(await readPage('/api/v1/namespaces/kube-system', query, context), 'a Namespace')
    const uid = typeof metadata === 'object' && metadata !== null && 'uid' in metadata ? String(metadata.uid) : ''
    const digits = uid.toLowerCase().replaceAll('-', '').slice(0, 16)
    return /^[0-9a-f]{16}$/.test(digits) ? digits : null
  } catch (error) {
    if (isAboutResource(error)) return null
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

export async function discoverServed(settings: ClusterSettings, context: ReadContext): Promise<Served> {
  const { unknownGroups, resources } = await discover(context)
  const recorded = resources.flatMap(inScope(settings))
  const served = new Map(recorded.map((resource) => [resourceName(resource), resource]))
  const undiscovered = [...unknownGroups].flatMap((group) => undiscoveredResources(group, settings))
  return { served, unknownGroups, undiscovered, references: headCandidates(recorded, resources) }
}

/** Runs discovery and reads the head revision. */
export async function takeInventory(settings: ClusterSettings, context: ReadContext): Promise<ApiInventory> {
  const found = await discoverServed(settings, context)
  const head = new HeadReader(found.references, context)
  try {
    await head.read()
    return { ...found, head }
  } catch (error) {
    if (!isDeniedOrMissing(error)) throw error
    const namespaces = settings.scope?.namespaces ?? []
    throw new AppError(
      'PERMISSION_DENIED',
      namespaces.length > 0
        ? `These credentials cannot list any core resource in ${namespaces.join(', ')}. Grant them the list and watch permissions there.`
        : 'These credentials cannot list any core resource in all namespaces. Grant them the list and watch permissions ' +
            'with a ClusterRoleBinding, or list the permitted namespaces in scope.namespaces or ETCDSCOPE_NAMESPACES.',
    )
  }
}

/**
 * Tries each resource once, and returns those that cannot be recorded. Rejects if the whole server fails, which is not
 * the fault of any resource.
 */
export async function findUnreadable(
  { served, head }: ApiInventory,
  context: ReadContext,
  options: { readonly opensWatches: boolean },
): Promise<(FailureCause & { readonly resource: string })[]> {
  const impatient = { ...context, compareWith: head.read }
  const limit = createLimiter(context.clock, context.limits)
  async function probe(resource: ApiResource): Promise<FailureCause | null> {
    try {
      await probeResource(resource, head, impatient)
      return options.opensWatches ? await probeWatch(resource, head, impatient) : null
    } catch (error) {
      if (!isAboutResource(error)) await head.read()
      return causeOf(error)
    }
  }
  const causes = await Promise.all([...served.values()].map((resource) => limit(() => probe(resource))))
  await head.read()
  return [...served.keys()].flatMap((resource, i) => (causes[i] ? [{ resource, ...causes[i] }] : []))
}
