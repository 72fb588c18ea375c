import type { RunHealth } from '@/lib/core/cluster/runs'
import type { WorkloadSort } from '@/lib/core/cluster/workloadOrder'
import { median } from '@/lib/core/median'
import type { SortValue } from '@/lib/core/text/compareValues'
import { codeOf, FIRST_NO_STATUS, roleCodes, stepStatusCodes } from '../../codes'
import type { TrackedFilter, TrackedRole, TrackedRow, TrackedVersion, WorkloadReader } from '../../interfaces/workloads'
import type { ClusterRef } from '../../store'
import type { ReadParts } from '../changes/changeColumns'
import {
  blob,
  code,
  columnOf,
  int,
  int64,
  mapped,
  type RowOf,
  type RowShape,
  type SqlColumn,
  text,
} from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import { sweepState } from '../retention/sweepLease'
import type { WorkloadCaches } from './keptRows'
import { PageCollector } from './pageCollector'
import {
  hasDeadlineSql,
  healthColumns,
  insightsAt,
  keyNameColumns,
  latestRolloutsSql,
  nameColumns,
  needsAttentionSql,
  stepColumns,
} from './workloadColumns'

/** Reads the workloads, Services or Nodes that exist at a revision (ADR 0044). */

/** The reader yields to the event loop after this many rows. */
const batchSize = 2_000

const conditions: Readonly<Record<NonNullable<TrackedFilter['that']>, string>> = {
  needAttention: needsAttentionSql,
  haveDeadline: `(SELECT ${hasDeadlineSql}
    FROM workload_insight WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= point.revision
    ORDER BY revision DESC LIMIT 1)`,
  haveNoneReady: 's.ready = 0',
  lackPods: `coalesce(s.current, 0) < s.desired AND coalesce(s.available, 0) < s.desired
    AND s.status NOT IN (${codeOf(stepStatusCodes, 'Failed')}, ${codeOf(stepStatusCodes, 'Terminating')})`,
}

interface Point {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly revision: bigint
  readonly role: TrackedRole
}

const asLatest = <Step extends Pick<RunHealth, 'run'>>(step: Step): Step => ({
  ...step,
  run: step.run && { ...step.run, state: 'latest' },
})

const constant = <T>(value: T): SqlColumn<T> => ({ expressions: [], isBig: false, read: () => value })

export function createTrackedReader(
  { statements, labels }: ReadParts,
  epochIdOf: (cluster: ClusterRef, epoch: number) => number,
  { existing, keptRows }: WorkloadCaches,
): Pick<WorkloadReader, 'trackedAt' | 'trackedVersions' | 'trackedPage'> {
  const { dialect } = statements
  const labelOf = (sql: string) => mapped(labels.column(sql), (label) => label ?? '')
  const kindColumns = { kind: labelOf('w.kind_id'), group: labelOf('w.group_id') }
  const insights = insightsAt('w.key_id', 'w.epoch_id', 'point.revision')
  const trackedColumns = { keyName: keyNameColumns(labels), ...kindColumns, step: stepColumns(labels, insights) }
  const { health, healthReason, healthSinceMs, run } = healthColumns(labels)

  const rollouts = latestRolloutsSql(dialect, 'w.key_id', 'w.epoch_id', 'point.revision')
  const convergedMs = `(SELECT string_agg(CAST(converged_ms AS TEXT), ',') FROM (${rollouts.converged}) AS r)`
  /** The sort value for each order that needs an extra column. `PageCollector` computes the other sort values. */
  const sortColumns: Partial<Record<WorkloadSort, SqlColumn<SortValue>>> = {
    missingReplicas: mapped({ kind: kindColumns.kind, ...replicaColumns }, ({ kind, desired, available, present }) => {
      const actual = kind === 'Job' ? available : present
      return desired === null || actual === null ? null : desired - actual
    }),
    reason: healthReason,
    healthAge: int('coalesce(s.health_since, s.since) - s.at_ms'),
    usualDuration: mapped(text.orNull(convergedMs), (list) => median(list?.split(',').map(Number) ?? [])),
    rolloutAge: int.orNull(`(SELECT -started_ms FROM (${rollouts.last}) AS r)`),
    revision: mapped(text('CAST(s.revision AS TEXT)'), BigInt),
  }

  /** Yields the matching objects in batches. `columns` can use `w`, its transition `s`, its key `k` and `point`. */
  async function* scan<S extends RowShape>(
    { cluster, epoch, revision, role }: Point,
    { namespaces, kinds, that, keys, keyIds }: TrackedFilter,
    columns: S,
  ): AsyncGenerator<RowOf<S>[]> {
    const step = dialect.lookupJoin(
      'workload_step',
      's',
      `s.key_id = w.key_id AND s.epoch_id = w.epoch_id AND s.revision = (SELECT revision FROM workload_step
         WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= point.revision ORDER BY revision DESC LIMIT 1)`,
    )
    const needsKey = namespaces !== undefined || columnOf(columns).expressions.includes('k.namespace_id')
    const key = needsKey ? dialect.lookupJoin('key', 'k', 'k.id = w.key_id') : ''
    const idOfKey = statements.select(int('id')).from(`key WHERE cluster_id = ? AND ${dialect.keyEquals}`)
    const [epochId, roleCode] = [epochIdOf(cluster, epoch), codeOf(roleCodes, role)]
    const wanted = keys ? statements.each(keys, (one) => [idOfKey, cluster.id, one]).flat() : keyIds
    const where = [
      ['AND k.namespace_id', namespaces && labels.idsOf(namespaces)],
      ['AND w.kind_id', kinds && labels.idsOf(kinds)],
      ['AND w.key_id', wanted ?? existing(epochId, roleCode, revision)],
    ].filter(([, ids]) => ids !== undefined)
    // With a namespace filter, `key` is joined first, so that rows are rejected before their transition is looked up.
    // `w` must be the outer table. Otherwise, SQLite reads and sorts all remaining objects for each batch.
    const select = statements
      .select({ after: int('w.key_id'), row: columns })
      .from(`workload AS w CROSS JOIN (SELECT CAST(? AS BIGINT) AS revision) AS point
         ${namespaces === undefined ? `${step} ${key}` : `${key} ${step}`}
         WHERE w.epoch_id = ? AND w.role = ? AND w.key_id > ? AND s.status < ${FIRST_NO_STATUS}
           AND (w.ended_revision IS NULL OR w.ended_revision > point.revision)
           ${where.map(([column]) => `${column} ${dialect.inIntegers}`).join(' ')}
           ${that === undefined ? '' : `AND ${conditions[that]}`}
         ORDER BY w.key_id LIMIT ${batchSize}`)
    const lists = where.map(([, ids]) => JSON.stringify(ids))
    for (let after = 0; ; await nextTurn()) {
      const rows = select.all(revision, epochId, roleCode, after, ...lists)
      yield rows.map(({ row }) => row)
      const last = rows[batchSize - 1]
      if (last === undefined) return
      after = last.after
    }
  }

  /** Like `scan`, in any order. The rows of a whole cluster are kept, and only its changed objects are read again. */
  async function* listed<S extends { keyId: SqlColumn<number> } & RowShape>(
    at: Point,
    filter: TrackedFilter,
    columns: S,
  ) {
    if (filter.namespaces || filter.keys || filter.keyIds) return yield* scan(at, filter, columns)
    const name = JSON.stringify([filter.kinds, filter.that, columnOf(columns).expressions])
    const list = {
      epochId: epochIdOf(at.cluster, at.epoch),
      role: codeOf(roleCodes, at.role),
      revision: at.revision,
      name,
    }
    const rows = await keptRows(
      list,
      (keyIds) => scan(at, { ...filter, keyIds }, columns) as AsyncIterable<(RowOf<S> & { keyId: number })[]>,
    )
    for (let from = 0; from < rows.length; from += batchSize) {
      if (from > 0) await nextTurn()
      yield rows.slice(from, from + batchSize)
    }
  }

  const trackedAt: WorkloadReader['trackedAt'] = async (cluster, epoch, revision, role, filter = {}) => {
    if (filter.newest !== undefined || filter.that !== undefined) {
      // Rank the objects first, because reading all columns of a row costs more than finding it.
      const columns = { keyId: int('w.key_id'), revision: trackedColumns.step.revision }
      const ranked: RowOf<typeof columns>[] = []
      for await (const rows of listed({ cluster, epoch, revision, role }, filter, columns)) ranked.push(...rows)
      const keyIds = ranked
        .sort((a, b) => Number(b.revision - a.revision) || a.keyId - b.keyId)
        .map(({ keyId }) => keyId)
      return keyIds.length === 0
        ? []
        : trackedAt(cluster, epoch, revision, role, { keyIds: keyIds.slice(0, filter.newest) })
    }
    const found: TrackedRow[] = []
    for await (const rows of scan({ cluster, epoch, revision, role }, filter, trackedColumns)) {
      for (const { keyName, ...rest } of rows) found.push(Object.assign(keyName, rest))
    }
    return found
  }

  return {
    trackedAt,

    async trackedVersions(cluster, epoch, revision, role, filter = {}) {
      const columns = {
        keyId: int('w.key_id'),
        key: mapped(blob('(SELECT key FROM key WHERE id = w.key_id)'), (key) => Buffer.from(key).toString()),
        purges: sweepState.purges,
        // Up to a horizon, the last stored change need not be the last one that was made.
        revision: int64(`coalesce((SELECT revision FROM change ${dialect.indexedBy('change_key')}
          WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= point.revision
            AND NOT EXISTS (SELECT 1 FROM horizon AS h WHERE h.epoch_id = w.epoch_id AND h.revision >= point.revision)
          ORDER BY revision DESC LIMIT 1), point.revision)`),
      }
      const found: TrackedVersion[] = []
      for await (const rows of scan({ cluster, epoch, revision, role }, filter, columns)) found.push(...rows)
      return found
    },

    async trackedPage(cluster, epoch, revision, role, query) {
      const columns = {
        keyId: int('w.key_id'),
        ...kindColumns,
        // Counts need no names, but with the same columns they share the kept rows of the list.
        keyName: nameColumns(labels, dialect),
        status: code(stepStatusCodes)('s.status'),
        health,
        healthSinceMs,
        run,
        desired: replicaColumns.desired,
        available: replicaColumns.available,
        insights,
        reason: query.text === undefined ? constant(null) : labels.column('s.reason_id'),
        healthReason: query.text === undefined ? constant(null) : healthReason,
        sortValue: sortColumns[query.sort?.by ?? 'health'] ?? constant(null),
      }
      const collector = new PageCollector(query)
      const at = { cluster, epoch, revision, role }
      for await (const rows of listed(at, { namespaces: query.namespaces, keys: query.keys }, columns))
        collector.add(rows)
      const failedAt = new Map<number, bigint>()
      for (const { keyId, revision } of (query.groupsRuns && query.rememberedFailures) || []) {
        const filter = { namespaces: query.namespaces, keyIds: [keyId] }
        for await (const [row] of scan({ ...at, revision }, filter, columns))
          if (row !== undefined && collector.addRemembered(asLatest(row))) failedAt.set(keyId, revision)
      }
      const keyIds = collector.keyIds()
      const present = keyIds.filter((keyId) => !failedAt.has(keyId))
      const rows = present.length === 0 ? [] : await trackedAt(cluster, epoch, revision, role, { keyIds: present })
      for (const [keyId, failedRevision] of failedAt) {
        if (!keyIds.includes(keyId)) continue
        const found = await trackedAt(cluster, epoch, failedRevision, role, { keyIds: [keyId] })
        rows.push(...found.map((row) => ({ ...row, step: asLatest(row.step), isRemembered: true })))
      }
      const byId = new Map(rows.map((row) => [row.keyId, row]))
      return {
        ...(query.text && { matchedDetails: collector.matchedDetails }),
        ...collector.counts,
        rows: keyIds.flatMap((keyId) => byId.get(keyId) ?? []),
      }
    },
  }
}

const replicaColumns = {
  desired: int.orNull('s.desired'),
  available: int.orNull('s.available'),
  present: int.orNull('coalesce(s.available, s.ready, s.current)'),
}
