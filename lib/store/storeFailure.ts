import { AppError, isTransient } from '../core/errors'
import { databaseErrorKindOf } from './sql/engine/databaseError'

/** For `catch`, where work goes on without the database. It returns null if that has failed, and throws any other error. */
export function nullIfStoreFails(error: unknown): null {
  const isUnwritable = error instanceof AppError && error.code === 'STORE_UNWRITABLE'
  if (isUnwritable || isTransient(error) || databaseErrorKindOf(error) !== null) return null
  throw error
}
