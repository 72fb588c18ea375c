import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect } from 'vitest'
import type { KeyEvent } from '@/lib/etcd'
import { openTables } from '../history/databaseTables'
import { recordedCluster, recordedState } from '../history/readHistory'
import { undoBlocks } from '../history/releasedDatabase'
import { expectHistory } from './expectHistory'
import { keysAt, scriptedTransactions, type Transaction } from './scriptedCluster'
import { openScriptedRecorder } from './scriptedRecorder'

export const damagedFixtures = path.resolve(import.meta.dirname, '../../fixtures/damaged')

/** Unpacks a database that 2.0.0 has damaged, and reads what it contains before the upgrade. */
export function unpackDamaged(name: string, folder: string) {
  const file = path.join(folder, 'etcdscope.db')
  writeFileSync(file, gunzipSync(readFileSync(path.resolve(damagedFixtures, `${name}.db.gz`))))
  const tables = openTables(file)
  const found = {
    databaseUrl: `file:${file}`,
    cluster: String(tables.cell('SELECT name FROM cluster')),
    cursor: BigInt(tables.cell('SELECT cursor_revision FROM epoch')),
    gaps: tables
      .rows('SELECT * FROM gap ORDER BY from_revision')
      .map((gap) => [BigInt(gap.from_revision), BigInt(gap.to_revision)]),
    heads: tables.column('SELECT lower(hex(hash)) FROM chain_link ORDER BY seq'),
  }
  tables.close()
  return found
}

export type DamagedDatabase = ReturnType<typeof unpackDamaged>

/** Upgrades the database, and records from a cluster that has compacted up to a revision. */
export async function expectRepaired(
  damaged: DamagedDatabase,
  events: readonly KeyEvent[],
  compacted: bigint,
  alters = [],
) {
  const recorder = await openScriptedRecorder(damaged.databaseUrl, events, damaged.cluster)
  const { reader } = recorder
  try {
    expect((await reader.verify(recorder.cluster)).firstBad).toBeNull()
    const head = damaged.cursor + 20n
    await recorder.record({ head, compacted, revisionsPerBatch: 1_000 })
    const cluster = await recordedCluster(reader, damaged.cluster)
    const lost = cluster.gaps.filter(({ staleThrough }) => staleThrough !== undefined)
    for (const { fromRevision, staleThrough } of lost)
      expect([fromRevision <= compacted, staleThrough <= head]).toEqual([true, true])
    const resynced = compacted > damaged.cursor ? [[damaged.cursor + 1n, compacted]] : []
    const gaps = [
      ...damaged.gaps,
      ...lost.map(({ fromRevision, toRevision }) => [fromRevision, toRevision]),
      ...resynced,
    ]
    await expectHistory(recorder, { head, alters, gaps: gaps.toSorted(([a], [b]) => Number(a - b)) })
    // A state is either right, or in the part of the history for which answers have a caveat.
    for (const revision of [...gaps.map(([, to]) => to), damaged.cursor]) {
      const isInDoubt = cluster.gaps.some(
        (gap) => gap.fromRevision <= revision && revision < (gap.staleThrough ?? gap.toRevision),
      )
      if (isInDoubt) continue
      const revisions = [...(await recordedState(reader, cluster, 1, revision)).values()].map(([, written]) => written)
      expect(revisions).toEqual(keysAt(events, revision).map(({ modRevision }) => modRevision))
    }
    const verified = await reader.verify(cluster, undefined, damaged.heads.at(-1))
    expect(verified.chain.holdsKnownHead).toBe(true)
    return { lost, repairs: verified.repairs }
  } finally {
    await recorder.close()
  }
}

/** What the cluster of a fixture has written, and some more. */
export function transactionsOf(name: string): Transaction[] {
  if (name !== 'stopped' && name !== 'lost') return scriptedTransactions(620)
  // The watch with which `lost` was compared has written a marker.
  return scriptedTransactions(name === 'lost' ? 7_200 : 300, 60).toSpliced(7_159, 0, [['witness/marker', 'end']])
}

/** Makes the next start look for damage again, so that a test can do to a new database what 2.0 did to an old one. */
export function damage(databaseUrl: string, ...statements: string[]): void {
  const tables = openTables(databaseUrl)
  for (const sql of statements) expect(tables.run(sql), sql).toBeGreaterThan(0)
  undoBlocks(tables)
  tables.run("DELETE FROM _prisma_migrations WHERE migration_name = '20270119000001_repair_damage'")
  tables.close()
}
