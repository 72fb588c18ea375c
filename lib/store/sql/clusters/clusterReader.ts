import { isLeaderTransition } from '../../../contract/clusters/leaderTransition'
import { isMinorGap } from '../../../contract/history/gaps'
import { AppError } from '../../../core/errors'
import type { ClusterRow, EpochRow, GapRow, LeaderChangeInput, StoreReader } from '../../store'
import { flag, int, int64, json, mapped, ofTable, optional, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { undecidedColumn } from '../retention/undecidedColumn'
import { scopeColumn } from './epochs'
import { epochKindColumn, gapKindColumn } from './kindColumns'

/** Reads clusters with their epochs, gaps and latest status document. Every API query starts with these. */
export type ClusterReader = Pick<StoreReader, 'clusters' | 'cluster' | 'leaderChanges' | 'memberStates'>

const epochFields = {
  ...ofTable('e', { epoch: int, etcdClusterId: text.orNull, startedMs: int, reason: text.orNull }),
  ...ofTable('e', { firstRevision: int64.orNull, firstMs: int.orNull, lastMs: int.orNull }),
  storedRevision: int64('e.cursor_revision'),
  firstReadThrough: int64.orNull('e.first_read_through'),
  derivedFromMs: int.orNull('e.derived_from_ms'),
  fineFromMs: int.orNull('e.fine_from_ms'),
  kind: epochKindColumn,
  continues: int.orNull('e.continues'),
  fellTo: int64.orNull('e.fell_to'),
  scope: scopeColumn('e.scope'),
}
const epochColumns = mapped(
  epochFields,
  ({ scope, firstReadThrough, derivedFromMs, fineFromMs, fellTo, continues, ...epoch }): EpochRow => ({
    ...epoch,
    ...(continues !== null && { continues }),
    ...(fellTo !== null && { fellTo }),
    ...(scope !== null && { scope }),
    ...(firstReadThrough !== null && { firstReadThrough }),
    ...(derivedFromMs !== null && { derivedFromMs }),
    ...(fineFromMs !== null && { fineFromMs }),
  }),
)

/** A gap `g`, with the known times around it. A poll can have found the recording complete after its last change. */
export const gapWithTimes = {
  ...ofTable('g', { fromRevision: int64, toRevision: int64, atMs: int }),
  keyPrefixes: optional(mapped(json('g.key_prefixes'), (prefixes) => prefixes as string[])),
  beforeMs:
    int.orNull(`(SELECT coalesce((SELECT u.from_ms FROM unobserved AS u WHERE u.epoch_id = g.epoch_id AND g.key_prefixes IS NULL
      AND u.from_revision >= g.from_revision AND u.from_revision <= g.to_revision AND u.from_ms > b.at_ms
      ORDER BY u.from_revision LIMIT 1), b.at_ms)
    FROM change AS b WHERE b.epoch_id = g.epoch_id AND b.revision < g.from_revision ORDER BY b.revision DESC LIMIT 1)`),
  afterMs: int.orNull(`(SELECT at_ms FROM change WHERE epoch_id = g.epoch_id AND revision > g.to_revision
    ORDER BY revision LIMIT 1)`),
}
const gapColumns = mapped(
  {
    epoch: int('e.epoch'),
    kind: gapKindColumn,
    reason: text('g.reason'),
    staleThrough: int64.orNull('g.stale_through'),
    ...gapWithTimes,
  },
  ({ keyPrefixes, kind, staleThrough, ...gap }): GapRow => ({
    ...gap,
    ...(staleThrough !== null && { staleThrough }),
    ...(kind && { kind }),
    ...(keyPrefixes && { keyPrefixes }),
  }),
)

const clusterFields = {
  ...ofTable('c', { id: int, name: text, demo: flag, archivedMs: int.orNull, renamedFrom: text.orNull }),
  source: mapped(text('c.source'), (source): ClusterRow['source'] => (source === 'apiserver' ? source : 'etcd')),
  snapshot: optional(ofTable('s', { document: json, atMs: int })),
  undecidedClasses: undecidedColumn,
}
const clusterColumns = mapped(clusterFields, ({ undecidedClasses, ...cluster }) => ({
  ...cluster,
  ...(undecidedClasses !== null && { undecidedClasses }),
}))

const leaderChangeColumns = mapped(
  {
    atMs: int,
    // An imported leader change has no term. A negative number is stored in its place, and is read as 0.
    term: mapped(int64, (term) => (term < 0n ? 0n : term)),
    fromMemberId: text.orNull,
    fromName: text.orNull,
    toMemberId: text,
    toName: text,
    leaderlessMs: int,
    planned: flag,
    elections: int,
    revision: int64.orNull,
    transition: text.orNull,
    earliestMs: int.orNull,
  },
  ({ transition, earliestMs, ...change }): LeaderChangeInput => ({
    ...change,
    ...(isLeaderTransition(transition) && { transition }),
    ...(earliestMs !== null && { earliestMs }),
  }),
)

const memberStates = ['leader', 'follower', 'learner', 'no-leader', 'down'] as const
const memberStateColumns = {
  memberId: text,
  name: text,
  state: mapped(text('state'), (state) => memberStates.find((known) => known === state) ?? 'down'),
  term: int64.orNull,
  fromMs: int,
  toMs: int,
}

/** `statementsOf` is given if each cluster has its own schema. */
export function createClusterReader(statements: Statements, statementsOf?: (id: number) => Statements): ClusterReader {
  /** Uses three statements regardless of the number of clusters, unless each cluster has its own schema. */
  function read(name: string | null): ClusterRow[] {
    const [here, values] = name === null ? ['WHERE NOT c.deleted', []] : ['WHERE c.name = ?', [name]]
    const epochRows = statements
      .select({ clusterId: int('c.id'), row: epochColumns })
      .from(`cluster AS c JOIN epoch AS e ON e.cluster_id = c.id ${here} ORDER BY e.epoch`)
    const gapRows = statements
      .select({ clusterId: int('c.id'), row: gapColumns })
      .from(`cluster AS c JOIN epoch AS e ON e.cluster_id = c.id JOIN gap AS g ON g.epoch_id = e.id ${here}
       ORDER BY e.epoch, g.from_revision, g.ordinal`)
    const clusterRows = statements
      .select(clusterColumns)
      .from(`cluster AS c LEFT JOIN snapshot AS s ON s.cluster_id = c.id ${here} ORDER BY c.name`)
    if (statementsOf !== undefined) {
      const all = clusterRows.all(...values).map((cluster) => {
        try {
          return { ...cluster, ...historyInSchema(statementsOf(cluster.id)) }
        } catch (error) {
          if (name !== null || !(error instanceof AppError)) throw error
          return { ...cluster, epochs: [], gaps: [], storageError: error.message }
        }
      })
      // A cluster without an epoch is still being created.
      return all.filter((cluster) => cluster.epochs.length > 0 || 'storageError' in cluster)
    }
    const [epochs, gaps, clusters] = statements.batch([
      [epochRows, ...values],
      [gapRows, ...values],
      [clusterRows, ...values],
    ])
    const [epochsOf, gapsOf] = [byCluster(epochs), byCluster(gaps)]
    return clusters.map((cluster) => ({
      ...cluster,
      ...historyOf(epochsOf.get(cluster.id) ?? [], gapsOf.get(cluster.id) ?? []),
    }))
  }

  return {
    clusters: async () => read(null),
    cluster: async (name) => read(name)[0] ?? null,
    async memberStates(cluster, fromMs, toMs) {
      const select = statements
        .select(memberStateColumns)
        .from('member_state WHERE cluster_id = ? AND to_ms >= ? AND from_ms <= ? ORDER BY member_id, from_ms, id')
      return statements.together(select, cluster.id, Math.floor(fromMs), Math.ceil(toMs))
    },
    async leaderChanges(cluster, fromMs, toMs, options) {
      const start = options?.orUnobserved ? 'coalesce(earliest_ms, at_ms)' : 'at_ms'
      const select = statements
        .select(leaderChangeColumns)
        .from(`leader_change WHERE cluster_id = ? AND at_ms >= ? AND ${start} <= ? ORDER BY at_ms, id`)
      return statements.together(select, cluster.id, Math.floor(fromMs), Math.ceil(toMs))
    },
  }
}

type History = Pick<ClusterRow, 'epochs' | 'gaps' | 'minorGaps'>

function historyInSchema(statements: Statements): History {
  const [epochs, gaps] = statements.batch([
    [statements.select(epochColumns).from('epoch AS e ORDER BY e.epoch')],
    [
      statements
        .select(gapColumns)
        .from('epoch AS e JOIN gap AS g ON g.epoch_id = e.id ORDER BY e.epoch, g.from_revision, g.ordinal'),
    ],
  ])
  return historyOf(epochs, gaps)
}

function historyOf(epochs: readonly EpochRow[], all: readonly GapRow[]): History {
  const [gaps, minorGaps] = [all.filter((gap) => !isMinorGap(gap)), all.filter(isMinorGap)]
  return { gaps, ...(minorGaps.length > 0 && { minorGaps }), epochs: epochs.map((epoch) => withGapStart(epoch, gaps)) }
}

function byCluster<T>(rows: readonly { clusterId: number; row: T }[]): ReadonlyMap<number, readonly T[]> {
  const found = new Map<number, T[]>(rows.map(({ clusterId }) => [clusterId, []]))
  for (const { clusterId, row } of rows) found.get(clusterId)?.push(row)
  return found
}

/** An epoch starts at its first gap if that precedes its first change. */
function withGapStart(row: EpochRow, gaps: readonly GapRow[]): EpochRow {
  const declared = gaps.find(({ epoch }) => epoch === row.epoch)?.fromRevision
  const isEarlier = declared !== undefined && (row.firstRevision === null || declared < row.firstRevision)
  return isEarlier ? { ...row, firstRevision: declared } : row
}
