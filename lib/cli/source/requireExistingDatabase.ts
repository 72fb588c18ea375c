import { existsSync } from 'node:fs'
import { AppError } from '../../core/errors'

/** Returns the SQLite path or the PostgreSQL URL. Throws if the file is missing, so that no query creates it. */
export function requireExistingDatabase(databaseUrl: string): string {
  // A missing PostgreSQL database is reported when it is opened.
  if (!databaseUrl.startsWith('file:')) return databaseUrl
  const path = databaseUrl.slice('file:'.length)
  if (existsSync(path)) return path
  const message = `No database exists at ${path}. Set DATABASE_URL, or use --server URL to query a running etcdscope.`
  throw new AppError('BAD_SETTING', message, { subject: 'DATABASE_URL', detail: { isMissing: true } })
}
