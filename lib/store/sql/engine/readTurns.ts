import { AppError } from '@/lib/core/errors'

/** Lets another thread stop the read that this thread is running. */

let flag: Int32Array | null = null

export function cancelReadsThrough(shared: Int32Array): void {
  flag = shared
}

export const isCancelled = (): boolean => flag !== null && Atomics.load(flag, 0) === 1

export function throwIfCancelled(): void {
  if (isCancelled()) throw new AppError('UNREACHABLE', 'The query was cancelled.')
}
