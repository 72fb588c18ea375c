import { interactiveWork, isLatestRun, type RunResult, seriesId } from '@/lib/core/cluster/runs'
import { groupBy } from '@/lib/core/groupBy'
import type { FailedRun, StatusStepRow } from '../../interfaces/workloads'

/** Finds the failures among the transitions of runs, and the successes that ended them (ADR 0095). */

export interface RunStep extends Pick<StatusStepRow, 'atMs' | 'status' | 'health' | 'run'> {
  readonly keyId: number
  readonly revision: bigint
  readonly kind: string
  readonly keyName: { readonly namespace: string | null; readonly name: string | null }
}

interface Outcome {
  readonly step: RunStep
  readonly series: string
  readonly result: RunResult
  leftMs: number | null
}

const hasFailed = ({ step }: Outcome) => step.health === 'Degraded'

/** The transitions of each key must be adjacent and in order. `countedFromMs` limits only the counts. */
export function failedRunsOf(steps: readonly RunStep[], countedFromMs: number): FailedRun[] {
  if (!steps.some(({ health }) => health === 'Degraded')) return []
  const bySeries = groupBy(outcomesOf(steps), ({ step, series }) =>
    seriesId(step.kind, step.keyName.namespace, { series, partOf: null }),
  )
  return [...bySeries.values()].flatMap((outcomes) => {
    const counted = outcomes.filter(({ result }) => result.endedMs > countedFromMs)
    const results = { failed: counted.filter(hasFailed).length, total: counted.length }
    const repairs = repairTimesOf(outcomes)
    return outcomes.filter(hasFailed).map((failure): FailedRun => {
      const { step, series, result, leftMs } = failure
      return {
        keyId: step.keyId,
        revision: step.revision,
        kind: step.kind,
        namespace: step.keyName.namespace,
        name: step.keyName.name ?? '',
        series,
        endedMs: result.endedMs,
        seenMs: step.atMs,
        leftMs,
        repairedMs: repairs.get(failure) ?? null,
        results,
      }
    })
  })
}

/** Returns when equal work that started later was first seen to have succeeded, for each failure that has such work. */
function repairTimesOf(outcomes: readonly Outcome[]): Map<Outcome, number> {
  const repairs = new Map<Outcome, number>()
  for (const equal of groupBy(outcomes, ({ result }) => result.work).values()) {
    const newestFirst = equal.sort(
      (a, b) => b.result.createdMs - a.result.createdMs || Number(b.step.revision - a.step.revision),
    )
    let laterMs = Number.POSITIVE_INFINITY
    for (const sameSecond of groupBy(newestFirst, ({ result }) => result.createdMs).values()) {
      // Among runs of one second, only a retry under the same name is known to be later.
      const retriedMs = new Map<number, number>()
      for (const outcome of sameSecond) {
        const { keyId, atMs } = outcome.step
        const repairedMs = Math.min(laterMs, retriedMs.get(keyId) ?? Number.POSITIVE_INFINITY)
        if (!hasFailed(outcome)) retriedMs.set(keyId, atMs)
        else if (Number.isFinite(repairedMs)) repairs.set(outcome, repairedMs)
      }
      for (const atMs of retriedMs.values()) laterMs = Math.min(laterMs, atMs)
    }
  }
  return repairs
}

function outcomesOf(steps: readonly RunStep[]): Outcome[] {
  const outcomes: Outcome[] = []
  for (const step of steps) {
    const { keyId, atMs, status, health, run } = step
    if (status === 'unrecorded') continue
    const last = outcomes.at(-1)?.step.keyId === keyId ? outcomes.at(-1) : undefined
    const result = health === 'Degraded' || health === 'Healthy' ? run?.result : undefined
    const isSame = last !== undefined && last.step.health === health && last.result.endedMs === result?.endedMs
    if (last !== undefined && !(isSame && isLatestRun(run))) last.leftMs ??= atMs
    if (isSame || !run || result === undefined || result.work === interactiveWork) continue
    outcomes.push({ step, series: run.series, result, leftMs: isLatestRun(run) ? null : atMs })
  }
  return outcomes
}
