import type { StreamTopic } from '@/lib/contract'
import type { Statements } from '../engine/statements'

export interface ChangeCounterWriter {
  /**
   * Increments a topic's change counter in the transaction of the write. Call it last, because it takes a lock that
   * blocks other writers. `cursor` defaults to the counter's value.
   */
  bump(clusterId: number, topic: StreamTopic, cursor?: string): void
  /** For rules, silences and channels, which belong to no cluster. */
  bumpAll(topic: StreamTopic): void
}

/** A statement that announces a write to one cluster or to all. The caller must hold the `pulses` lock. */
export function announceSql(topic: StreamTopic, clusterId?: number): string {
  return `INSERT INTO pulse (cluster_id, topic, seq, cursor)
    SELECT id, '${topic}', seq, CAST(seq AS TEXT)
    FROM (SELECT id, (SELECT coalesce(max(seq), 0) FROM pulse) + row_number() OVER (ORDER BY id) AS seq
          FROM cluster ${clusterId === undefined ? '' : `WHERE id = ${clusterId}`}) AS next WHERE true
    ${replaceCounter}`
}

const replaceCounter = 'ON CONFLICT (cluster_id, topic) DO UPDATE SET seq = excluded.seq, cursor = excluded.cursor'

export function createChangeCounterWriter(statements: Statements): ChangeCounterWriter {
  const upsert = statements.run(
    `INSERT INTO pulse (cluster_id, topic, seq, cursor)
     SELECT ?, ?, next.seq, coalesce(?, CAST(next.seq AS TEXT))
     FROM (SELECT coalesce(max(seq), 0) + 1 AS seq FROM pulse) AS next WHERE true
     ${replaceCounter}`,
  )
  return {
    bump(clusterId, topic, cursor) {
      // Readers track the highest number that they have seen, so numbers must commit in order.
      statements.lock('pulses')
      upsert.run(clusterId, topic, cursor ?? null)
    },
    bumpAll(topic) {
      statements.lock('pulses')
      statements.run(announceSql(topic)).run()
    },
  }
}
