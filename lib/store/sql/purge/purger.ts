import { randomBytes } from 'node:crypto'
import type { Clock } from '@/lib/core/clock'
import type { ClusterRef } from '../../interfaces/identity'
import type { PurgeOptions, Purger } from '../../interfaces/purge'
import { appendToOperatorLog } from '../access/operatorLog'
import { checksumBytes, createChainWriter } from '../chain/chainWriter'
import { forgetBlocksOfVersions, type KeyAtRevision } from '../changes/blocks/forgetBlocks'
import { encodeMarks } from '../changes/markColumns'
import { sealColumns } from '../changes/seals'
import { perCluster } from '../citus/perCluster'
import { createChangeCounterWriter } from '../clusters/changeCounters'
import { int } from '../engine/columns'
import type { Database } from '../engine/database'
import { databasePath, openForWriting, storeError } from '../engine/openDatabase'
import { createStatements } from '../engine/statements'
import { countPurge, hasUnsweptValues, sweepState } from '../retention/sweepLease'
import { sweepValues } from '../retention/sweepValues'
import { createValueWriter } from '../values/valueWriter'
import { defaultsSinceMs, noteDefaultsApplied } from './defaultsSince'
import { LinkMismatch, type LinkPlan, planPurge } from './planPurge'
import { candidatesSql } from './purgeCandidates'
import type { PurgeEntry } from './purgeEntry'
import { purgeScriptMessages, scrubMessages } from './purgeMessages'
import { type ChainEnd, chainEndOf, lastRenames, renameThrough } from './purgeNames'
import { purgeLogTexts } from './purgeTexts'
import { replaceSummaries } from './replaceSummaries'

/** These keep a transaction short enough for a collector to wait for it. */
const batchLimits = { changes: 500, bytes: 8 * 1024 * 1024 }
const pauseMs = 20
const checkpointTries = 6

type Batch = readonly [LinkPlan, ...LinkPlan[]]

/** Opens an existing, migrated database. */
export async function openPurger(options: { databaseUrl: string; clock: Clock }): Promise<Purger> {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  return perCluster(
    db,
    (own) => createPurger(own, path, options.clock),
    ({ each }) => ({ erase: async (signal) => (await each((purger) => purger.erase(signal))).every(Boolean) }),
  )
}

function createPurger(db: Database, path: string, clock: Clock): Purger {
  const statements = createStatements(db)
  const [chain, values, counters] = [
    createChainWriter(statements),
    createValueWriter(statements),
    createChangeCounterWriter(statements),
  ]

  function write<T>(work: () => T): T {
    try {
      return db.writeTransaction(() => {
        values.begin()
        const sweep = statements.selectExpressions(sweepState).get()
        if (sweep !== undefined) values.applySweepState(sweep)
        return work()
      })
    } catch (error) {
      throw storeError(path, error)
    }
  }

  const store = (value: Uint8Array, keyId: number) =>
    values.put(value, {
      keyId,
      group: 'purged',
      family: `${keyId}`,
      changeType: '',
      mayRepeat: true,
      previousId: () => null,
    }).id

  function writeLink(cluster: ClusterRef, plan: LinkPlan, purgedBy: number): void {
    const { seq, epoch, body, replaced, checksums } = plan
    const { changes } = statements
      .run(`UPDATE chain_link SET body = ?, checksums = ? WHERE cluster_id = ? AND seq = ? AND coalesce(body, '') = ?`)
      .run(
        JSON.stringify({ ...JSON.parse(body ?? '{}'), purgedBy }),
        checksumBytes(checksums),
        cluster.id,
        seq,
        body ?? '',
      )
    if (changes !== 1) throw new LinkMismatch(seq)
    const here = 'epoch_id = ? AND revision = ? AND ordinal = ?'
    const versions: KeyAtRevision[] = []
    for (const change of replaced) {
      const { revision, ordinal, value, fingerprint } = change
      const { markBits, holdersJson } = encodeMarks(change)
      const keyId = statements.select(int('key_id')).from(`change WHERE ${here}`).get(epoch.id, revision, ordinal)
      if (keyId === undefined) throw new LinkMismatch(seq)
      statements
        .run(`UPDATE change SET value_id = ?, fingerprint = ?, marks = ?, holders = ? WHERE ${here}`)
        .run(value && store(value, keyId), fingerprint, markBits, holdersJson, epoch.id, revision, ordinal)
      if (change.seal !== undefined)
        statements
          .run(`UPDATE change SET seal = ?, seal_key = ? WHERE ${here}`)
          .run(...sealColumns(change.seal), epoch.id, revision, ordinal)
      if (change.name !== undefined) renameThrough(statements, keyId, seq, change.name)
      versions.push({ keyId, revision })
    }
    forgetBlocksOfVersions(statements, epoch.id, versions)
    for (const keyId of new Set(versions.map((one) => one.keyId))) purgeScriptMessages(statements, epoch.id, keyId)
  }

  const log = (cluster: ClusterRef, by: string, note: string) =>
    appendToOperatorLog(statements, {
      atMs: clock.nowMs(),
      by,
      kind: 'purge',
      name: cluster.name,
      note,
      before: null,
      after: null,
    })

  /** Logs the end of a purge, and makes open pages drop what they have loaded. */
  const announce = (cluster: ClusterRef, by: string, note: string) =>
    write(() => {
      log(cluster, by, note)
      counters.bump(cluster.id, 'purges')
    })

  function writeBatch(cluster: ClusterRef, plans: Batch): void {
    const entry: PurgeEntry = {
      atMs: clock.nowMs(),
      changes: changesIn(plans),
      digests: Object.fromEntries(plans.map(({ seq, digest }) => [seq, digest])),
    }
    const purgedBy = chain.recordAction(cluster.id, plans[0].epoch, 'purge', entry)
    for (const plan of plans) writeLink(cluster, plan, purgedBy)
    for (const epochId of new Set(plans.map((plan) => plan.epoch.id))) {
      const own = plans.filter((plan) => plan.epoch.id === epochId).flatMap(({ replaced }) => replaced)
      replaceSummaries(
        statements,
        epochId,
        own.sort((a, b) => Number(a.revision - b.revision)),
      )
    }
    countPurge(statements)
    statements.run('DELETE FROM workload_checkpoint WHERE cluster_id = ?').run(cluster.id)
    counters.bump(cluster.id, 'state')
  }

  async function finishRenames(cluster: ClusterRef, end: ChainEnd, { renames = new Map() }: PurgeOptions) {
    const writes = lastRenames(statements, cluster.id, end, renames)
    for (let start = 0; start < writes.length; start += batchLimits.changes) {
      write(() => {
        // A resync that has hashed the old names repeats that if the chain has grown.
        const entry: PurgeEntry = { atMs: clock.nowMs(), changes: 0, digests: {} }
        chain.recordAction(cluster.id, end.epoch, 'purge', entry)
        for (const rename of writes.slice(start, start + batchLimits.changes)) rename()
        countPurge(statements)
        counters.bump(cluster.id, 'purges')
      })
      await clock.sleep(pauseMs)
    }
  }

  async function purge(cluster: ClusterRef, options: PurgeOptions): Promise<void> {
    const end = options.renames?.size ? chainEndOf(statements, cluster.id) : null
    const sinceMs = defaultsSinceMs(statements, cluster.id, 'defaults')
    const candidates = await candidatesSql(statements, cluster.id, options, sinceMs)
    let total = 0
    for (let failedAt = 0; ;) {
      try {
        for await (const plans of batchesOf(planPurge(statements, cluster.id, options, candidates))) {
          if (!options.apply) continue
          write(() => {
            if (total === 0) log(cluster, options.by, 'The purge started.')
            writeBatch(cluster, plans)
          })
          total += changesIn(plans)
          await clock.sleep(pauseMs)
        }
        break
      } catch (error) {
        // Plans again, because retention may have pruned the link. If the same link fails twice, it was altered.
        if (!(error instanceof LinkMismatch) || error.seq === failedAt) throw error
        failedAt = error.seq
      }
    }
    if (!options.apply) return
    if (end !== null) await finishRenames(cluster, end, options)
    const applied = options.appliedDefaults?.()
    if (applied !== undefined) write(() => noteDefaultsApplied(statements, cluster.id, applied, sinceMs))
    if (total > 0) announce(cluster, options.by, `Changes purged: ${total}.`)
  }

  return {
    purge,
    async purgeLog(cluster, options) {
      const count = await purgeLogTexts(statements, write, cluster.id, options)
      if (options.apply && count > 0) announce(cluster, options.by, `Log texts purged: ${count}.`)
      return count
    },
    async purgeMessages(cluster, options) {
      const count = await scrubMessages(statements, write, cluster.id, options)
      if (options.apply && count > 0) announce(cluster, options.by, `Status messages purged: ${count}.`)
      return count
    },
    async purgeEarlierTexts(cluster, ids, by) {
      const remove = statements.run(`DELETE FROM earlier_text WHERE id ${statements.dialect.inIntegers}`)
      for (let start = 0; start < ids.length; start += batchLimits.changes) {
        write(() => remove.run(JSON.stringify(ids.slice(start, start + batchLimits.changes))))
        await clock.sleep(pauseMs)
      }
      write(() => countPurge(statements))
      announce(cluster, by, `Texts of alerts purged: ${ids.length}.`)
    },
    hasUnsweptValues: async () => hasUnsweptValues(statements),
    async erase(signal) {
      // The newest value is never deleted as unused. Store a dummy value, so that every real one can be deleted.
      write(() => store(randomBytes(8), 0))
      const nowMs = () => db.serverMs() ?? clock.nowMs()
      const parts = { statements, values, write, nowMs }
      while (!(await sweepValues(parts, { signal, pause: () => clock.sleep(1) })).isComplete) signal.throwIfAborted()
      return db.engine === 'sqlite' ? rewriteFile(db) : true
    },
    close: async () => db.close(),
  }
}

const changesIn = (plans: readonly LinkPlan[]) => plans.reduce((sum, { replaced }) => sum + replaced.length, 0)

async function* batchesOf(plans: AsyncIterable<LinkPlan>): AsyncGenerator<Batch> {
  let [batch, bytes]: [Batch | null, number] = [null, 0]
  for await (const plan of plans) {
    batch = batch === null ? [plan] : [...batch, plan]
    for (const { value } of plan.replaced) bytes += value?.length ?? 0
    if (changesIn(batch) < batchLimits.changes && bytes < batchLimits.bytes) continue
    yield batch
    ;[batch, bytes] = [null, 0]
  }
  if (batch !== null) yield batch
}

/** Rewrites the SQLite file, because deleted rows remain in free pages, in page slack and in the write-ahead log. */
function rewriteFile(db: Database): boolean {
  // VACUUM's temporary copy is as large as the database, so it must not be kept in memory.
  db.exec('PRAGMA temp_store = FILE')
  db.exec('VACUUM')
  // Each try waits for readers until the busy timeout.
  for (let tries = 0; tries < checkpointTries; tries++) {
    if (db.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.[0] === 0) return true
  }
  return false
}
