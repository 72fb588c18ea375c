import type { ServedResource } from '../contract'
import { apiVersionOf } from './past'

/** The documents of discovery. Current clients read the aggregated one, and others one for each group and version. */

export const readVerbs = ['get', 'list', 'watch']
export const aggregatedType = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** The history does not have the version of each time. */
const serverVersion = { major: '0', minor: '0', gitVersion: 'v0.0.0-etcdscope' }

const stability = (version: string) => (version.includes('alpha') ? 0 : version.includes('beta') ? 1 : 2)

/** The preferred version of each group comes first. */
function groupsOf(resources: readonly ServedResource[]) {
  return Array.from(
    Map.groupBy(resources, ({ group }) => group),
    ([name, own]) => ({
      name,
      versions: [...Map.groupBy(own, ({ version }) => version)].sort(
        ([a], [b]) => stability(b) - stability(a) || b.localeCompare(a, 'en', { numeric: true }),
      ),
    }),
  )
}

export function aggregatedDiscoveryOf(resources: readonly ServedResource[], path: '/api' | '/apis') {
  const entryOf = ({ plural, singular, namespaced, group, version, kind, shortNames, categories }: ServedResource) => ({
    resource: plural,
    singularResource: singular,
    responseKind: { group, version, kind },
    scope: namespaced ? 'Namespaced' : 'Cluster',
    verbs: readVerbs,
    shortNames,
    categories,
  })
  const items = groupsOf(resources.filter(({ group }) => (group === '') === (path === '/api'))).map(
    ({ name, versions }) => ({
      metadata: { name },
      versions: versions.map(([version, own]) => ({ version, freshness: 'Current', resources: own.map(entryOf) })),
    }),
  )
  return { kind: 'APIGroupDiscoveryList', apiVersion: 'apidiscovery.k8s.io/v2', items }
}

/** By path. */
export function discoveryOf(resources: readonly ServedResource[]): ReadonlyMap<string, object> {
  const groups = groupsOf(resources.filter(({ group }) => group !== '')).map(({ name, versions: own }) => {
    const versions = own.map(([version]) => ({ groupVersion: `${name}/${version}`, version }))
    return { name, versions, preferredVersion: versions[0] }
  })
  const entryOf = ({ plural, singular, namespaced, kind, shortNames, categories }: ServedResource) => ({
    name: plural,
    singularName: singular,
    namespaced,
    kind,
    verbs: readVerbs,
    shortNames,
    categories,
  })
  const lists = [...Map.groupBy(resources, apiVersionOf)].map(([groupVersion, own]): [string, object] => [
    `/${groupVersion === 'v1' ? 'api' : 'apis'}/${groupVersion}`,
    { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: own.map(entryOf) },
  ])
  return new Map<string, object>([
    ['/version', serverVersion],
    ['/api', { kind: 'APIVersions', versions: ['v1'] }],
    ['/apis', { kind: 'APIGroupList', apiVersion: 'v1', groups }],
    ...groups.map((one): [string, object] => [`/apis/${one.name}`, { kind: 'APIGroup', apiVersion: 'v1', ...one }]),
    ...lists,
  ])
}
