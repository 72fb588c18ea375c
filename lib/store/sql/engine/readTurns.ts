import { AppError } from '@/lib/core/errors'

/**
 * Shares a thread between reads, and lets another thread cancel each of them (ADR 0033). A read runs in turns, which
 * end when it calls `nextTurn`. The read that has used the least time goes next, so a scan cannot hold up a quick read.
 */

interface Read {
  /** The index of the read's cancellation flag. */
  readonly seat: number
  usedMs: number
}

/** The number of reads that can share a thread. They have the seats from 1. Seat 0 is for a call that runs alone. */
export const sharedSeats = 32
/** A turn that has waited this long goes first, so that a stream of quick reads cannot starve a scan. */
const maxWaitMs = 1_000

/** The shared array has each seat's cancellation flag, and then the start of the running turn, or 0. */
const turnIndex = sharedSeats + 1
export const createTurnFlags = () =>
  new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT * (turnIndex + 1)))
/** All threads share this clock. It wraps around at 32 bits, and is never 0. */
const sharedMs = () => Number(process.hrtime.bigint() / 1_000_000n) | 1

/** Returns how long the thread with these flags has been in its current turn. */
export function turnMsOf(shared: Int32Array): number {
  const startedMs = Atomics.load(shared, turnIndex)
  return startedMs === 0 ? 0 : (sharedMs() - startedMs) | 0
}

let flags: Int32Array | null = null
let current: Read | null = null
let isScheduled = false
const waiting: { readonly read: Read; readonly sinceMs: number; resume(): void }[] = []

export function cancelReadsThrough(shared: Int32Array): void {
  flags = shared
}

export const isCancelled = (): boolean => flags !== null && Atomics.load(flags, current?.seat ?? 0) === 1

export function throwIfCancelled(): void {
  if (isCancelled()) throw new AppError('UNREACHABLE', 'The query was cancelled.')
}

/** Resolves when a new read may start. */
export const firstTurn = (seat: number): Promise<void> => turnOf({ seat, usedMs: 0 })

/** A long read awaits this between its batches. Outside a shared thread, it only yields to the event loop. */
export const nextTurn = (): Promise<unknown> => (current === null ? new Promise(setImmediate) : turnOf(current))

/** Waits for the work of another read, even if that fails, and continues in a turn of this read. */
export async function turnAfter(work: Promise<unknown>): Promise<void> {
  const read = current
  await work.catch(() => undefined)
  if (read !== null) await turnOf(read)
}

function turnOf(read: Read): Promise<void> {
  return new Promise((resume) => {
    waiting.push({ read, sinceMs: performance.now(), resume })
    schedule()
  })
}

/**
 * Node.js runs all microtasks between two immediates, so exactly one read's code runs between these two.
 * AsyncLocalStorage could track the read too, but it would slow down every promise of a scan.
 */
function schedule(): void {
  if (isScheduled || waiting.length === 0) return
  isScheduled = true
  let startedMs = 0
  setImmediate(() => {
    startedMs = performance.now()
    const turn =
      waiting.find(({ sinceMs }) => startedMs - sinceMs > maxWaitMs) ??
      waiting.reduce((least, one) => (one.read.usedMs < least.read.usedMs ? one : least))
    waiting.splice(waiting.indexOf(turn), 1)
    current = turn.read
    if (flags !== null) Atomics.store(flags, turnIndex, sharedMs())
    turn.resume()
  })
  setImmediate(() => {
    if (current !== null) current.usedMs += performance.now() - startedMs
    current = null
    if (flags !== null) Atomics.store(flags, turnIndex, 0)
    isScheduled = false
    schedule()
  })
}
