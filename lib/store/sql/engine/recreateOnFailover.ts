import type { Database } from './database'

/**
 * Creates an object that caches rows, and recreates it in place after a failover. The new server may lack the newest
 * transactions and reuse their IDs.
 */
export function recreateOnFailover<T extends object>(db: Database, create: () => T): T {
  const instance = create()
  db.onFailover(() => void Object.assign(instance, create()))
  return instance
}
