import { shownDatabase } from '@/lib/config/databaseUrl'
import { ScopeError } from '@/lib/core/errors'
import type { Database } from '../database'

/** Of no other use. */
const triedLock = 7_310_579_629

/**
 * Some databases that speak PostgreSQL's language accept the locks that keep writers apart, and hold nothing. Two
 * collectors over one of them would damage the record without a word.
 */
export function refuseWithoutLocks(url: string, open: () => Database): void {
  const [first, second] = [open(), open()]
  try {
    first.exec('BEGIN')
    first.prepare(`SELECT pg_advisory_xact_lock(${triedLock})`).get()
    const taken = second.prepare(`SELECT pg_try_advisory_xact_lock(${triedLock})`).get()?.[0]
    first.exec('ROLLBACK')
    if (taken === 0) return
    const why = 'the server does not enforce advisory locks, so concurrent collectors would corrupt the history'
    throw new ScopeError('BAD_SETTING', `DATABASE_URL: ${shownDatabase(url)} is not supported: ${why}.`, {
      subject: 'DATABASE_URL',
    })
  } finally {
    first.close()
    second.close()
  }
}
