import { displayDatabaseUrl } from '@/lib/config/server/databaseUrl'
import { AppError } from '@/lib/core/errors'
import type { Database } from '../database'

const probeLockId = 7_310_579_629

/**
 * Some PostgreSQL-compatible databases accept advisory locks but do not enforce them. Two collectors would silently
 * corrupt the history on such a database.
 */
export function checkAdvisoryLocks(url: string, open: () => Database): void {
  const [first, second] = [open(), open()]
  try {
    first.exec('BEGIN')
    first.prepare(`SELECT pg_advisory_xact_lock(${probeLockId})`).get()
    const taken = second.prepare(`SELECT pg_try_advisory_xact_lock(${probeLockId})`).get()?.[0]
    first.exec('ROLLBACK')
    if (taken === 0) return
    const why = 'the server does not enforce advisory locks, so concurrent collectors would corrupt the history'
    throw new AppError('BAD_SETTING', `DATABASE_URL: ${displayDatabaseUrl(url)} is not supported: ${why}.`, {
      subject: 'DATABASE_URL',
    })
  } finally {
    first.close()
    second.close()
  }
}
