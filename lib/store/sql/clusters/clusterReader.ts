import { z } from 'zod'
import { isLeaderTransition } from '../../../contract/leaderTransition'
import type { ClusterRow, EpochRow, GapRow, LeaderChangeInput, RecordReader } from '../../store'
import { bigOf, numberOf, numberOrNull, type Row, type Statements, textOf, textOrNull } from '../engine/statements'

/** The clusters with their epochs, gaps and what the collector last said of them: every question begins with these. */
export type ClusterReader = Pick<RecordReader, 'clusters' | 'cluster' | 'leaderChanges'>

const textsShape = z.array(z.string())

export function createClusterReader(statements: Statements): ClusterReader {
  /** Three statements for however many clusters. */
  function read(name: string | null): ClusterRow[] {
    const [here, values] = name === null ? ['', []] : ['WHERE c.name = ?', [name]]
    const epochRows = statements.big(
      `SELECT e.epoch, e.etcd_cluster_id, e.started_ms, e.reason, e.cursor_revision, e.first_revision, e.first_ms,
         e.last_ms, e.cluster_id
       FROM cluster AS c JOIN epoch AS e ON e.cluster_id = c.id ${here} ORDER BY e.epoch`,
    )
    const gapRows = statements.big(
      `SELECT e.epoch, g.from_revision, g.to_revision, g.reason, g.at_ms, g.key_prefixes,
         (SELECT at_ms FROM change WHERE epoch_id = g.epoch_id AND revision < g.from_revision
          ORDER BY revision DESC LIMIT 1),
         (SELECT at_ms FROM change WHERE epoch_id = g.epoch_id AND revision > g.to_revision
          ORDER BY revision LIMIT 1), e.cluster_id
       FROM cluster AS c JOIN epoch AS e ON e.cluster_id = c.id JOIN gap AS g ON g.epoch_id = e.id ${here}
       ORDER BY e.epoch, g.from_revision`,
    )
    const clusterRows = statements.big(
      `SELECT c.id, c.name, c.source, c.demo, s.document, s.at_ms
       FROM cluster AS c LEFT JOIN snapshot AS s ON s.cluster_id = c.id ${here} ORDER BY c.name`,
    )
    const [epochs, gaps, clusters = []] = statements.together([
      [epochRows, ...values],
      [gapRows, ...values],
      [clusterRows, ...values],
    ])
    const [epochsOf, gapsOf] = [byCluster(epochs), byCluster(gaps)]
    return clusters.map((row) => {
      const id = numberOf(row[0])
      return clusterOf(row, epochsOf.get(id) ?? [], (gapsOf.get(id) ?? []).map(gapOf))
    })
  }

  return {
    clusters: async () => read(null),
    cluster: async (name) => read(name)[0] ?? null,
    async leaderChanges(cluster, fromMs, toMs) {
      return statements
        .big(
          `SELECT at_ms, term, from_member_id, from_name, to_member_id, to_name, leaderless_ms, planned, elections, revision,
             transition
           FROM leader_change WHERE cluster_id = ? AND at_ms >= ? AND at_ms <= ? ORDER BY at_ms, id`,
        )
        .all(cluster.id, Math.floor(fromMs), Math.ceil(toMs))
        .map(leaderChangeOf)
    },
  }
}

/** Rows whose ninth cell is the id of a cluster. */
function byCluster(rows: readonly Row[] = []): ReadonlyMap<number, readonly Row[]> {
  const found = new Map<number, Row[]>()
  for (const row of rows) {
    const id = numberOf(row[8])
    const own = found.get(id)
    if (own === undefined) found.set(id, [row])
    else own.push(row)
  }
  return found
}

function clusterOf(row: Row, epochs: readonly Row[], gaps: readonly GapRow[]): ClusterRow {
  return {
    id: numberOf(row[0]),
    name: textOf(row[1]),
    source: row[2] === 'apiserver' ? 'apiserver' : 'etcd',
    demo: numberOf(row[3]) === 1,
    epochs: epochs.map((cells) => {
      const declared = gaps.find(({ epoch }) => epoch === numberOf(cells[0]))
      return epochOf(cells, declared?.fromRevision ?? null)
    }),
    gaps,
    snapshot: row[4] === null ? null : { document: JSON.parse(textOf(row[4])), atMs: numberOf(row[5]) },
  }
}

function gapOf(row: Row): GapRow {
  const keyPrefixes = textOrNull(row[5])
  return {
    epoch: numberOf(row[0]),
    fromRevision: bigOf(row[1]),
    toRevision: bigOf(row[2]),
    reason: textOf(row[3]),
    atMs: numberOf(row[4]),
    ...(keyPrefixes === null ? {} : { keyPrefixes: textsShape.parse(JSON.parse(keyPrefixes)) }),
    beforeMs: numberOrNull(row[6]),
    afterMs: numberOrNull(row[7]),
  }
}

function epochOf(row: Row, declared: bigint | null): EpochRow {
  const first = row[5] === null ? null : bigOf(row[5])
  return {
    epoch: numberOf(row[0]),
    etcdClusterId: textOrNull(row[1]),
    startedMs: numberOf(row[2]),
    reason: textOrNull(row[3]),
    storedRevision: bigOf(row[4]),
    firstRevision: first === null || (declared !== null && declared < first) ? declared : first,
    firstMs: numberOrNull(row[6]),
    lastMs: numberOrNull(row[7]),
  }
}

function leaderChangeOf(row: Row): LeaderChangeInput {
  return {
    atMs: numberOf(row[0]),
    term: bigOf(row[1]),
    fromMemberId: textOrNull(row[2]),
    fromName: textOrNull(row[3]),
    toMemberId: textOf(row[4]),
    toName: textOf(row[5]),
    leaderlessMs: numberOf(row[6]),
    planned: numberOf(row[7]) === 1,
    elections: numberOf(row[8]),
    revision: row[9] === null ? null : bigOf(row[9]),
    ...(isLeaderTransition(row[10]) ? { transition: row[10] } : {}),
  }
}
