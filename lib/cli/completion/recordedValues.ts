import type { Change } from '../../contract'
import { chosenCluster } from '../chosenCluster'
import { formatKeyItem } from '../objectKey'
import type { Source } from '../source/source'

/** A shell shows at most a screenful of candidates. */
const candidateLimit = 200

export async function clusterNames(source: Source): Promise<string[]> {
  return (await source.request('clusters', {})).items.map(({ name }) => name)
}

/** Completes a key up to the next slash. For `deploy/…`, it completes namespaces and object names. */
export async function keysFrom(
  source: Source,
  typed: string,
  { cluster: named, namespace }: { readonly cluster: string | undefined; readonly namespace: string | undefined },
): Promise<string[]> {
  const cluster = (await chosenCluster(source, named)).name
  const listKeys = (prefix: string) =>
    source.request('keys', { cluster, prefix, delimiter: '/', limit: candidateLimit })
  const found = (await listKeys(typed)).items.map(formatKeyItem)
  const [resource = '', ...rest] = typed.split('/')
  if (found.length > 0 || resource === '' || rest.length === 0 || rest.length > 2) return found

  const [example] = (await source.request('changes', { cluster, resource, limit: 1 })).items
  const resourcePrefix = example === undefined ? null : resourcePrefixOf(example)
  if (resourcePrefix === null) return []
  const within = namespace === undefined || rest.length === 2 ? '' : `${namespace}/`
  const prefix = `${resourcePrefix}${within}`
  const objects = (await listKeys(`${prefix}${rest.join('/')}`)).items.map(formatKeyItem)
  return objects.map((key) => `${resource}/${key.slice(prefix.length)}`)
}

/** Returns the key prefix of the object's kind, which is its key without namespace and name. */
function resourcePrefixOf({ key, namespace, name }: Change): string | null {
  const tail = namespace === null ? `${name}` : `${namespace}/${name}`
  return key?.endsWith(`/${tail}`) ? key.slice(0, -tail.length) : null
}
