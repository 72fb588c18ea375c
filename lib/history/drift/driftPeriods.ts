import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRow } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import type { Scope } from '../common/scope'
import { findDrift } from './driftIndex'
import type { DriftScope } from './driftScope'
import { laterWrites } from './editOutcome'
import { type EditInEffect, editsInEffect } from './editsInEffect'
import { ObjectReplay } from './objectReplay'

/** The past drift of the current epoch, for a backtest. */

export interface DriftPeriod extends TimeSpan {
  /** Of one object. */
  readonly edits: readonly EditInEffect[]
}

/** Beyond this many writes after an object's first hand edit, a drift ends with the next hand edit or the last write. */
const maxWrites = 200

export async function driftPeriods(given: Scope, cluster: ClusterRow): Promise<DriftPeriod[]> {
  const { scope, verdicts } = await findDrift(given, cluster)
  const edited = verdicts.filter(({ sourceNames }) => sourceNames !== undefined)
  return (await mapInBatches(edited, ({ key }) => periodsOf(scope, key))).flat()
}

async function periodsOf(scope: DriftScope, key: Uint8Array): Promise<DriftPeriod[]> {
  const { handWrites, isUndecided } = await new ObjectReplay(scope, key).run()
  const [first = 0n] = handWrites
  const replay = new ObjectReplay(scope, key)
  const steps: { fromMs: number; edits: EditInEffect[] }[] = []
  for await (const { atMs } of replay.steps(await laterWrites(scope, key, first, maxWrites))) {
    const edits = editsInEffect(replay).filter(({ op }) => op !== 'delete' || !isUndecided)
    steps.push({ fromMs: Math.max(atMs, steps.at(-1)?.fromMs ?? 0), edits })
  }
  return steps
    .map((step, at) => ({ ...step, toMs: steps[at + 1]?.fromMs ?? Number.POSITIVE_INFINITY }))
    .filter(({ edits, fromMs, toMs }) => edits.length > 0 && fromMs < toMs)
}
