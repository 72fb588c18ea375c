import type { ChangeSelector } from '../../contract'
import { typeAsEdit } from '../../contract/history/routine'
import { isApplicationResource } from '../../core/cluster/resourceLabel'
import { foldCase } from '../../core/text/foldCase'
import type { Subscription } from '../../history/changes/feed/readFeed'
import { plainResourceOfText } from '../../kubernetes/decode/parseKey'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ChangeKind, ClusterRef, StoreReader } from '../../store'
import { changedPath } from './changeInspection'

/** Converts a rule's selector to the parameters of History, and to a test of the three filters that only rules have. */
export function selectionOf(
  reader: StoreReader,
  cluster: ClusterRef,
  where: ChangeSelector,
): Pick<Subscription, 'params' | 'filter' | 'accepts'> {
  const text = where.text && foldCase(where.text)
  const hasPath = where.path === undefined ? () => true : changedPath(reader, cluster, where.path, where.ops)
  return {
    ...selectionParams(where),
    accepts: (change) =>
      !(change.manager !== null && where.notManagers?.includes(change.manager)) &&
      (text === undefined || foldCase(`${Buffer.from(change.key)}\n${change.summary ?? ''}`).includes(text)) &&
      hasPath(change),
  }
}

export function selectionParams(where: ChangeSelector): Pick<Subscription, 'params' | 'filter'> {
  return {
    params: {
      resource: where.resources,
      namespace: where.namespaces,
      name: where.name,
      manager: where.managers,
      author: where.authors,
      people: where.people ? 'true' : undefined,
      user: where.user,
      q: where.search,
      key: where.key,
      prefix: where.prefix,
      op: where.ops,
      significance: where.significances,
    },
    filter: (where.routine ?? namesObjects(where)) ? { routine: 'all' } : {},
  }
}

/** Whoever names objects, a field or a writer wants to hear of them, also if their changes are routine work. */
const namesObjects = ({ resources, name, key, prefix, path, managers, authors, user, text, search }: ChangeSelector) =>
  [...(resources ?? []), ...(authors ?? [])].some((one) => !one.startsWith('-')) ||
  (name ?? key ?? prefix ?? path ?? managers?.[0] ?? user ?? text ?? search) !== undefined

/** Returns false only for a change that the selector cannot match, such as a Lease renewal for a rule about Nodes. */
export function mayMatch(where: ChangeSelector, change: ChangeKind): boolean {
  const { significance, namespace, resource } = change
  if (where.significances?.some((one) => one === significance || one === typeAsEdit(change)) === false) return false
  if (namespace && where.namespaces?.includes(namespace) === false) return false
  if (where.resources === undefined || resource === null || isApplicationResource(resource)) return true
  return where.resources.some(
    (text) => text.startsWith('-') || resolveTypedResource(text, [resource]).includes(resource),
  )
}

/** Returns false if the selector's namespaces or resources rule out every key under a prefix outside Kubernetes. */
export function mayMatchUnder(where: ChangeSelector, prefix: string, recorded: readonly string[]): boolean {
  const { namespaces = [], resources = [] } = where
  const own = plainResourceOfText(prefix)
  // An application's keys can be anywhere.
  const isPossible = (resource: string) =>
    isApplicationResource(resource) || resource.startsWith(prefix) || resource === own
  const possible = [...recorded, ...(own === null ? [] : [own])].filter(isPossible)
  const included = resources.filter((one) => !one.startsWith('-')).flatMap((one) => resolveTypedResource(one, possible))
  return namespaces.length === 0 && (included.length === 0 || included.some(isPossible))
}
