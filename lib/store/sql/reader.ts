import type { StreamTopic } from '../../contract'
import { type Clock, systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { jobTopics, onCommit } from '../commits'
import { createMetadataClient } from '../metadata/client'
import { createMetadataReader, type MetadataReader } from '../metadata/metadataReader'
import type { StoreReader } from '../store'
import { createAlertReader } from './alerts/alertReader'
import { createNotifyReader } from './alerts/notifyReader'
import { createAuditReader } from './audit/auditReader'
import { readNewestLink } from './chain/historyHead'
import { createActivityReader } from './changes/read/activityReader'
import { countAroundPrefixes, listAroundPrefixes } from './changes/read/aroundPrefixes'
import { readChangeKinds } from './changes/read/changeKinds'
import { createChangesReader } from './changes/read/changesReader'
import { readCommitMark } from './changes/read/commitOrder'
import { createCompareReader } from './changes/read/compareReader'
import { countChanges } from './changes/read/countChanges'
import { createKeysReader } from './changes/read/keysReader'
import { createRedactionReader } from './changes/read/redactionReader'
import { createSealReader } from './changes/seals'
import { runsWithin } from './changes/unobserved'
import { readAcrossClusters } from './citus/acrossClusters'
import { perCluster } from './citus/perCluster'
import { outdatedSchemas } from './citus/schemas'
import { readApiResources } from './clusters/apiResources'
import { readAuthChanges, readAuthState } from './clusters/authHistory'
import { createClusterReader } from './clusters/clusterReader'
import { createEpochReader } from './clusters/epochReader'
import { createLabelReader } from './clusters/labels'
import { int, text } from './engine/columns'
import type { Database } from './engine/database'
import {
  appliedMigrations,
  checkCompatible,
  findMigrations,
  pendingMigrations,
  readMigrations,
} from './engine/migrations'
import {
  databaseExists,
  databasePath,
  displayLocation,
  engineOf,
  openForReading,
  probeLock,
  probeWrite,
  withStoreErrors,
} from './engine/openDatabase'
import { createStatements } from './engine/statements'
import { createIncidentReader } from './incidents/incidentReader'
import { createProblemReader } from './incidents/problemReader'
import { createLogReader } from './logs/logReader'
import { createPrunedState } from './retention/prunedState'
import { createRetentionReader } from './retention/retentionReader'
import { createSeriesReader } from './samples/seriesReader'
import { createSummaryReader } from './summaries/summaryReader'
import { createValueAt } from './values/valueAtReader'
import { createValueReader } from './values/valueReader'
import { createWorkloadReader } from './workloads/workloadReader'

export interface ReaderOptions {
  readonly databaseUrl: string
  /** How long to wait for a writer to create and migrate the database. */
  readonly waitMs?: number
  readonly clock?: Clock
}

const defaultWaitMs = 15_000
const pollMs = 50
const valueCacheBytes = 16 * 1024 * 1024

/**
 * Opens the database for reading, concurrently with a writer. Waits for a database that is being created. Rejects with
 * UNREACHABLE if none appears, and with STORE_NEWER if a newer version wrote it.
 */
export async function openReader(options: ReaderOptions): Promise<StoreReader> {
  const path = databasePath(options.databaseUrl)
  const migrations = readMigrations(findMigrations(engineOf(path)))
  const clock = options.clock ?? systemClock
  const giveUpAtMs = clock.nowMs() + (options.waitMs ?? defaultWaitMs)
  for (;;) {
    const db = databaseExists(path) ? openForReading(path) : null
    if (db !== null) {
      try {
        const applied = withStoreErrors(path, () => appliedMigrations(db))
        // Fails immediately, because waiting for migrations cannot make an incompatible database usable.
        checkCompatible(path, applied, migrations)
        const isCurrent = pendingMigrations(applied, migrations).length === 0
        if (isCurrent && outdatedSchemas(db, migrations).length === 0) return createReader(db, path)
      } catch (error) {
        db.close()
        throw error
      }
      db.close()
    }
    if (clock.nowMs() >= giveUpAtMs) {
      const location = displayLocation(path)
      const message =
        db === null
          ? `There is no etcdscope database at ${location} yet. Start the collector, or check DATABASE_URL.`
          : `The database at ${location} has pending migrations. Start the collector, which applies them.`
      throw new AppError('UNREACHABLE', message, { subject: 'DATABASE_URL' })
    }
    await clock.sleep(pollMs)
  }
}

function createReader(db: Database, path: string): StoreReader {
  const metadata = createMetadataClient(path)
  return Object.assign(perCluster<Queries>(db, createQueries, readAcrossClusters), {
    writeError: async (check?: 'locks') => (await probeWrite(path, db)) ?? (check === 'locks' ? probeLock(path) : null),
    ...createMetadataReader(metadata),
    // The import is lazy, because verification needs zod, which doubles the time that a thread takes to start.
    verify: async (...args: Parameters<StoreReader['verify']>) => (await import('./chain/verify')).verify(path, args),
    onCommit,
    async close() {
      await metadata.close()
      db.close()
    },
  })
}

type Queries = Omit<StoreReader, 'writeError' | keyof MetadataReader | 'verify' | 'onCommit' | 'close'>

function createQueries(db: Database): Queries {
  const statements = createStatements(db)
  const epochs = createEpochReader(statements)
  const values = createValueReader(statements, valueCacheBytes)
  const strings = { labels: createLabelReader(statements), summaries: createSummaryReader(statements) }
  const parts = { ...strings, statements, epochs, values, pruned: createPrunedState(statements) }
  const valueAt = createValueAt(parts)
  const { differences, valueIdOf } = createCompareReader(parts)
  const changes = listAroundPrefixes(createChangesReader(parts))

  return {
    engine: db.engine,
    sizeBytes: async () => db.usage().databaseBytes,
    usage: async () => db.usage(),
    ...createClusterReader(statements),
    async revisionAt(cluster, epoch, atMs, of) {
      const bounds = epochs.find(cluster.id, epoch)
      return bounds && (of === 'workloads' ? epochs.workloadRevisionAt : epochs.revisionAt)(bounds, atMs)
    },
    async timeOf(cluster, epoch, revision) {
      const bounds = epochs.find(cluster.id, epoch)
      return bounds === null ? null : epochs.timeOf(bounds, revision)
    },
    unobserved: async (cluster, span, limit) =>
      epochs
        .all(cluster.id)
        .flatMap(({ id, epoch }) => runsWithin(statements, id, span, limit).map((run) => ({ epoch, ...run }))),
    commitMark: async (cluster) => readCommitMark(statements, cluster.id),
    chainHead: async (cluster) => readNewestLink(statements, cluster.id).hash?.toString('hex') ?? null,
    changes,
    changeKinds: async (cluster, committed) => readChangeKinds(parts, cluster.id, committed),
    countChanges: countAroundPrefixes((...args) => countChanges(parts, ...args)),
    ...createKeysReader(parts),
    valueAt,
    differences,
    async valueWritten(cluster, change) {
      const valueId = valueIdOf(change)
      if (valueId === undefined)
        return (await valueAt(cluster, change.epoch, change.key, change.revision))?.value ?? null
      return valueId === null ? null : values.read(valueId).raw
    },
    history: (cluster, key, { limit, after: position }) =>
      changes(cluster, { key }, { order: 'desc', limit, after: position }),
    ...createActivityReader(parts),
    ...createRedactionReader(parts),
    ...createSealReader(statements),
    ...createRetentionReader(statements),
    ...createSeriesReader(statements),
    ...createAlertReader(statements),
    ...createAuditReader(statements),
    ...createIncidentReader(statements),
    ...createProblemReader(statements),
    ...createLogReader(statements),
    ...createNotifyReader(statements),
    ...createWorkloadReader(parts),
    apiResources: async (cluster) => readApiResources(statements, cluster.id),
    authChanges: (cluster, query) => readAuthChanges(statements, cluster.id, query),
    authState: async (cluster) => readAuthState(statements, cluster.id),
    async changeCounters() {
      const rows = statements
        .select(counterColumns)
        .from('pulse JOIN cluster ON cluster.id = pulse.cluster_id AND NOT cluster.deleted ORDER BY seq')
        .all()
      return rows.flatMap((row) => {
        const topic = topics.find((known) => known === row.topic)
        return topic === undefined ? [] : { ...row, topic }
      })
    },
    async topicCounters() {
      // Settings have no row in `pulse`, because they can change while there is no cluster.
      const rows = statements
        .select({ topic: text, seq: int })
        .from(`(SELECT topic, max(seq) AS seq FROM pulse JOIN cluster ON cluster.id = pulse.cluster_id GROUP BY topic
          UNION ALL SELECT 'settings', (SELECT coalesce(max(seq), 0) FROM operator_log)
            + (SELECT coalesce(max(rules_revision), 0) FROM alert_engine)) AS counters`)
        .all()
      return rows.flatMap((row) => {
        const topic = [...topics, ...jobTopics].find((known) => known === row.topic)
        return topic === undefined ? [] : { ...row, topic }
      })
    },
  }
}

const counterColumns = { cluster: text('name'), topic: text, seq: int, cursor: text }
const topics: readonly StreamTopic[] = [
  'changes',
  'members',
  'leader',
  'metrics',
  'state',
  'alerts',
  'workloads',
  'purges',
  'problems',
]
