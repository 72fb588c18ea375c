import { AppError } from '@/lib/core/errors'
import { databaseErrorKindOf } from './engine/databaseError'

/**
 * Whether the read of a stored row failed because of the row's content. The other failures are those of the database and
 * a cancellation, and say nothing about the row.
 */
export const isCorruption = (error: unknown): boolean =>
  error instanceof AppError ? error.code === 'INTERNAL' : databaseErrorKindOf(error) === null
