import type { AnswerOf, InputOf, WorkloadGroup } from '../../contract'
import type { RolloutRow, StatusStepRow } from '../../store/workloadStore'
import { timeOf } from '../common/instant'
import { clusterOf, type Scope } from '../common/scope'
import { shownStatus } from './items'
import { countsOf } from './list'
import { replicaTotals } from './replicaTotals'
import { convergedBy, percentilesOf, rolloutsBy } from './rolloutSpans'
import { type Span, spanOf } from './span'
import { steppedPoints } from './steppedPoints'

/** Roll-ups by namespace or kind: how many workloads are not Current, over time, and how long rollouts take. */

interface Tally {
  readonly label: string | null
  readonly statuses: WorkloadStatusAtEnd[]
  /** [time, +1 or -1] each time that a workload leaves Current or comes back. */
  readonly moves: [number, 1 | -1][]
  readonly rollouts: RolloutRow[]
}
type WorkloadStatusAtEnd = ReturnType<typeof shownStatus>

export async function workloadSummary(
  scope: Scope,
  input: InputOf<'workloadSummary'>,
): Promise<AnswerOf<'workloadSummary'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const span = await spanOf(scope, cluster, input)
  const { reader } = scope
  const lanes = await reader.statusSteps(cluster, span.epoch, 'workload', { from: span.from, to: span.to })
  const rollouts = await reader.rolloutsWithin(cluster, span.epoch, { from: span.from, to: span.to })
  const all: Tally = emptyTally(null)
  const groups = new Map<string | null, Tally>()
  const labelOf = new Map<number, string | null>()
  for (const lane of lanes) {
    const label = input.by === 'kind' ? lane.kind : lane.namespace
    labelOf.set(lane.keyId, label)
    const tally = groups.get(label) ?? emptyTally(label)
    groups.set(label, tally)
    for (const into of [all, tally]) count(into, lane.steps, span)
  }
  for (const row of rolloutsBy(rollouts, span.to)) {
    const label = labelOf.get(row.keyId)
    if (label === undefined) continue
    all.rollouts.push(row)
    groups.get(label)?.rollouts.push(row)
  }
  const { label: _, ...whole } = groupOf(all, span)
  return {
    revision: String(span.to),
    at: timeOf(span.toMs),
    derivedThrough: String((await reader.derivedThrough(cluster, span.epoch)) ?? 0n),
    cluster: whole,
    replicas: replicaTotals(lanes, span),
    groups: [...groups.values()]
      .map((tally) => groupOf(tally, span))
      .sort((a, b) => notCurrent(b) - notCurrent(a) || order(a.label ?? '', b.label ?? '')),
  }
}

const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0)
const notCurrent = ({ counts }: Pick<WorkloadGroup, 'counts'>) => counts.total - counts.Current

function emptyTally(label: string | null): Tally {
  return { label, statuses: [], moves: [], rollouts: [] }
}

/** A workload that is not there, or of which nothing is recorded, is not counted as not Current. */
function count(into: Tally, steps: readonly StatusStepRow[], span: Span): void {
  let bad = false
  for (const step of steps) {
    const isBad = step.status !== 'Current' && step.status !== 'gone' && step.status !== 'unrecorded'
    if (isBad !== bad) into.moves.push([Math.max(span.fromMs, step.atMs), isBad ? 1 : -1])
    bad = isBad
  }
  const last = steps.at(-1)
  if (last !== undefined && last.status !== 'gone' && last.status !== 'unrecorded') {
    into.statuses.push(shownStatus(last.status))
  }
}

function groupOf({ label, statuses, moves, rollouts }: Tally, span: Span): WorkloadGroup {
  const outcomes = { 'in-progress': 0, converged: 0, superseded: 0, failed: 0, 'rolled-back': 0, deleted: 0 }
  for (const { outcome } of rollouts) outcomes[outcome]++
  return {
    label,
    counts: countsOf(statuses),
    notCurrent: steppedPoints(moves, span, Math.max),
    converge: percentilesOf(convergedBy(rollouts, span.to)),
    outcomes,
  }
}
