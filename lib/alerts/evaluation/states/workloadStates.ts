import { ScopeError } from '@/lib/core/errors'
import { needsAttention } from '@/lib/core/healthRule'
import { insightsAt, sentenceOf } from '@/lib/query/workloads/insightItems'
import { withRefusals } from '@/lib/query/workloads/refusals'
import type {
  ClusterRef,
  RecordReader,
  RolloutRow,
  StatusLane,
  StatusStepRow,
  StoredInsight,
  TrackedRole,
} from '@/lib/store'
import type { Measured } from '../measured'
import type { RecordedState, StateRange } from './state'

/**
 * The derived status of workloads or Nodes within one epoch. Their health is unknown during a gap, so a gap counts as
 * neither healthy nor unhealthy.
 */

interface Lanes {
  readonly fromMs: number
  readonly isRebuilding: boolean
  readonly lanes: readonly StatusLane[]
  readonly rollouts: ReadonlyMap<number, readonly RolloutRow[]>
  /** The known problems of each workload at the end of the range. */
  readonly insights: ReadonlyMap<number, readonly StoredInsight[]>
}

export const workloadUnconvergedSeconds: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, range) {
    const epochs = await lanesOf(reader, cluster, 'workload', range)
    return ({ nowMs }) =>
      troubledAt(epochs, nowMs).map(({ lane, step, insights }) => ({
        labels: labelsOf(lane),
        value: Math.max(0, (nowMs - step.healthSinceMs) / 1000),
        details: { message: deepestOf(insights, nowMs) ?? wordsOf(step.health, step.healthReason) },
      }))
  },
}

/** Is 1 from the failure of the newest rollout until the workload is Current again or a newer rollout starts. */
export const rolloutFailed: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, range) {
    const epochs = await lanesOf(reader, cluster, 'workload', range)
    return ({ nowMs }) =>
      troubledAt(epochs, nowMs).flatMap(({ lane, rollouts }) => {
        const last = rollouts.findLast(
          ({ startedMs, cause }) => startedMs <= nowMs && cause !== 'baseline' && cause !== 'run',
        )
        if (last?.outcome !== 'failed' || last.endedMs === null || last.endedMs > nowMs) return []
        const why = last.failures.at(-1)
        const message = why === undefined ? '' : [why.reason, why.message].filter((word) => word !== null).join(': ')
        return [{ labels: labelsOf(lane), value: 1, details: { message } }]
      })
  },
}

export const nodeNotReady: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, range) {
    const epochs = await lanesOf(reader, cluster, 'node', range)
    return ({ nowMs }): Measured[] =>
      troubledAt(epochs, nowMs).map(({ lane, step }) => ({
        labels: { name: lane.name },
        value: 1,
        details: { message: wordsOf(step.status, step.reason) },
      }))
  },
}

async function lanesOf(
  reader: RecordReader,
  cluster: ClusterRef,
  role: TrackedRole,
  { fromMs, toMs, isNow = false }: StateRange,
): Promise<Lanes[]> {
  const found: Lanes[] = []
  const row = await reader.cluster(cluster.name)
  for (const { epoch, firstMs: toldMs, storedRevision } of row?.epochs ?? []) {
    const firstMs = toldMs !== null && isNow ? Math.min(toldMs, fromMs) : toldMs
    if (firstMs === null || firstMs > toMs) continue
    const to = isNow ? storedRevision : await reader.revisionAt(cluster, epoch, toMs)
    if (to === null) continue
    const from = (await reader.revisionAt(cluster, epoch, fromMs)) ?? 0n
    const told = await reader.statusSteps(cluster, epoch, role, { from, to })
    const lanes = isNow
      ? told.map((lane) => ({ ...lane, steps: lane.steps.map((step) => notAfter(step, fromMs)) }))
      : told
    const troubled = lanes.filter(({ steps }) => steps.some(isTrouble)).map(({ keyId }) => keyId)
    const rollouts = new Map<number, RolloutRow[]>()
    for (const rollout of role === 'node' ? [] : await reader.rollouts(cluster, epoch, troubled, to)) {
      const known = rollouts.get(rollout.keyId)
      if (known === undefined) rollouts.set(rollout.keyId, [rollout])
      else known.push(rollout)
    }
    const tracked = isNow && troubled.length > 0 ? await reader.trackedAt(cluster, epoch, to, role) : []
    const inTrouble = tracked.filter(({ keyId }) => troubled.includes(keyId))
    const explained =
      row === null ? [] : await withRefusals(reader, row, { epoch, revision: to, atMs: toMs }, inTrouble)
    const insights = new Map(explained.map(({ keyId, step }) => [keyId, step.insights]))
    found.push({ fromMs: firstMs, lanes, rollouts, insights, isRebuilding: await reader.isRebuilding(cluster, epoch) })
  }
  return found
}

function notAfter(step: StatusStepRow, nowMs: number): StatusStepRow {
  return step.atMs > nowMs
    ? {
        ...step,
        atMs: nowMs,
        sinceMs: Math.min(step.sinceMs, nowMs),
        healthSinceMs: Math.min(step.healthSinceMs, nowMs),
      }
    : step
}

function troubledAt(epochs: readonly Lanes[], nowMs: number) {
  const epoch = epochs.findLast(({ fromMs }) => fromMs <= nowMs)
  // The derived state is stale during a rebuild. A rule that throws keeps its open alerts and opens no new ones.
  if (epoch?.isRebuilding)
    throw new ScopeError('NOT_COVERED', 'Workload history is being reprocessed. This rule continues afterwards.')
  return (epoch?.lanes ?? []).flatMap((lane) => {
    const step = lane.steps.findLast(({ atMs }) => atMs <= nowMs)
    return step !== undefined && isTrouble(step)
      ? [
          {
            lane,
            step,
            rollouts: epoch?.rollouts.get(lane.keyId) ?? [],
            insights: epoch?.insights.get(lane.keyId) ?? [],
          },
        ]
      : []
  })
}

/** An unrecognized status is no evidence of a problem, but an unreadable object is. */
function isTrouble({ status, health }: StatusStepRow): boolean {
  return needsAttention(health) || status === 'Unknown'
}

function labelsOf({ kind, namespace, name }: StatusLane): Record<string, string> {
  return { kind, ...(namespace === null ? {} : { namespace }), name }
}

/** Returns the most specific known cause, such as "Its pods cannot be created: …", or null if there is none. */
function deepestOf(insights: readonly StoredInsight[], nowMs: number): string | null {
  const known = insightsAt(insights, nowMs).filter(({ kind }) => kind !== 'Flapping' && kind !== 'StaleConfig')
  const first = known.find(({ kind }) => kind === 'PodsRefused') ?? known[0]
  return first === undefined ? null : sentenceOf(first)
}

const wordsOf = (state: string, reason: string | null) =>
  reason === null || reason === state ? state : `${state}: ${reason}`
