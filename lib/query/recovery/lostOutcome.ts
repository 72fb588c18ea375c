import type { LostOutcome } from '../../contract'

/** Decides what the export does with a key that differs since a restore. In each table, the first match applies. */

export interface Verdict {
  readonly outcome: LostOutcome
  readonly reason: string | null
}

/** `nothingLost` leaves the key out, because the restore did not lose its last write. */
export const nothingLost = 'nothingLost'
type Decision = Verdict | typeof nothingLost

/** What is known without reading a value. */
export interface KeyFacts {
  /** Whether the old epoch wrote or deleted the key after the restored revision. */
  readonly changedAfterBackup: boolean
  /** Whether both epochs record the key. */
  readonly isInScope: boolean
  readonly isPruned: boolean
  readonly isControlPlaneState: boolean
}

export interface ValueFacts {
  readonly existedBefore: boolean
  readonly existsNow: boolean
  /** Whether the key has the content now that it had before the restore. */
  readonly isAsBefore: boolean
  /** Whether the lost writes cancel out, or changed only an object's status. */
  readonly cancelsOut: boolean
  /** Whether the key is still as the restore left it. */
  readonly isUntouched: boolean
  /** Why the export cannot or need not repeat the write. */
  readonly obstacle: Verdict | null
}

type Table<Facts> = readonly (readonly [
  applies: (facts: Facts) => boolean,
  Decision | ((facts: Facts) => Decision | null),
])[]

const verdict = (outcome: LostOutcome, reason: string | null = null): Verdict => ({ outcome, reason })

const byKey: Table<KeyFacts> = [
  [(key) => !key.changedAfterBackup, nothingLost],
  [(key) => !key.isInScope, verdict('unavailable', 'outside the recorded scope now')],
  [(key) => key.isPruned, verdict('unavailable', 'removed by retention')],
  [(key) => key.isControlPlaneState, verdict('automatic', 'the control plane maintains it')],
]

const byValue: Table<ValueFacts> = [
  [(key) => key.isAsBefore || key.cancelsOut, nothingLost],
  [(key) => key.obstacle?.outcome === 'automatic', (key) => key.obstacle],
  [(key) => !key.isUntouched && key.existsNow, verdict('conflict', 'written again after the restore')],
  [(key) => !key.isUntouched, verdict('conflict', 'deleted after the restore')],
  [(key) => key.obstacle !== null, (key) => key.obstacle],
  [(key) => !key.existedBefore, verdict('delete')],
  [(key) => !key.existsNow, verdict('create')],
]

function decide<Facts>(table: Table<Facts>, facts: Facts): Decision | null {
  const [, decision = null] = table.find(([applies]) => applies(facts)) ?? []
  return typeof decision === 'function' ? decision(facts) : decision
}

/** Returns null if the values must decide. */
export const decideByKey = (facts: KeyFacts) => decide(byKey, facts)

export const decideByValue = (facts: ValueFacts) => decide(byValue, facts) ?? verdict('revert')
