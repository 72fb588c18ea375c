import { announceCommit, type CommitTopic } from '../../commits'
import { replaceCounter } from '../clusters/changeCounters'
import type { Database } from '../engine/database'
import { databaseErrorKindOf } from '../engine/databaseError'
import { lockPart } from '../engine/postgresql/locks'

const delayMs = 50
const retryMs = 500

interface Bump {
  readonly clusterId: number
  readonly topic: CommitTopic
  readonly cursor: string | null
}

/**
 * The change counters of all clusters share a lock and a table on the coordinator, so a cluster's transaction must not
 * update them. They are updated shortly after the commit instead, many at once. If the process crashes in between,
 * open pages refresh with the next commit, and audit events are attributed with the next ones or the next cleanup.
 */
export function createDeferredCounters(root: Database) {
  const pending = new Map<string, Bump>()
  let timer: NodeJS.Timeout | undefined

  function flush(): void {
    clearTimeout(timer)
    timer = undefined
    if (pending.size === 0 || !root.open) return
    const rows = [...pending.values()].map(
      ({ clusterId, topic, cursor }, at) =>
        `(${clusterId}, '${topic}', ${at + 1}, ${cursor === null ? 'NULL' : `'${cursor.replaceAll("'", "''")}'`})`,
    )
    try {
      // The script is one transaction. The short timeout keeps a busy lock from delaying this thread's next write.
      root.exec(`SET LOCAL lock_timeout = ${delayMs}; ${lockPart('pulses')};
        INSERT INTO pulse (cluster_id, topic, seq, cursor)
        SELECT id, topic, newest + place, coalesce(cursor, CAST(newest + place AS TEXT))
        FROM (VALUES ${rows.join()}) AS bump (id, topic, place, cursor),
          (SELECT coalesce(max(seq), 0) AS newest FROM pulse) AS counters ${replaceCounter}`)
      announceCommit([...pending.values()].map(({ topic }) => topic))
      pending.clear()
    } catch (error) {
      if (databaseErrorKindOf(error) === null) throw error
      // Retries without reporting the error, because the store's other calls report a database failure.
      timer = setTimeout(flush, retryMs).unref()
    }
  }

  function ofCluster(clusterId: number): Database {
    const db = root.ofCluster(clusterId)
    let bumps: Bump[] = []
    return {
      ...db,
      bumpAfterCommit: (topic, cursor) => void bumps.push({ clusterId, topic, cursor }),
      writeTransaction(work, scope) {
        bumps = []
        const result = db.writeTransaction(work, scope)
        for (const bump of bumps) pending.set(`${clusterId} ${bump.topic}`, bump)
        if (pending.size > 0) timer ??= setTimeout(flush, delayMs).unref()
        return result
      },
    }
  }

  return { ofCluster, flush }
}
