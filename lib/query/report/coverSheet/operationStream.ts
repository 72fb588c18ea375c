import { type Change, candidatesOf } from '../../../contract'
import { operationPauseMs } from '../../../core/cluster/operations'
import { operationsIn } from '../../../format/changeEntries'

/**
 * Applies `operationsIn` to more changes than fit in memory. It only decides when to ask: the writes of a writer wait
 * until no later one can join them. Every change is in exactly one operation, and all of those have the same author.
 */

export interface Operation {
  readonly first: Change
  readonly last: Change
  readonly changes: number
  /** The changes whose author the audit log proves. */
  readonly exactChanges: number
}

interface Waiting {
  writes: Change[]
  untilMs: number
}

/** Operations are split by the times of requests, and the API server lets a request take this long. */
const requestMs = 60_000
/**
 * A writer that never pauses keeps only its newest writes, and a count of the earlier ones of their operation. A second
 * write of an object, which begins a new sync or command, is then noticed only among those.
 */
const defaultLimits = { waiting: 20_000, kept: 5_000 }

/** Equal for changes that the audit log credits to the same user, or leaves open between the same users. */
export function authorKeyOf({ by }: Change): string {
  const names = by === undefined ? [] : candidatesOf(by).map(({ user, actingAs }) => JSON.stringify([user, actingAs]))
  return `${by?.certainty === 'oneOf'} ${[...new Set(names)].sort()}`
}

export class OperationStream {
  readonly #waiting = new Map<string, Waiting>()
  /** A write that stands for itself and the earlier ones of its operation. */
  readonly #counted = new WeakMap<Change, Operation>()

  constructor(
    private readonly onOperation: (operation: Operation) => void,
    private readonly limits = defaultLimits,
  ) {}

  /** Takes the next changes, oldest first and with their `grouping`. Operations are reported in no particular order. */
  add(changes: readonly Change[]): void {
    for (const change of changes) this.#add(change)
    const last = changes.at(-1)
    // The earliest time is used, so that one wrong time cannot end every operation.
    if (last !== undefined) this.#endBefore(Math.min(...changes.map(({ at }) => Date.parse(at))), last.revision)
  }

  end(): void {
    this.#endBefore(Number.POSITIVE_INFINITY)
  }

  #add(change: Change): void {
    const { operation, drain } = change.grouping ?? {}
    // A cordon can belong to its command or to a drain, so the writes of both wait together.
    const writers = [operation?.writer, drain].flatMap((writer) => (writer ? `${writer} ${authorKeyOf(change)}` : []))
    if (writers.length === 0) {
      this.onOperation(this.#operationOf(change, []))
      return
    }
    const [waiting = { writes: [], untilMs: Number.NEGATIVE_INFINITY }] = writers.flatMap(
      (writer) => this.#waiting.get(writer) ?? [],
    )
    for (const writer of writers) this.#waiting.set(writer, waiting)
    const pauseMs = Math.max(operation ? operationPauseMs[operation.tool] : 0, drain ? operationPauseMs.drain : 0)
    // An operation that cannot pause ends with its revision, because backfilled changes can all have one time.
    if (pauseMs > 0) waiting.untilMs = Math.max(waiting.untilMs, Date.parse(change.at) + pauseMs + requestMs)
    if (waiting.writes.push(change) >= this.limits.waiting) this.#report(waiting, this.limits.kept)
  }

  #endBefore(atMs: number, openRevision?: string): void {
    for (const [writer, waiting] of this.#waiting) {
      if (waiting.untilMs >= atMs || (openRevision && waiting.writes.at(-1)?.revision === openRevision)) continue
      this.#waiting.delete(writer)
      this.#report(waiting, 0)
    }
  }

  /** Reports the operations that have none of the newest `kept` writes. */
  #report(waiting: Waiting, kept: number): void {
    const { writes } = waiting
    const operations = operationsIn(writes.toReversed()).map((newestFirst) => newestFirst.reverse())
    const joined = new Set(operations.flat())
    const newest = new Set(writes.slice(writes.length - kept))
    const left = new Set<Change>()
    for (const operation of [...operations, ...writes.filter((one) => !joined.has(one)).map((one) => [one])]) {
      const isOpen = operation.some((one) => newest.has(one))
      const ended = isOpen ? operation.slice(0, Math.max(1, operation.length - kept)) : operation
      const [first, ...others] = ended
      if (first === undefined) continue
      const sum = this.#operationOf(first, others)
      if (isOpen) {
        this.#counted.set(sum.last, sum)
        for (const write of operation.slice(ended.length - 1)) left.add(write)
      } else this.onOperation(sum)
    }
    waiting.writes = writes.filter((write) => left.has(write))
  }

  #operationOf(oldest: Change, later: readonly Change[]): Operation {
    const partOf = (change: Change): Operation =>
      this.#counted.get(change) ?? {
        first: change,
        last: change,
        changes: 1,
        exactChanges: change.by?.certainty === 'exact' ? 1 : 0,
      }
    return later.map(partOf).reduce(
      (sum, { last, changes, exactChanges }) => ({
        first: sum.first,
        last,
        changes: sum.changes + changes,
        exactChanges: sum.exactChanges + exactChanges,
      }),
      partOf(oldest),
    )
  }
}
