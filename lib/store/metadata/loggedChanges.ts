import type { StreamTopic } from '@/lib/contract'
import type { Clock } from '@/lib/core/clock'
import { nextLogEntry } from '../chain/operatorLogChain'
import { announceCommit } from '../commits'
import type { OperatorKind } from '../interfaces/operatorLog'
import { announceSql } from '../sql/clusters/changeCounters'
import { lockPart } from '../sql/engine/postgresql/locks'
import type { MetadataClient, Models } from './client'

/** An object as the operator log shows it, without secrets. */
export interface Logged {
  readonly name: string
  readonly [field: string]: unknown
}

export interface LoggedObject {
  readonly kind: OperatorKind
  /** Returns the object for the log, or null if it does not exist. It is called before and after the change. */
  readonly describe: (db: Models) => Promise<Logged | null>
  readonly note?: string | undefined
}

/** Notifies open pages of the change. Without `clusterId`, the notification applies to all clusters. */
export type Announce = (topic: StreamTopic, clusterId?: number) => void

type Change = <T>(subject: LoggedObject, work: (db: Models, announce: Announce) => Promise<T>) => Promise<T>

/** The only way for an OperatorWriter to write. `change` adds the operator log entry in the same transaction. */
export interface LoggedChanges extends Pick<MetadataClient, 'engine' | 'read'> {
  readonly clock: Clock
  readonly change: Change
  /** Makes several changes in one transaction. Each has its own log entry. */
  together<T>(work: (change: Change, db: Models) => Promise<T>): Promise<T>
}

/** `by` is the user name for the log entries, or null if sign-in is off. */
export function loggedChanges(client: MetadataClient, clock: Clock, by: string | null): LoggedChanges {
  async function together<T>(run: (change: Change, db: Models) => Promise<T>): Promise<T> {
    const changed: Parameters<Announce>[] = []
    const written = await client.write(async (db) => {
      let isLogged = false
      const change: Change = async ({ kind, describe, note = null }, work) => {
        const before = await describe(db)
        const result = await work(db, (...counter) => changed.push(counter))
        const after = await describe(db)
        const name = (after ?? before)?.name
        if (name === undefined) return result
        const documents = { before: before && JSON.stringify(before), after: after && JSON.stringify(after) }
        const newest = await db.operatorLog.findFirst({ orderBy: { seq: 'desc' }, select: { seq: true, hash: true } })
        const entry = nextLogEntry(newest, { atMs: clock.nowMs(), by, kind, name, note, ...documents })
        await db.operatorLog.create({ data: entry })
        isLogged = true
        return result
      }
      const outcome = await run(change, db)
      if (!isLogged) return outcome
      // The lock is taken last, because it blocks every collector until this transaction commits.
      if (client.engine === 'postgresql') await db.$executeRawUnsafe(lockPart('pulses'))
      for (const counter of changed) await db.$executeRawUnsafe(announceSql(...counter))
      return outcome
    })
    announceCommit(['settings', ...changed.map(([topic]) => topic)])
    return written
  }
  return {
    clock,
    engine: client.engine,
    read: client.read,
    together,
    change: (subject, work) => together((change) => change(subject, work)),
  }
}
