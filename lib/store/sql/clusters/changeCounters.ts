import type { StreamTopic } from '@/lib/contract'
import { announceCommit, type CommitTopic } from '../../commits'
import type { Statements } from '../engine/statements'

export type ChangeCounterWriter = ReturnType<typeof createChangeCounterWriter>

/** The SQL that increments a topic's change counter for one cluster or all. The caller must hold the `pulses` lock. */
export function announceSql(topic: StreamTopic, clusterId?: number): string {
  return `INSERT INTO pulse (cluster_id, topic, seq, cursor)
    SELECT id, '${topic}', seq, CAST(seq AS TEXT)
    FROM (SELECT id, (SELECT coalesce(max(seq), 0) FROM pulse) + row_number() OVER (ORDER BY id) AS seq
          FROM cluster ${clusterId === undefined ? '' : `WHERE id = ${clusterId}`}) AS next WHERE true
    ${replaceCounter}`
}

export const replaceCounter =
  'ON CONFLICT (cluster_id, topic) DO UPDATE SET seq = excluded.seq, cursor = excluded.cursor'

export function createChangeCounterWriter(statements: Statements) {
  const upsert = statements.run(
    `INSERT INTO pulse (cluster_id, topic, seq, cursor)
     SELECT ?, ?, next.seq, coalesce(?, CAST(next.seq AS TEXT))
     FROM (SELECT coalesce(max(seq), 0) + 1 AS seq FROM pulse) AS next WHERE true
     ${replaceCounter}`,
  )
  return {
    /**
     * Increments a topic's change counter in the transaction of the write. Call it last, because it takes a lock that
     * blocks other writers. `cursor` defaults to the counter's value.
     */
    bump(clusterId: number, topic: CommitTopic, cursor?: string): void {
      const { bumpAfterCommit } = statements.db
      if (bumpAfterCommit) return void bumpAfterCommit(topic, cursor ?? null)
      // The lock makes counters commit in increasing order. Readers would miss a lower number that committed later.
      statements.lock('pulses')
      upsert.run(clusterId, topic, cursor ?? null)
      announceCommit([topic])
    },
    /** Increments the topic's counter for every cluster. Used for rules, silences and channels, which are global. */
    bumpAll(topic: StreamTopic): void {
      statements.lock('pulses')
      statements.run(announceSql(topic)).run()
      announceCommit([topic])
    },
  }
}
