import { existsSync } from 'node:fs'
import { ScopeError } from '../../core/errors'

/** The database that the settings name. Rejects where none has been made yet: asking must not make one. */
export function recordFile(databaseUrl: string): string {
  // Whoever opens a server's database finds out.
  if (!databaseUrl.startsWith('file:')) return databaseUrl
  const path = databaseUrl.slice('file:'.length)
  if (existsSync(path)) return path
  throw new ScopeError(
    'BAD_SETTING',
    `No database exists at ${path}. Set DATABASE_URL, or use --server URL to query a running etcdscope.`,
    { subject: 'DATABASE_URL' },
  )
}
