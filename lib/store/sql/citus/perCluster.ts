import type { ClusterRef } from '../../interfaces/identity'
import { int, text } from '../engine/columns'
import type { Database } from '../engine/database'
import { recreateOnFailover } from '../engine/recreateOnFailover'
import { createStatements } from '../engine/statements'
import { createDeferredCounters } from './deferredCounters'
import { hasClusterSchemas } from './schemas'

/** The smallest fraction of each cache that a cluster gets. A smaller one could not hold a large value. */
const minCacheShare = 1 / 32

export interface ClusterStores<Store> {
  readonly db: Database
  /** The store that sees only the coordinator's tables. */
  readonly root: Store
  storeOf(cluster: Pick<ClusterRef, 'id'>): Store
  /** Runs `work` for each cluster in turn. The first error is thrown only after all clusters have run. */
  each<T>(work: (store: Store, cluster: ClusterRef) => Promise<T>): Promise<T[]>
}

/**
 * Creates a store. With a schema per cluster, each cluster gets its own store on the same connection, so that cached
 * IDs never mix. A call goes to the store of the cluster in its first argument, or else to the coordinator's store.
 * `acrossClusters` replaces the methods that need the tables of several clusters.
 */
export function perCluster<Store extends object>(
  db: Database,
  create: (db: Database) => Store,
  acrossClusters?: (stores: ClusterStores<Store>) => Partial<Store>,
): Store {
  if (!hasClusterSchemas(db)) return recreateOnFailover(db, () => create(db))
  const counters = createDeferredCounters(db)
  const { close } = db
  db.close = () => {
    counters.flush()
    close()
  }
  return recreateOnFailover(db, () => {
    const root = create(db)
    const stores = new Map<number, Store>()
    const cacheShare = () => Math.max(minCacheShare, 1 / stores.size)
    const clusters = createStatements(db).select({ id: int, name: text }).from('cluster WHERE NOT deleted ORDER BY id')

    function storeOf({ id }: Pick<ClusterRef, 'id'>): Store {
      const store = stores.get(id) ?? create({ ...counters.ofCluster(id), cacheShare })
      stores.set(id, store)
      return store
    }

    async function each<T>(work: (store: Store, cluster: ClusterRef) => Promise<T>): Promise<T[]> {
      const [results, errors]: [T[], unknown[]] = [[], []]
      for (const cluster of clusters.all()) {
        await work(storeOf(cluster), cluster).then(
          (result) => results.push(result),
          (error: unknown) => errors.push(error),
        )
        await new Promise(setImmediate)
      }
      if (errors.length > 0) throw errors[0]
      return results
    }

    const route =
      (method: string) =>
      (...args: unknown[]) => {
        const cluster = [Object(args[0]).cluster, args[0]].find(isClusterRef)
        return (Reflect.get(cluster ? storeOf(cluster) : root, method) as (...args: unknown[]) => unknown)(...args)
      }
    const methods = Object.entries(root).flatMap(([name, value]) =>
      typeof value === 'function' ? [[name, route(name)]] : [],
    )
    return { ...root, ...Object.fromEntries(methods), ...acrossClusters?.({ db, root, storeOf, each }) }
  })
}

const isClusterRef = (value: unknown): value is ClusterRef =>
  typeof Object(value).id === 'number' && typeof Object(value).name === 'string'
