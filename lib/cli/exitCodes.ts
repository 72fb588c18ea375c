import { AppError } from '../core/errors'

/** The default exit codes. A command documents other meanings in the `exitCodes` of its spec. */
export const exitCodes = { done: 0, failure: 1, usageError: 2, notFound: 3 } as const

export const exitCodeDescriptions: Readonly<Record<number, string>> = {
  [exitCodes.done]: 'success',
  [exitCodes.failure]: 'configuration, database or server error',
  [exitCodes.usageError]: 'invalid command, option or value',
  [exitCodes.notFound]: 'not found, or not recorded at the requested time',
}

export function exitCodeOf(error: unknown, failureCode: number): number {
  if (!(error instanceof AppError)) return failureCode
  if (error.code === 'BAD_REQUEST') return exitCodes.usageError
  return error.code === 'NOT_FOUND' || error.code === 'NOT_COVERED' ? exitCodes.notFound : failureCode
}
