import type { RecordingScope } from '@/lib/core/cluster/recordingScope'
import { AppError } from '@/lib/core/errors'
import type { Cursor } from '../../store'
import { flag, int, int64, json, mapped, optional, type RowOf, text } from '../engine/columns'
import type { BoundSelect, Statements } from '../engine/statements'

/** The cast is safe, because only `setScope` writes this JSON. */
export const scopeColumn = (column: string) => optional(mapped(json(column), (scope) => scope as RecordingScope))

/** The write position of an epoch. */
const stateColumns = {
  id: int,
  epoch: int,
  cursor: int64('cursor_revision'),
  etcdClusterId: text.orNull,
  firstMs: int.orNull,
  lastMs: int.orNull,
  resyncOpen: flag,
  scope: scopeColumn('scope'),
  continues: int.orNull,
  resumesAfter: int64.orNull,
}
export type EpochState = Readonly<RowOf<typeof stateColumns>>

export type EpochTable = ReturnType<typeof createEpochTable>

export function createEpochTable(statements: Statements) {
  const select = statements.select(stateColumns).from('epoch WHERE cluster_id = ? ORDER BY epoch DESC LIMIT 1')
  const ofClusters = statements
    .select({ clusterId: int, state: stateColumns })
    .from(`epoch WHERE cluster_id ${statements.dialect.inIntegers} ORDER BY epoch`)
  const move = statements.run(
    `UPDATE epoch SET cursor_revision = ?, first_revision = coalesce(first_revision, ?),
       first_ms = coalesce(first_ms, ?), last_ms = coalesce(?, last_ms), resync_open = false WHERE id = ?`,
  )
  const setOpen = statements.run('UPDATE epoch SET resync_open = ? WHERE id = ?')

  function newest(clusterId: number, [row]: readonly EpochState[] = select.all(clusterId)): EpochState {
    if (row === undefined) throw new AppError('INTERNAL', `Cluster ${clusterId} is not in the database.`)
    return row
  }

  return {
    newest,
    all: (clusterId: number): EpochState[] => ofClusters.all(JSON.stringify([clusterId])).map(({ state }) => state),
    /** For reads, which may concern an ended epoch. */
    numbered(clusterId: number, epoch: number): EpochState {
      const state = statements
        .select(stateColumns)
        .from('epoch WHERE cluster_id = ? AND epoch = ?')
        .get(clusterId, epoch)
      if (state === undefined) throw new AppError('INTERNAL', `Cluster ${clusterId} has no epoch ${epoch}.`)
      return state
    },
    /** Reads with one statement, and returns a lookup by cluster ID. */
    newestOfEach(clusterIds: readonly number[]): (clusterId: number) => EpochState {
      const found = new Map(ofClusters.all(JSON.stringify(clusterIds)).map((row) => [row.clusterId, [row.state]]))
      return (clusterId) => newest(clusterId, found.get(clusterId) ?? [])
    },
    /** The query that `current` runs, for callers that batch it with other queries. */
    query: (clusterId: number): BoundSelect<EpochState> => [select, clusterId],
    /** Returns the newest epoch, and throws unless it is `epoch`. Writing to an earlier one would mix two histories. */
    current(clusterId: number, epoch: number, rows?: readonly EpochState[]): EpochState {
      const state = newest(clusterId, rows)
      if (state.epoch === epoch) return state
      throw new AppError('INTERNAL', `Cannot write to epoch ${epoch} because the current epoch is ${state.epoch}.`)
    },
    moveCursor: (id: number, to: bigint, first: { revision: bigint; ms: number } | null, lastMs: number | null) =>
      void move.run(to, first?.revision ?? null, first?.ms ?? null, lastMs, id),
    setResyncOpen: (id: number, open: boolean) => void setOpen.run(open ? 1 : 0, id),
    /** Sets the scope of the newest epoch. */
    setScope(clusterId: number, scope: RecordingScope | null): void {
      statements
        .run('UPDATE epoch SET scope = ? WHERE id = ?')
        .run(scope && JSON.stringify(scope), newest(clusterId).id)
    },
    /** Lets the newest epoch continue an earlier one. */
    setContinued(clusterId: number, earlier: Pick<Cursor, 'epoch' | 'revision'>): void {
      statements
        .run('UPDATE epoch SET continues = ?, resumes_after = ? WHERE id = ?')
        .run(earlier.epoch, earlier.revision, newest(clusterId).id)
    },
  }
}

export function cursorOf(state: EpochState): Cursor {
  return {
    epoch: state.epoch,
    revision: state.cursor,
    etcdClusterId: state.etcdClusterId,
    lastAtMs: state.lastMs,
    ...(state.scope !== null && { scope: state.scope }),
    ...(state.continues !== null && { continues: state.continues }),
    ...(state.resumesAfter !== null && { resumesAfter: state.resumesAfter }),
  }
}
