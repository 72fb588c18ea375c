import type { Desired } from '../kubernetes/kinds/facts'
import type { RolloutFailure, RolloutRow, StoredCause } from '../store'

/**
 * Tracks the rollouts of one workload. A change of the pod template or replica count starts a rollout. The rollout ends
 * when the workload converges, fails, is deleted or starts another one. Invariant: at most one rollout is open.
 */

const maxFailures = 50

export interface RevisionTime {
  readonly revision: bigint
  readonly atMs: number
}

type OpenRollout = { -readonly [name in keyof RolloutRow]: RolloutRow[name] } & {
  failures: RolloutFailure[]
  replacedAt: bigint[]
}

export class RolloutTracker {
  readonly #keyId: number
  readonly #templates: Set<number>
  #open: OpenRollout | null
  /** True if the open rollout spans a gap in history, so its duration is unknown. */
  #interrupted = false

  constructor(keyId: number, known: { templates: Iterable<number>; open: RolloutRow | null }) {
    this.#keyId = keyId
    this.#templates = new Set(known.templates)
    this.#open = known.open === null ? null : copyRow(known.open)
  }

  get open(): RolloutRow | null {
    return this.#open
  }

  interrupt(): void {
    this.#interrupted = true
  }

  /** Records the template of a workload when it is first seen, so that a later rollback to it is recognized. */
  baseline(desired: Desired, at: RevisionTime): RolloutRow[] {
    if (desired.template === null || this.#templates.has(desired.template)) return []
    this.#templates.add(desired.template)
    return [
      { ...this.#row(desired, at, 'baseline'), outcome: 'converged', endedRevision: at.revision, endedMs: at.atMs },
    ]
  }

  /** Handles a new generation or a new workload. Returns the rows of the rollout that ends and the one that begins. */
  begin(before: Desired | null, desired: Desired, at: RevisionTime): RolloutRow[] {
    // A Deployment also increments its generation when an annotation changes.
    if (before !== null && isSameDesiredState(before, desired)) return []
    const cause = this.#causeOf(before, desired)
    // Other spec changes replace no Pods, so an open rollout continues. Without a template, every change counts.
    if (cause === 'other' && desired.template !== null) return []
    // An autoscaler often scales during a release, which goes on regardless.
    if (cause === 'scale' && this.#open !== null && this.#open.cause !== 'scale') return []
    const rows = this.end(cause === 'rollback' ? 'rolled-back' : 'superseded', at)
    if (desired.template !== null) this.#templates.add(desired.template)
    this.#interrupted = false
    this.#open = copyRow(this.#row(desired, at, cause))
    rows.push(copyRow(this.#open))
    return rows
  }

  end(outcome: 'converged' | 'failed' | 'superseded' | 'rolled-back' | 'deleted', at: RevisionTime): RolloutRow[] {
    const open = this.#open
    if (open === null) return []
    this.#open = null
    const converged = outcome === 'converged' && !this.#interrupted
    return [
      {
        ...open,
        outcome,
        endedRevision: at.revision,
        endedMs: at.atMs,
        convergedMs: converged ? Math.max(0, at.atMs - open.startedMs) : null,
      },
    ]
  }

  /** Records the deletion of a Pod that existed when the rollout started. */
  podDeleted(createRevision: bigint, { revision }: RevisionTime): RolloutRow[] {
    if (this.#open === null || createRevision > this.#open.fromRevision) return []
    this.#open.replacedAt.push(revision)
    return [copyRow(this.#open)]
  }

  /** Records each failure reason once per object. */
  failed(failure: RolloutFailure): RolloutRow[] {
    const open = this.#open
    if (open === null || open.failures.length >= maxFailures) return []
    if (open.failures.some((one) => one.keyId === failure.keyId && one.reason === failure.reason)) return []
    open.failures.push(failure)
    return [copyRow(open)]
  }

  #causeOf(before: Desired | null, desired: Desired): StoredCause {
    if (before === null) return 'create'
    if (desired.template !== before.template) {
      return desired.template !== null && this.#templates.has(desired.template) ? 'rollback' : 'template'
    }
    return desired.rest === before.rest && desired.replicas !== before.replicas ? 'scale' : 'other'
  }

  #row(desired: Desired, at: RevisionTime, cause: StoredCause): RolloutRow {
    return {
      keyId: this.#keyId,
      fromRevision: at.revision,
      generation: desired.generation,
      startedMs: at.atMs,
      cause,
      outcome: 'in-progress',
      endedRevision: null,
      endedMs: null,
      convergedMs: null,
      replacedAt: [],
      template: desired.template,
      failures: [],
    }
  }
}

function isSameDesiredState(before: Desired, now: Desired): boolean {
  return before.template === now.template && before.replicas === now.replicas && before.rest === now.rest
}

function copyRow(row: RolloutRow): OpenRollout {
  return { ...row, failures: [...row.failures], replacedAt: [...row.replacedAt] }
}
