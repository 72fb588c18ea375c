import type { ChangeSelector } from '../../contract'
import type { Subscription } from '../../query/changes/feed/readFeed'
import type { ClusterRef, StoreReader } from '../../store'
import { changedPath } from './changeInspection'

/** Converts a rule's selector to the parameters of History, and to a test of the three filters that only rules have. */
export function selectionOf(
  reader: StoreReader,
  cluster: ClusterRef,
  where: ChangeSelector,
): Pick<Subscription, 'params' | 'accepts'> {
  const text = where.text?.toLowerCase()
  const hasPath = where.path === undefined ? () => true : changedPath(reader, cluster, where.path)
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
    accepts: (change) =>
      !(change.manager !== null && where.notManagers?.includes(change.manager)) &&
      (text === undefined || `${Buffer.from(change.key)}\n${change.summary ?? ''}`.toLowerCase().includes(text)) &&
      hasPath(change),
  }
}
