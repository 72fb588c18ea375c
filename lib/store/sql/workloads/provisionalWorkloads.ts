import type { WorkloadSort } from '@/lib/core/cluster/workloadOrder'
import type { SortValue } from '@/lib/core/text/compareValues'
import type { ProvisionalBatch, ProvisionalWorkload, TrackedRow, WorkloadReader } from '../../interfaces/workloads'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import type { OwnershipTable } from '../clusters/ownership'
import { blob, int, mapped } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { PageCollector } from './pageCollector'

/**
 * Keeps the workloads that are listed during a first read (ADR 0006). They are JSON pages of the cache
 * `workload_checkpoint`, numbered from -1 downwards, so no query of derived state and no alert rule can see them.
 */

interface Page {
  readonly epoch: number
  readonly revision: string
  readonly atMs: number
  readonly workloads: readonly ProvisionalWorkload[]
}

const pagesOfCluster = 'workload_checkpoint WHERE cluster_id = ? AND page < 0'

export function addProvisionalInTransaction(
  { statements, owners, counters }: { statements: Statements; owners: OwnershipTable; counters: ChangeCounterWriter },
  { cluster, ownership, epoch, revision, atMs, workloads }: ProvisionalBatch,
): void {
  owners.check(cluster.id, ownership)
  const last = statements.select(int.orNull('min(page)')).from(pagesOfCluster).get(cluster.id) ?? 0
  const page: Page = { epoch, revision: String(revision), atMs, workloads }
  statements
    .upsert('workload_checkpoint', 'cluster_id, page', 'bytes')
    .run(cluster.id, last - 1, Buffer.from(JSON.stringify(page)))
  counters.bump(cluster.id, 'workloads', `${epoch}:0`)
}

export function deleteProvisional(statements: Statements, clusterId: number): void {
  statements.run(`DELETE FROM ${pagesOfCluster}`).run(clusterId)
}

/** `PageCollector` computes the other sort values, or they are equal for all provisional workloads. */
const sortValues: Partial<
  Record<WorkloadSort, (step: NonNullable<ProvisionalWorkload['state']>['step']) => SortValue>
> = {
  missingReplicas: ({ desired, available, ready }) => (desired ?? 0) - (available ?? ready ?? 0),
  reason: ({ healthReason }) => healthReason,
}

export function createProvisionalReader(statements: Statements): WorkloadReader['provisionalPage'] {
  const page = mapped(blob('bytes'), (bytes): Page => JSON.parse(Buffer.from(bytes).toString()))
  /** Pages are only added, so the newest one identifies them all. An open list asks for them every second. */
  let kept: WeakRef<{ id: string; states: Map<string, ProvisionalWorkload['state']> }> | undefined
  const statesOf = (clusterId: number, epoch: number, id: string) => {
    const known = kept?.deref()
    if (known?.id === id) return known.states
    const stored = statements.select(page).from(`${pagesOfCluster} ORDER BY page DESC`).all(clusterId)
    const workloads = stored.flatMap((one) => (one.epoch === epoch ? one.workloads : []))
    const states = new Map(workloads.map(({ key, state }) => [key, state]))
    kept = new WeakRef({ id, states })
    return states
  }
  return async (cluster, epoch, query) => {
    const last = statements
      .select({ number: int('page'), page })
      .from(`${pagesOfCluster} ORDER BY page LIMIT 1`)
      .get(cluster.id)
    if (last?.page.epoch !== epoch) return null
    const newest = last.page
    const [revision, atMs] = [BigInt(newest.revision), newest.atMs]
    const keys = query.keys?.map((key) => Buffer.from(key).toString())
    const states = statesOf(cluster.id, epoch, `${cluster.id} ${epoch} ${last.number} ${atMs}`)
    const listed = [...states].flatMap(([key, state], index) => {
      const isWanted = state !== null && (query.namespaces?.includes(state.namespace ?? '') ?? true)
      return isWanted && (keys?.includes(key) ?? true) ? { key, state, keyId: -1 - index } : []
    })
    const collector = new PageCollector(query)
    const sortValueOf = sortValues[query.sort?.by ?? 'health']
    collector.add(
      listed.map(({ keyId, state }) => {
        const { kind, group, step } = state
        const { status, reason, health, healthReason, desired, available } = step
        const sortValue = sortValueOf?.(step) ?? null
        return {
          keyId,
          kind,
          group,
          keyName: state,
          status,
          reason,
          health,
          healthReason,
          healthSinceMs: atMs,
          run: null,
          desired,
          available,
          insights: [],
          sortValue,
        }
      }),
    )
    const byId = new Map(listed.map((one) => [one.keyId, one]))
    const rows = collector
      .keyIds()
      .flatMap((keyId) => byId.get(keyId) ?? [])
      .map(({ keyId, key, state }): TrackedRow => {
        const step = { ...state.step, keyId, revision, atMs, sinceMs: atMs, healthSinceMs: atMs, insights: [] }
        return { ...state, keyId, key: Buffer.from(key), step }
      })
    return { ...collector.counts, rows, epoch, revision, atMs }
  }
}
