/** The class of a database error, which is the same for both engines. */
export type DatabaseErrorKind =
  'busy' | 'constraint' | 'corrupt' | 'full' | 'io' | 'read-only' | 'unavailable' | 'other'

/** Only primary result codes are listed, because the driver does not report extended ones. */
const sqliteKinds: Readonly<Record<string, DatabaseErrorKind>> = {
  SQLITE_BUSY: 'busy',
  SQLITE_CONSTRAINT: 'constraint',
  SQLITE_CORRUPT: 'corrupt',
  SQLITE_NOTADB: 'corrupt',
  SQLITE_FULL: 'full',
  SQLITE_IOERR: 'io',
  SQLITE_READONLY: 'read-only',
  SQLITE_PERM: 'read-only',
  SQLITE_AUTH: 'read-only',
  SQLITE_CANTOPEN: 'unavailable',
}

/**
 * Returns null if the error does not come from a database. It reads properties instead of testing classes, because an
 * error loses its class when it crosses threads.
 */
export function databaseErrorKindOf(error: unknown): DatabaseErrorKind | null {
  if (!(error instanceof Error)) return null
  const { databaseErrorKind, sqliteCodeName } = error as {
    databaseErrorKind?: DatabaseErrorKind | null
    sqliteCodeName?: unknown
  }
  return databaseErrorKind ?? (typeof sqliteCodeName === 'string' ? (sqliteKinds[sqliteCodeName] ?? 'other') : null)
}
