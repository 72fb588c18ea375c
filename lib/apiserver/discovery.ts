import { AppError } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import type { ApiResource } from './apiEvent'
import { mapConcurrently } from './concurrency'
import { parseJson } from './parseObject'
import { type ReadContext, readPage } from './readPage'

export interface Discovered {
  readonly resources: readonly ApiResource[]
  /** Groups whose discovery failed or is stale. Their resources may exist although they are not listed. */
  readonly unknownGroups: ReadonlySet<string>
}

const aggregated =
  'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,' +
  'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json'

/** These groups serve objects that another group also serves. etcd's keys use the other group's name. */
const aliasGroups = new Set(['events.k8s.io', 'extensions'])

/**
 * Returns all resources that can be listed and watched, each in the most preferred version that serves it. Aggregated
 * discovery (Kubernetes 1.26 and later) takes two requests. Plain discovery takes one more per group and version.
 */
export async function discover(context: ReadContext): Promise<Discovered> {
  const { client, signal } = context
  const roots = await Promise.all(
    ['/api', '/apis'].map(async (root) => ({ root, document: await client.json(root, {}, signal, aggregated) })),
  )
  const resources: ApiResource[] = []
  const unknownGroups = new Set<string>()
  for (const { root, document } of roots) {
    if (document.kind === 'APIGroupDiscoveryList') readAggregated(document, resources, unknownGroups)
    else await readPlain(root, document, context, resources, unknownGroups)
  }
  for (const group of aliasGroups) unknownGroups.delete(group)
  return { resources: resources.filter(({ group }) => !aliasGroups.has(group)), unknownGroups }
}

function readAggregated(document: JsonObject, resources: ApiResource[], unknownGroups: Set<string>): void {
  for (const group of list(document.items)) {
    const name = isJsonObject(group.metadata) && typeof group.metadata.name === 'string' ? group.metadata.name : ''
    const seen = new Set<string>()
    // Versions are in order of preference. An older one may be the only one that serves a resource.
    for (const version of list(group.versions)) {
      if (version.freshness === 'Stale') unknownGroups.add(name)
      for (const entry of list(version.resources)) {
        const scope = entry.scope === 'Namespaced'
        const kind = isJsonObject(entry.responseKind) ? entry.responseKind.kind : undefined
        add({ ...entry, name: entry.resource, kind, namespaced: scope }, name, version.version, seen, resources)
      }
    }
  }
}

async function readPlain(
  root: string,
  document: JsonObject,
  context: ReadContext,
  resources: ApiResource[],
  unknownGroups: Set<string>,
): Promise<void> {
  const { client, limits, signal } = context
  const impatient = { ...context, compareWith: () => client.json(root, {}, signal) }
  const groups = await mapConcurrently(plainGroups(root, document), limits.requests, async ({ group, versions }) => {
    const seen = new Set<string>()
    const found: ApiResource[] = []
    for (const version of versions) {
      const path = group === '' ? `${root}/${version}` : `${root}/${group}/${version}`
      try {
        const listed = parseJson(await readPage(path, {}, impatient), `the response from ${path}`)
        for (const entry of list(listed.resources)) add(entry, group, version, seen, found)
      } catch (error) {
        if (signal.aborted || (error instanceof AppError && error.code === 'UNAUTHENTICATED')) throw error
        unknownGroups.add(group)
      }
    }
    return found
  })
  resources.push(...groups.flat())
}

function plainGroups(root: string, document: JsonObject): { group: string; versions: string[] }[] {
  if (root === '/api') return [{ group: '', versions: texts(document.versions) }]
  return list(document.groups).map((group) => {
    const versions = list(group.versions).flatMap(({ version }) => texts([version]))
    const preferred = isJsonObject(group.preferredVersion) ? texts([group.preferredVersion.version]) : []
    return { group: String(group.name ?? ''), versions: [...new Set([...preferred, ...versions])] }
  })
}

function add(entry: JsonObject, group: string, version: unknown, seen: Set<string>, resources: ApiResource[]): void {
  const { name, kind, namespaced, shortNames, verbs } = entry
  if (typeof name !== 'string' || typeof kind !== 'string' || typeof version !== 'string') return
  const supported = texts(verbs)
  // A name with a slash is a subresource, such as status or scale, of an object that is already watched.
  if (name.includes('/') || seen.has(name) || !supported.includes('list') || !supported.includes('watch')) return
  seen.add(name)
  // The server of CRDs lists its verbs in a fixed order that starts like this. Other API servers sort them.
  const looksCustom = supported.join().startsWith('delete,deletecollection,get,list,patch,create')
  resources.push({
    group,
    version,
    plural: name,
    kind,
    namespaced: namespaced === true,
    shortNames: texts(shortNames),
    looksCustom,
  })
}

const list = (value: unknown): JsonObject[] => (Array.isArray(value) ? value.filter(isJsonObject) : [])
const texts = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((one): one is string => typeof one === 'string') : []
