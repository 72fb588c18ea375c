import type { Database } from './database'

/**
 * Creates an object that caches rows, and recreates it in place after a failover. The new server may lack the newest
 * transactions and reuse their IDs.
 */
export function madeAnew<T extends object>(db: Database, make: () => T): T {
  const made = make()
  db.onOtherServer(() => void Object.assign(made, make()))
  return made
}
