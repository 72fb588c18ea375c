import { earliestOverdueMs, runKinds } from '@/lib/core/cluster/runs'
import { minBigInt } from '@/lib/core/int64'
import { codeOf, healthCodes, roleCodes, stepStatusCodes } from '../../codes'
import type {
  DeadlineStep,
  ReplicaDelta,
  StateDelta,
  StatusLane,
  StatusStepRow,
  TrackedRole,
  WorkloadReader,
} from '../../interfaces/workloads'
import { changedSteps, healthChangesOf, isTimed } from '../../interfaces/workloads'
import type { ClusterRef } from '../../store'
import type { ReadParts } from '../changes/changeColumns'
import { code, flag, int, mapped, ofTable, type RowOf, type RowShape } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import { failedRunsOf, type RunStep } from './failedRuns'
import type { WorkloadCaches } from './keptRows'
import {
  hasDeadlineSql,
  hasHealthChangesSql,
  healthColumns,
  healthSinceSql,
  healthSql,
  insightsAt,
  isDegradedSql,
  isRolloutSql,
  latestRolloutsSql,
  nameColumns,
  needsAttentionSql,
  rolloutColumns,
  stepColumns,
} from './workloadColumns'

/** Reads what happened to all tracked objects during a range of revisions (ADR 0044). */

/** An object can have thousands of transitions, so the batches are small. The reader yields between them. */
const objectsPerBatch = 1_000

/** The transitions `s` of the object `w`, from the one in effect at the start of the range to its end. */
const inRange = `s.key_id = w.key_id AND s.epoch_id = w.epoch_id AND s.revision <= span.last AND s.revision >= coalesce(
  (SELECT revision FROM workload_step WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= span.first
   ORDER BY revision DESC LIMIT 1), 0)`

/** Whether `s` starts the range, or differs from the transition before it in one of these expressions. None may be NULL. */
function differsIn(...expressions: string[]): string {
  const differences = expressions.map((one) => `(${one}) <> (${one.replace(/\bs\./g, 'p.')})`)
  return `(s.revision <= span.first OR coalesce((SELECT ${differences.join(' OR ')} FROM workload_step AS p
    WHERE p.key_id = s.key_id AND p.epoch_id = s.epoch_id AND p.revision < s.revision ORDER BY p.revision DESC LIMIT 1), true))`
}

/** Whether `s` is the state of a run that has not failed, and that ended before it could be overdue. */
const isBriefRun = `(s.run IS NOT NULL AND NOT ${isDegradedSql} AND coalesce((SELECT n.at_ms FROM workload_step AS n
  WHERE n.key_id = s.key_id AND n.epoch_id = s.epoch_id AND n.revision > s.revision AND n.revision <= span.last
  ORDER BY n.revision LIMIT 1) < s.at_ms - s.health_since + ${earliestOverdueMs}, false))`

/** Whether the insights of the object `w` met a condition at some time in the range. */
const hadInsights = (condition: string) => `(SELECT 1 FROM workload_insight AS i
  WHERE i.key_id = w.key_id AND i.epoch_id = w.epoch_id AND i.revision <= span.last AND i.revision >= coalesce(
    (SELECT revision FROM workload_insight WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= span.first
     ORDER BY revision DESC LIMIT 1), 0) AND ${condition} LIMIT 1) = 1`

/** Whether the health changed with time before the transition `s`, which then need not differ from the previous one. */
const followsHealthChange = `coalesce((SELECT ${hasHealthChangesSql} FROM workload_insight
  WHERE key_id = s.key_id AND epoch_id = s.epoch_id AND revision < s.revision ORDER BY revision DESC LIMIT 1), false)`

/** A lane has a transition wherever one of these changes. */
const laneFields = ['s.status', healthSql, 'coalesce(s.run, -1)']

/** The kinds in the replica totals. Others run to completion, or own one of these kinds and would be counted twice. */
const replicatedKinds = ['Deployment', 'StatefulSet', 'DaemonSet']

interface ScannedRange {
  readonly epochId: number
  readonly role: TrackedRole
  readonly from: bigint
  readonly to: bigint
  readonly keyIds?: readonly number[] | undefined
}

type GrowingLane<Step> = Omit<StatusLane, 'steps'> & { readonly steps: Step[] }

type LaneRow<Step> = Pick<StatusLane, 'keyId' | 'kind'> & {
  readonly keyName: { readonly namespace: string | null; readonly name: string | null }
  readonly step: Step
}

/** The rows of each object must follow each other. */
function addToLanes<Step>(lanes: GrowingLane<Step>[], row: LaneRow<Step>): void {
  const { keyId, kind, keyName, step } = row
  const lane = lanes.at(-1)
  if (lane?.keyId === keyId) lane.steps.push(step)
  else lanes.push({ keyId, kind, namespace: keyName.namespace, name: keyName.name ?? '', steps: [step] })
}

export function createRangeReader(
  { statements, labels }: ReadParts,
  epochIdOf: (cluster: ClusterRef, epoch: number) => number,
  { existing, keptRows }: WorkloadCaches,
): Pick<WorkloadReader, 'deadlineLanes' | 'failedRuns' | 'rolloutsWithin' | 'troubledLanes' | 'workloadDeltas'> {
  const { dialect } = statements
  const kind = mapped(labels.column('w.kind_id'), (label) => label ?? '')
  const namespace = labels.column('k.namespace_id')
  const state = { keyId: int('w.key_id'), atMs: int('s.at_ms'), status: code(stepStatusCodes)('s.status') }
  const withKey = dialect.lookupJoin('key', 'k', 'k.id = w.key_id')
  const withSteps = dialect.lookupJoin('workload_step', 's', inRange)
  const laneColumns = { keyId: state.keyId, kind, keyName: nameColumns(labels, dialect) }
  const laneStep = {
    atMs: state.atMs,
    status: state.status,
    sinceMs: int('s.at_ms - s.since'),
    reason: labels.column('s.reason_id'),
    ...healthColumns(labels),
  }

  const earlierInsights = insightsAt('s.key_id', 's.epoch_id', 's.revision - 1')

  /** Runs a query for each batch of the objects `w` that existed in the range `span`. `rest` can refer to both. */
  async function scan<S extends RowShape>(
    { epochId, role, from: wantedFrom, to, keyIds }: ScannedRange,
    columns: S,
    { joins, rest }: { joins: string; rest: string },
    visit: (row: RowOf<S>) => void,
  ): Promise<void> {
    // A commit between a caller's reads of the two ends puts the start after the end, which would hide the last state.
    const from = minBigInt(wantedFrom, to)
    const scope = [epochId, codeOf(roleCodes, role)] as const
    const ids = keyIds ?? existing(...scope, from)
    const objects = `w.epoch_id = ? AND w.role = ? AND w.key_id ${ids ? dialect.inIntegers : '> ? AND w.key_id <= ?'}`
    const endOfBatch = statements
      .select(int('w.key_id'))
      .from(`workload AS w WHERE w.epoch_id = ? AND w.role = ? AND w.key_id > ?
        ORDER BY w.key_id LIMIT 1 OFFSET ${objectsPerBatch - 1}`)
    const select = statements
      .select(columns)
      .from(`(SELECT CAST(? AS BIGINT) AS first, CAST(? AS BIGINT) AS last) AS span CROSS JOIN workload AS w ${joins}
         WHERE ${objects} AND (w.ended_revision IS NULL OR w.ended_revision >= span.first) ${rest}`)
    for (let at = 0; ids !== undefined; await nextTurn()) {
      select.all(from, to, ...scope, JSON.stringify(ids.slice(at, at + objectsPerBatch))).forEach(visit)
      at += objectsPerBatch
      if (at >= ids.length) return
    }
    for (let after = 0; ; await nextTurn()) {
      const batch = [...scope, after]
      const end = endOfBatch.get(...batch)
      select.all(from, to, ...batch, end ?? Number.MAX_SAFE_INTEGER).forEach(visit)
      if (end === undefined) return
      after = end
    }
  }

  return {
    async troubledLanes(cluster, epoch, role, range) {
      const troubled = `(${needsAttentionSql} OR s.status = ${codeOf(stepStatusCodes, 'Unknown')})`
      const wasTroubled = `(SELECT 1 FROM workload_step AS s WHERE ${inRange} AND (
        ${troubled} ${range.withoutBriefRuns ? `AND NOT ${isBriefRun}` : ''}
        OR s.revision > span.first AND ${followsHealthChange}) LIMIT 1) = 1`
      const columns = { ...laneColumns, step: laneStep, earlierInsights }
      const rest = `AND ${wasTroubled} AND (${differsIn(...laneFields)} OR ${followsHealthChange})
        ORDER BY w.key_id, s.revision`
      const lanes: GrowingLane<StatusStepRow>[] = []
      const at = { epochId: epochIdOf(cluster, epoch), role, ...range }
      await scan(at, columns, { joins: `${withKey} ${withSteps}`, rest }, (row) => {
        const { keyId, steps = [] } = lanes.at(-1) ?? {}
        const previous = keyId === row.keyId ? steps.at(-1) : undefined
        if (previous !== undefined) steps.push(...changedSteps(previous, row.earlierInsights, row.step.atMs))
        addToLanes(lanes, row)
      })
      return lanes
    },

    async deadlineLanes(cluster, epoch, range) {
      const insights = mapped(earlierInsights, (all) =>
        all.filter(isTimed).map((one) => ({ ...one, detail: '', keyIds: [] })),
      )
      const columns = { ...laneColumns, step: { ...laneStep, revision: stepColumns(labels).revision, insights } }
      // An overdue period restarts the time of every health except Progressing.
      const rest = `AND ${hadInsights(hasDeadlineSql)}
        AND (${healthSql} = ${codeOf(healthCodes, 'Progressing')} OR ${differsIn(...laneFields, healthSinceSql)}
          OR ${followsHealthChange})
        ORDER BY w.key_id, s.revision`
      const lanes: GrowingLane<DeadlineStep>[] = []
      const at = { epochId: epochIdOf(cluster, epoch), role: 'workload', ...range } as const
      await scan(at, columns, { joins: `${withKey} ${withSteps}`, rest }, (row) => addToLanes(lanes, row))
      const isLate = ({ insights, atMs }: DeadlineStep) =>
        insights.some(({ fromMs }) => (fromMs ?? atMs) < atMs) ||
        healthChangesOf(insights).some((one) => one.atMs < atMs)
      return lanes.filter(({ steps }) => steps.slice(1).some(isLate))
    },

    async failedRuns(cluster, epoch, { from, to, countedFromMs }) {
      const { revision, health, run } = stepColumns(labels)
      const columns = { ...state, revision, health, run, kind, keyName: nameColumns(labels, dialect) }
      const epochId = epochIdOf(cluster, epoch)
      // Only a finished run that is no part has two slashes in a row.
      const hasResult = "coalesce(s.series, '') LIKE '%//%'"
      const rest = `AND (SELECT 1 FROM workload_step AS s WHERE ${inRange} AND ${hasResult} LIMIT 1) = 1
        AND (${hasResult} OR ${differsIn(hasResult)}) ORDER BY w.key_id, s.revision`
      const list = { epochId, role: codeOf(roleCodes, 'workload'), revision: to, name: `results ${from}` }
      const steps = await keptRows(list, async function* (keyIds) {
        const rows: RunStep[] = []
        const range = { epochId, role: 'workload', from, to, keyIds } as const
        await scan(range, columns, { joins: `${withKey} ${withSteps}`, rest }, (row) => rows.push(row))
        yield rows
      })
      return failedRunsOf(steps, countedFromMs)
    },

    async workloadDeltas(cluster, epoch, { fromMs, by, namespaces, ...range }) {
      const isOfKinds = (kinds: readonly string[]) => `w.kind_id ${dialect.inLiterals([-1, ...labels.idsOf(kinds)])}`
      // A run counts only while it is the failure of its series.
      const isCounted = `CASE WHEN s.run IS NULL AND NOT ${isOfKinds(runKinds)} OR s.status = ${codeOf(stepStatusCodes, 'gone')}
        OR ${isDegradedSql} AND ${needsAttentionSql} THEN 1 ELSE 0 END`
      const replicasOf = (count: string) =>
        `CASE WHEN ${isOfKinds(replicatedKinds)} THEN coalesce(${count}, 0) ELSE 0 END`
      const [desired, available] = [replicasOf('s.desired'), replicasOf('s.available, s.ready')]
      const { health } = healthColumns(labels)
      const needsKey = by === 'namespace' || namespaces !== undefined
      const columns = {
        ...state,
        kind,
        label: by === 'kind' ? kind : namespace,
        health,
        isCounted: flag(isCounted),
        desired: int(desired),
        available: int(available),
      }
      const joins = `${needsKey ? withKey : ''} ${withSteps}`
      const rest = `${namespaces ? `AND k.namespace_id ${dialect.inLiterals(labels.idsOf(namespaces))}` : ''}
        AND ${differsIn(available, desired, 's.status', healthSql, isCounted)}
        ORDER BY w.key_id, s.revision`
      const states = new Map<string, StateDelta>()
      const replicas = new Map<number, ReplicaDelta>()
      /** Adds a transition's state to the totals from this time on, or with -1 removes it. */
      const count = (
        { label, status, health, isCounted, kind, desired, available }: RowOf<typeof columns>,
        atMs: number,
        sign: 1 | -1,
      ) => {
        if (!isCounted) return
        const id = `${atMs} ${status} ${health} ${label ?? ''}`
        const delta = states.get(id)
        if (delta === undefined) states.set(id, { label, atMs, status, health, count: sign })
        else delta.count += sign
        if (!replicatedKinds.includes(kind)) return
        const sum = replicas.get(atMs) ?? { atMs, desired: 0, available: 0 }
        replicas.set(atMs, sum)
        if (status === 'gone' || status === 'unrecorded') return
        sum.desired += sign * desired
        sum.available += sign * Math.min(desired, available)
      }
      let previous: RowOf<typeof columns> | undefined
      const at = { epochId: epochIdOf(cluster, epoch), role: 'workload', ...range } as const
      await scan(at, columns, { joins, rest }, (row) => {
        const atMs = Math.max(fromMs, row.atMs)
        if (previous?.keyId === row.keyId) count(previous, atMs, -1)
        count(row, atMs, 1)
        previous = row
      })
      return { states: [...states.values()].filter((one) => one.count !== 0), replicas: [...replicas.values()] }
    },

    async rolloutsWithin(cluster, epoch, range) {
      // The rollouts of one workload do not overlap, so those before the last one that precedes the range have ended.
      const { last } = latestRolloutsSql(dialect, 'w.key_id', 'w.epoch_id', 'span.first - 1')
      const rollouts = dialect.lookupJoin(
        'rollout',
        'r',
        `r.key_id = w.key_id AND r.epoch_id = w.epoch_id AND r.from_revision <= span.last
           AND (r.ended_revision IS NULL OR r.ended_revision >= span.first) AND ${isRolloutSql}
           AND r.from_revision >= coalesce((SELECT from_revision FROM (${last}) AS previous), 0)`,
        'rollout_release',
      )
      const columns = { rollout: ofTable('r', rolloutColumns), kind, namespace }
      const found: Awaited<ReturnType<WorkloadReader['rolloutsWithin']>> = []
      const at = { epochId: epochIdOf(cluster, epoch), role: 'workload', ...range } as const
      const rest = 'ORDER BY w.key_id, r.from_revision'
      await scan(at, columns, { joins: `${rollouts} ${withKey}`, rest }, ({ rollout, ...owner }) => {
        found.push(Object.assign(rollout, owner))
      })
      return found
    },
  }
}
