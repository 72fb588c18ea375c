import { isTransient } from '@/lib/core/errors'
import type { StoreUsage } from '../../interfaces/retention'
import type { StoreReader, StoreWriter } from '../../store'
import { createClusterReader } from '../clusters/clusterReader'
import { int, text } from '../engine/columns'
import { type Database, METADATA_SCOPE } from '../engine/database'
import type { Migration } from '../engine/migrations'
import { createStatements } from '../engine/statements'
import type { ClusterStores } from './perCluster'
import { dropSchema, hasCitus, migrateSchema, unusedSchema } from './schemas'

/** The store methods that need the schemas of several clusters, or that create or drop a schema. */

export function writeAcrossClusters(
  { db, root, storeOf, each }: ClusterStores<StoreWriter>,
  migrations: readonly Migration[],
): Partial<StoreWriter> {
  const statements = createStatements(db)
  const named = statements.select({ id: int, name: text }).from('cluster WHERE ? IN (name, renamed_from)')
  const insert = statements.insert('cluster', 'id, name, source, demo', 'ON CONFLICT DO NOTHING')

  function createSchema(): number {
    const id = Number(db.prepare("SELECT nextval(pg_get_serial_sequence('cluster', 'id'))").get()?.[0])
    migrateSchema(db, id, migrations)
    return id
  }

  return {
    async ensureCluster(name, source, demo) {
      // The schema is created before the cluster's row, so no reader sees a cluster without a schema.
      // Another process can take the new schema for a different cluster. The loop then tries again.
      while (named.get(name) === undefined) {
        const id = unusedSchema(db) ?? createSchema()
        db.writeTransaction(() => insert.run(id, name, source, demo ? 1 : 0), METADATA_SCOPE)
      }
      const cluster = named.all(name).find((one) => one.name === name)
      // `cluster` is undefined if `name` is the former name of a renamed cluster. `root` then rejects the call.
      return (cluster ? storeOf(cluster) : root).ensureCluster(name, source, demo)
    },
    async eraseDeletedClusters(pause, signal) {
      for (const id of statements.select(int('id')).from('cluster WHERE deleted').all()) dropSchema(db, id)
      return root.eraseDeletedClusters(pause, signal)
    },
    async sweepValues({ cluster, ...pacing }) {
      if (cluster !== undefined) return storeOf(cluster).sweepValues(pacing)
      const all = await each((store) => store.sweepValues(pacing))
      return { bytes: sum(all.map(({ bytes }) => bytes)), isComplete: all.every(({ isComplete }) => isComplete) }
    },
    async maintainSamples(nowMs) {
      const all = await each((store) => store.maintainSamples(nowMs))
      return { rolledUp: sum(all.map(({ rolledUp }) => rolledUp)), dropped: sum(all.map(({ dropped }) => dropped)) }
    },
    // Skips the clusters of an unavailable worker, so that the collector can still start.
    // Their workload state is derived later, during recording.
    underived: async () =>
      (
        await each((store) => store.underived().catch((error) => (isTransient(error) ? [] : Promise.reject(error))))
      ).flat(),
    usage: async () => usageOf(db),
  }
}

export function readAcrossClusters({ db }: ClusterStores<unknown>): Partial<StoreReader> {
  const { clusters, cluster } = createClusterReader(createStatements(db), (id) => createStatements(db.ofCluster(id)))
  return {
    clusters,
    cluster,
    usedSpace: async () => [],
    usage: async () => usageOf(db),
    sizeBytes: async () => usageOf(db).databaseBytes,
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0)

/** The size on the coordinator and the available workers. Their free space is not estimated. */
function usageOf(db: Database): StoreUsage {
  const size = 'SELECT pg_database_size(current_database())'
  const workers = `SELECT CAST(result AS BIGINT) FROM run_command_on_workers('${size}') WHERE success`
  const rows = db.prepare(hasCitus(db) ? `${size} UNION ALL ${workers}` : size).all()
  const databaseBytes = sum(rows.map(([bytes]) => Number(bytes)))
  return { databaseBytes, usedBytes: databaseBytes, tellsFreed: false }
}
