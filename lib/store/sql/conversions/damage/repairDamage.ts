import { bytesPerChecksum } from '../../../chain/linkHasher'
import { newestSeq } from '../../chain/historyHead'
import { int, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { isCorruption } from '../../isCorruption'
import type { Conversion } from '../conversion'
import { findDamage } from './findDamage'
import { epochColumns, repairEpoch } from './repairEpoch'

/**
 * Nothing is recorded during an upgrade, and Kubernetes compacts after five minutes. A history with more changes than this
 * is therefore read in full only if its rows show a loss. On PostgreSQL, only a copy of an SQLite file can be damaged.
 */
const maxChangesToRead = { sqlite: 1_000_000, postgresql: 100_000 }
const done = -1

/** Repairs what releases up to 2.0 stored after a failed write (ADR 0250). */
export const repairDamage: Conversion = {
  subject: 'the check for damage from a full disk',
  tables: 'cluster',
  *steps(statements, clock) {
    const clusters = statements
      .select({ id: int, name: text })
      .from('cluster WHERE NOT deleted AND id IN (SELECT cluster_id FROM epoch) ORDER BY id')
      .all()
    for (const [at, cluster] of clusters.entries()) {
      // The search writes nothing else from which an interrupted upgrade could tell where to continue.
      const name = `damage check ${cluster.id}`
      const save = (seq: number) => statements.upsert('upkeep', 'name', 'value').run(name, seq)
      const intactThrough = statements.select(int('value')).from('upkeep WHERE name = ?').get(name) ?? 0
      if (intactThrough === done) continue
      const head = newestSeq(statements, cluster.id)
      const search = searchOf(statements, cluster.id, intactThrough)
      let step = search.next()
      for (; !step.done; step = search.next()) {
        save(step.value.intactThrough)
        yield (at + step.value.fraction) / clusters.length
      }
      // Another process can write between two steps, and what it has pruned, purged or repaired would look damaged.
      const isOutdated = step.value.length > 0 && newestSeq(statements, cluster.id) !== head
      const damaged = isOutdated ? inOneStep(searchOf(statements, cluster.id, 0)) : step.value
      for (const epoch of statements
        .select(epochColumns)
        .from('epoch WHERE cluster_id = ? ORDER BY epoch')
        .all(cluster.id)) {
        const own = damaged.filter((link) => link.epoch.id === epoch.id)
        repairEpoch(statements, cluster, epoch, own, clock.nowMs())
      }
      save(done)
      yield (at + 1) / clusters.length
    }
  },
}

function* searchOf(statements: Statements, clusterId: number, intactThrough: number): ReturnType<typeof findDamage> {
  try {
    const isNeeded = intactThrough > 0 || needsReading(statements, clusterId)
    return isNeeded ? yield* findDamage(statements, clusterId, intactThrough) : []
  } catch (error) {
    // A failed write cannot corrupt a link's own cells. `verify` reports them.
    if (isCorruption(error)) return []
    throw error
  }
}

function inOneStep<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

function needsReading(statements: Statements, clusterId: number): boolean {
  const links = statements
    .select({ bytes: int('CAST(coalesce(sum(length(checksums)), 0) AS BIGINT)') })
    .from('chain_link WHERE cluster_id = ?')
  const hashed = (links.get(clusterId)?.bytes ?? 0) / bytesPerChecksum
  return hashed <= maxChangesToRead[statements.db.engine] || showsLoss(statements, clusterId, hashed)
}

/** Whether a change is missing, or refers to a key or value that is missing or has another length. */
export function showsLoss(statements: Statements, clusterId: number, hashed: number): boolean {
  const isSound = `EXISTS (SELECT 1 FROM key WHERE id = c.key_id) AND (c.value_id IS NULL OR EXISTS (SELECT 1 FROM value
    WHERE id = c.value_id AND (c.fingerprint IS NOT NULL OR hash / 4294967296 = c.value_bytes)))`
  const found = statements
    .select({ all: int('count(*)'), sound: int(`count(CASE WHEN ${isSound} THEN 1 END)`) })
    .from('epoch AS e JOIN change AS c ON c.epoch_id = e.id AND c.revision <= e.cursor_revision WHERE e.cluster_id = ?')
    .get(clusterId)
  return found?.all !== hashed || found.sound !== hashed
}
