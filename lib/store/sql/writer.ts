import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import type { Log } from '../../core/log'
import { isOwnerGone } from '../../core/system/ownerName'
import type { EpochCause } from '../interfaces/change'
import { acceptedRoleMark } from '../interfaces/clusterLifecycle'
import type { ClusterRef, StatusDocumentInput, StoreWriter } from '../store'
import { applyMigrations, needsMigration } from './applyMigrations'
import { epochEntry, namedBody } from './chain/chainActions'
import { createChainWriter } from './chain/chainWriter'
import { keysAround } from './changes/keyRange'
import { createKeyWriter } from './changes/keys'
import { renewSeals } from './changes/seals'
import { createActivityTally } from './changes/write/activityWriter'
import { appendInTransaction, dropStagedRows, type WriteParts } from './changes/write/append'
import { createChangeRowWriter } from './changes/write/changeRowWriter'
import { finishResync } from './changes/write/finishResync'
import { lastChanged, liveKeys, newestVersions } from './changes/write/liveKeys'
import { appendResyncInTransaction } from './changes/write/resync'
import { writeAcrossClusters } from './citus/acrossClusters'
import { perCluster } from './citus/perCluster'
import { putApiResources } from './clusters/apiResources'
import { putAuth, readAuthState } from './clusters/authHistory'
import { createChangeCounterWriter } from './clusters/changeCounters'
import { applyClusterList } from './clusters/clusterList'
import { createEpochTable, cursorOf } from './clusters/epochs'
import { eraseDeletedClusters } from './clusters/eraseClusters'
import { noteKeyCheck, noteLostKey, noteSealKey } from './clusters/keyChecks'
import { createLabelReader, createLabelWriter } from './clusters/labels'
import { createOwnershipTable } from './clusters/ownership'
import { createResourceCursorTable } from './clusters/resourceCursors'
import { rejectUnfinishedCopy } from './copyTables'
import { batchCalls } from './engine/batchCalls'
import { int, json, text } from './engine/columns'
import { type Database, HEARTBEAT_SCOPE, statusScope } from './engine/database'
import { databaseErrorKindOf } from './engine/databaseError'
import { usingReserve } from './engine/diskReserve'
import { findMigrations, readMigrations } from './engine/migrations'
import {
  databasePath,
  displayLocation,
  engineOf,
  openForWriting,
  storeError,
  withStoreErrors,
} from './engine/openDatabase'
import { checkAdvisoryLocks } from './engine/postgresql/checkAdvisoryLocks'
import { createStatements } from './engine/statements'
import { noteDefaults } from './purge/defaultsSince'
import { fillGap } from './repair/fillGap'
import { markGapsRead, unreadGaps } from './repair/unreadGaps'
import { createRetentionWriter } from './retention/retentionWriter'
import { createMemberWriter } from './samples/memberWriter'
import { createMetricImporter } from './samples/metricImport'
import { createSampleMaintenance } from './samples/rollups'
import { createSampleWriter } from './samples/sampleWriter'
import { createSharedCommits, sharingStatements } from './sharedCommits'
import { createSummaryWriter } from './summaries/summaryWriter'
import { createValueReader } from './values/valueReader'
import { createValueWriter } from './values/valueWriter'
import { createDerivationReader } from './workloads/derivationReader'
import { writeDerivedInTransaction } from './workloads/derivedWriter'
import { addProvisionalInTransaction } from './workloads/provisionalWorkloads'
import { rewindDerivedInTransaction } from './workloads/rewindDerived'

export interface WriterOptions {
  readonly databaseUrl: string
  readonly clock: Clock
  /** The migrations folder. By default, it is searched for upwards from this file. */
  readonly migrationsDir?: string
  /** Receives the progress of an upgrade. */
  readonly log?: Log | undefined
  /** Accepts an unfinished copy, in order to resume it. */
  readonly isCopyTarget?: boolean
}

/** Opens the database for writing. Creates it if necessary, and applies pending migrations. */
export async function openWriter(options: WriterOptions): Promise<StoreWriter> {
  const path = databasePath(options.databaseUrl)
  const migrations = readMigrations(options.migrationsDir ?? findMigrations(engineOf(path)))
  if (engineOf(path) === 'postgresql') withStoreErrors(path, () => checkAdvisoryLocks(path, () => openForWriting(path)))
  await applyMigrations(path, migrations, options)
  const db = openForWriting(path)
  try {
    if (!options.isCopyTarget) rejectUnfinishedCopy(db, displayLocation(path))
    syncSequences(db)
    return perCluster(
      db,
      (own) => createWriter(own, path, options.clock),
      (stores) => writeAcrossClusters(stores, migrations),
    )
  } catch (error) {
    db.close()
    throw storeError(path, error)
  }
}

/** Applies pending migrations, so that any command can be the first to run after an upgrade. */
export async function upgradeDatabase(options: WriterOptions): Promise<void> {
  const path = databasePath(options.databaseUrl)
  const migrations = readMigrations(options.migrationsDir ?? findMigrations(engineOf(path)))
  if (needsMigration(path, migrations)) await (await openWriter(options)).close()
}

/** The name prefix of the `upkeep` rows that contain collector heartbeats. */
const heartbeatPrefix = 'collector '

/** Caches the values that workload derivation has read, because a key's next version is a delta against one of them. */
const derivationCacheBytes = 8 * 1024 * 1024

export function createWriter(db: Database, path: string, clock: Clock): StoreWriter {
  const statements = createStatements(db)
  const labels = createLabelWriter(statements)
  const chain = createChainWriter(statements)
  const keys = createKeyWriter(statements, labels, chain.keepDescription)
  const values = createValueWriter(statements)
  const summaries = createSummaryWriter(statements)
  const counters = createChangeCounterWriter(statements)
  const epochs = createEpochTable(statements)
  let purges = 0
  const owners = createOwnershipTable(statements, (sweep) => {
    values.applySweepState(sweep)
    if (sweep.purges !== purges) {
      summaries.forgetAll()
      keys.forgetRows()
    }
    purges = sweep.purges
  })
  const upsertStatus = statements.upsert('snapshot', 'cluster_id', 'state, document, at_ms')
  const tokens = new Map<number, bigint>()
  const resources = createResourceCursorTable(statements, epochs, owners)
  const members = createMemberWriter(statements, counters)
  const samples = createSampleWriter(statements, counters)
  const maintenance = createSampleMaintenance(statements, write)
  const derivation = createDerivationReader({
    statements,
    labels: createLabelReader(statements),
    values: createValueReader(statements, derivationCacheBytes),
  })

  /** Converts a local time to the database server's clock. Leases use that clock, because host clocks differ. */
  const toServerTime = (nowMs: number) => Math.round(nowMs + (db.serverMs() ?? clock.nowMs()) - clock.nowMs())

  function write<T>(work: () => T, scope?: Pick<ClusterRef, 'id'>): T {
    try {
      return db.writeTransaction(() => {
        keys.begin()
        values.begin()
        return work()
      }, scope?.id)
    } catch (error) {
      if (databaseErrorKindOf(error) === 'constraint') syncSequences(db)
      throw storeError(path, wrapConstraintError(error))
    }
  }

  /** Starting and deleting history must work on a full disk. */
  const writeEssential: typeof write = (work, scope) => usingReserve(() => write(work, scope))

  const writeStatus = createSharedCommits(db.engine, (work, cluster) =>
    write(work, cluster && { id: statusScope(cluster.id) }),
  )

  /** Each transaction gets its own activity counts, so that counts from a rolled-back one are never written. */
  function writeParts(): WriteParts {
    const tally = createActivityTally(statements)
    return {
      statements,
      rows: createChangeRowWriter(statements, { keys, labels, summaries, values, tally }),
      summaries,
      tally,
      epochs,
      owners,
      counters,
      chain,
    }
  }

  const retention = createRetentionWriter({
    statements,
    chain,
    keys,
    owners,
    counters,
    values,
    write: writeEssential,
    writeWithoutReserve: write,
    nowMs: () => toServerTime(clock.nowMs()),
  })

  /** Throws if the cluster was renamed or deleted, so that the collector looks it up again. */
  function checkName({ id, name }: ClusterRef): void {
    if (statements.select(text('name')).from('cluster WHERE id = ?').get(id) === name) return
    throw new AppError('NOT_OWNER', `Cluster "${name}" was renamed or deleted.`)
  }

  return {
    ...retention,
    applyClusterList: async (list, previousId) =>
      writeEssential(() => applyClusterList({ statements, counters }, list, previousId, clock.nowMs())),
    eraseDeletedClusters: (pause, signal) =>
      eraseDeletedClusters(
        { statements, write: writeEssential, tables: () => db.tables(), sweepValues: retention.sweepValues },
        { pause, signal },
      ),
    ensureCluster: async (name, source, demo) =>
      writeEssential(() => ({ id: ensureCluster(name, source, demo), name })),
    renew: sharingStatements(writeStatus, (calls) =>
      owners.renew(
        calls.map(([{ id }, held]) => [id, held]),
        toServerTime(Math.min(...calls.map(([, , ttlMs, nowMs]) => nowMs + ttlMs))),
      ),
    ),
    async acquire(cluster, owner, ttlMs, nowMs, isGone = isOwnerGone) {
      // Check before starting a transaction, so that a standby collector does not wait for the active one's writes.
      if (!owners.isAvailable(cluster.id, owner, toServerTime(nowMs), isGone)) return null
      const taken = writeEssential(() => {
        checkName(cluster)
        return owners.acquire(cluster.id, owner, ttlMs, toServerTime(nowMs), isGone)
      }, cluster)
      if (taken === null || taken.token === tokens.get(cluster.id)) return taken
      // The lease was regained. Clear the caches, because another collector may have changed keys in the meantime.
      if (tokens.has(cluster.id)) {
        keys.forgetAll()
        values.forgetAll()
      }
      tokens.set(cluster.id, taken.token)
      return taken
    },
    noteFingerprintKey: async (check) => noteKeyCheck(statements, write, check),
    noteLostFingerprintKey: async () => noteLostKey(statements, write),
    noteSealKey: async (id) => noteSealKey(statements, write, id),
    noteDefaults: async (cluster, inUse) => write(() => noteDefaults(statements, cluster.id, inUse)),
    renewSeals: (cluster, secretKeys) => renewSeals(statements, write, cluster, secretKeys),
    async heartbeatCollector(owner, ttlMs, nowMs, listId = '') {
      if (db.engine === 'sqlite') return 1
      return write(
        () => {
          const now = toServerTime(nowMs)
          const group = `${heartbeatPrefix}${listId} `
          statements.upsert('upkeep', 'name', 'value').run(`${group}${owner}`, now + ttlMs)
          const ours = `substr(name, 1, ${heartbeatPrefix.length}) = '${heartbeatPrefix}'`
          statements.run(`DELETE FROM upkeep WHERE ${ours} AND value <= ?`).run(now)
          return (
            statements.select(int('count(*)')).from('upkeep WHERE instr(name, CAST(? AS TEXT)) = 1').get(group) ?? 0
          )
        },
        { id: HEARTBEAT_SCOPE },
      )
    },
    release: async (cluster, ownership) => write(() => owners.release(cluster.id, ownership), cluster),
    cursor: batchCalls((calls) => {
      const newestOf = epochs.newestOfEach(calls.map(([{ id }]) => id))
      return (_, { id }) => cursorOf(newestOf(id))
    }),

    cursors: async (cluster) => epochs.all(cluster.id).map(cursorOf),
    continueEpoch: async (cluster, ownership, earlier) =>
      write(() => {
        owners.check(cluster.id, ownership)
        const state = epochs.newest(cluster.id)
        if (state.cursor > 0n) throw new AppError('INTERNAL', `Epoch ${state.epoch} already has a history of its own.`)
        if (state.resyncOpen) dropStagedRows(writeParts(), state)
        epochs.setContinued(cluster.id, earlier)
        return cursorOf(epochs.newest(cluster.id))
      }),
    beginFirstRead: async (cluster, ownership, through) =>
      write(() => {
        owners.check(cluster.id, ownership)
        statements
          .run('UPDATE epoch SET first_read_through = coalesce(first_read_through, ?) WHERE id = ?')
          .run(through, epochs.newest(cluster.id).id)
      }),
    setEpochClusterId: async (cluster, ownership, etcdClusterId) =>
      write(() => {
        owners.check(cluster.id, ownership)
        const state = epochs.newest(cluster.id)
        const { changes } = statements
          .run('UPDATE epoch SET etcd_cluster_id = ? WHERE id = ? AND etcd_cluster_id IS NULL')
          .run(etcdClusterId, state.id)
        if (changes > 0) chain.recordAction(cluster.id, state, 'named', namedBody(etcdClusterId))
      }),
    openEpoch: async (cluster, ownership, epoch) =>
      write(() => {
        owners.check(cluster.id, ownership)
        const ended = epochs.newest(cluster.id)
        if (ended.resyncOpen) dropStagedRows(writeParts(), ended)
        const next = ended.epoch + 1
        insertEpoch(cluster, next, epoch.etcdClusterId, epoch.atMs, epoch)
        if (ended.scope !== null) epochs.setScope(cluster.id, ended.scope)
        counters.bump(cluster.id, 'changes', `${next}:0`)
        return cursorOf(epochs.newest(cluster.id))
      }),

    changeScope: async (cluster, ownership, { scope, reason, atMs }) =>
      write(() => {
        owners.check(cluster.id, ownership)
        const ended = epochs.newest(cluster.id)
        if (ended.resyncOpen) dropStagedRows(writeParts(), ended)
        if (ended.cursor > 0n) {
          insertEpoch(cluster, ended.epoch + 1, ended.etcdClusterId, atMs, { kind: 'scope-changed', reason })
          epochs.setContinued(cluster.id, cursorOf(ended))
        }
        epochs.setScope(cluster.id, scope)
        const cursor = cursorOf(epochs.newest(cluster.id))
        counters.bump(cluster.id, 'changes', `${cursor.epoch}:0`)
        return cursor
      }),

    append: async (batch) => write(() => appendInTransaction(writeParts(), batch), batch.cluster),
    appendResync: async (batch) =>
      write(() => appendResyncInTransaction({ ...writeParts(), keys }, batch), batch.cluster),
    finishResync: async (cluster, epoch, ownership, end) =>
      finishResync(
        { statements, chain, transact: (work) => write(() => work(writeParts()), cluster) },
        cluster,
        epoch,
        ownership,
        end,
      ),
    liveKeys: async (cluster, epoch, spans) =>
      liveKeys(statements, cluster.id, epochs.numbered(cluster.id, epoch).id, spans),
    keysAround: async (cluster, wanted) => keysAround(statements, cluster.id, wanted),
    unreadGaps: async (cluster, epoch) => unreadGaps(statements, epochs.current(cluster.id, epoch).id),
    fillGap: async (...call) => write(() => fillGap(writeParts(), call, clock.nowMs())),
    markGapsRead: async ({ cluster, epoch, ownership }, revision) =>
      write(() => {
        owners.check(cluster.id, ownership)
        markGapsRead(statements, epochs.current(cluster.id, epoch).id, revision)
        counters.bump(cluster.id, 'state')
      }, cluster),
    lastChanged: async (cluster, epoch, through, count) =>
      lastChanged({ statements, values }, epochs.numbered(cluster.id, epoch), through, count),
    newest: async (cluster, epoch, wanted, through) =>
      newestVersions({ statements, keys, values }, cluster.id, epochs.current(cluster.id, epoch).id, wanted, through),

    resourceCursors: async (cluster, epoch) => resources.read(cluster.id, epoch),
    saveResourceCursors: async (cluster, epoch, ownership, cursors, isPartial) =>
      write(() => resources.replace(cluster.id, epoch, ownership, cursors, isPartial), cluster),

    saveApiResources: async (cluster, ownership, rows) =>
      write(() => {
        owners.check(cluster.id, ownership)
        putApiResources(statements, cluster.id, rows)
      }, cluster),

    authState: async (cluster) => readAuthState(statements, cluster.id),
    recordAuth: async (cluster, ownership, state, changes) =>
      write(() => {
        owners.check(cluster.id, ownership)
        putAuth(statements, cluster.id, state, changes)
        counters.bump(cluster.id, 'members')
      }, cluster),

    observeMembers: sharingStatements(writeStatus, members.observe),
    recordLeaderChange: (cluster, change, replacedMs) =>
      writeStatus(() => members.recordLeaderChange(cluster.id, change, replacedMs), cluster),
    newestLeader: async (cluster) => members.newestLeader(cluster.id),
    writeSamples: sharingStatements(writeStatus, samples.write),
    ...createMetricImporter({ statements, clock, samples, upkeep: maintenance, counters, write }),
    roleAcceptedMs: async (clusterId) =>
      statements.select(int('value')).from('upkeep WHERE name = ?').get(acceptedRoleMark(clusterId)) ?? null,
    ruleDocuments: async () => statements.select(json('document')).from('alert_rule ORDER BY id').all(),
    snapshotDocument: async (cluster) =>
      statements.select(json('document')).from('snapshot WHERE cluster_id = ?').get(cluster.id) ?? null,
    writeStatusDocument: (cluster, snapshot) => writeStatus(() => writeStatusDocument(cluster, snapshot), cluster),
    maintainSamples: maintenance.maintain,
    usage: async () => db.usage(),
    ...derivation,
    writeDerived: async (batch) =>
      write(() => writeDerivedInTransaction({ statements, labels, owners, counters }, batch), batch.cluster),
    addProvisional: async (batch) =>
      write(() => addProvisionalInTransaction({ statements, owners, counters }, batch), batch.cluster),
    rewindDerived: async (to) => write(() => rewindDerivedInTransaction({ statements, owners, counters }, to)),
    close: async () => db.close(),
  }

  function ensureCluster(name: string, source: string, demo: boolean): number {
    const found = statements.select(int('id')).from('cluster WHERE name = ?').get(name)
    if (found !== undefined) {
      const id = found
      statements.run('UPDATE cluster SET source = ?, demo = ? WHERE id = ?').run(source, demo ? 1 : 0, id)
      // On Citus, the row of a new cluster exists before its first epoch.
      if (db.clusterId !== null && epochs.query(id)[0].get(id) === undefined) startHistory({ id, name })
      return id
    }
    const renamed = statements.select(text('name')).from('cluster WHERE renamed_from = ?').get(name)
    if (renamed !== undefined) {
      throw new AppError(
        'NOT_FOUND',
        `Cluster "${name}" was renamed to "${renamed}". Change its name in the configuration to resume recording.`,
      )
    }
    const insert = statements.insert('cluster', 'name, source, demo')
    const id = Number(insert.run(name, source, demo ? 1 : 0).lastInsertRowid)
    startHistory({ id, name })
    return id
  }

  function startHistory(cluster: ClusterRef): void {
    insertEpoch(cluster, 1, null, clock.nowMs(), null)
    counters.bump(cluster.id, 'state')
  }

  function insertEpoch(
    cluster: ClusterRef,
    epoch: number,
    etcdId: string | null,
    atMs: number,
    cause: EpochCause | null,
  ) {
    const { reason = null, kind = null, fellTo = null } = cause ?? {}
    const { lastInsertRowid } = statements
      .insert('epoch', 'cluster_id, epoch, etcd_cluster_id, started_ms, reason, kind, fell_to')
      .run(cluster.id, epoch, etcdId, atMs, reason, kind, fellTo)
    const entry = epochEntry(cluster, { epoch, etcdClusterId: etcdId, startedMs: atMs, reason })
    chain.recordAction(cluster.id, { id: Number(lastInsertRowid), epoch }, 'epoch', entry)
  }

  function writeStatusDocument(cluster: ClusterRef, snapshot: StatusDocumentInput): void {
    upsertStatus.run(cluster.id, snapshot.state, JSON.stringify(snapshot.document), snapshot.atMs)
    if (snapshot.shouldNotify !== false) counters.bump(cluster.id, 'state')
  }
}

/** Moves the sequences past existing IDs, because rows can arrive without them, as by logical replication. */
function syncSequences(db: Database): void {
  if (db.engine === 'postgresql') db.writeTransaction(() => db.syncSequences())
}

/** A constraint violation means that a row already exists. That is a bug in etcdscope, never a user error. */
function wrapConstraintError(error: unknown): unknown {
  if (!(error instanceof Error) || databaseErrorKindOf(error) !== 'constraint') return error
  return new AppError('INTERNAL', `The write violates a database constraint: ${error.message}.`, { cause: error })
}
