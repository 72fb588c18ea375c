import type { DatabaseErrorKind } from '../databaseError'

/**
 * True for a network error, a shutdown and a terminated session. System errors such as EPIPE and EPERM have five
 * characters like an SQLSTATE, but no SQLSTATE starts with E.
 */
export const isConnectionLost = (code: string): boolean => !/^[0-9A-Z]{5}$/.test(code) || /^(E|08|57P|25P03)/.test(code)

/** Replaces the SQLSTATE if the coordinator responds but a Citus worker does not. PostgreSQL does not use this code. */
export const workerUnavailable = '58W01'

export class PostgresError extends Error {
  constructor(
    message: string,
    readonly code: string,
    sql: string | null,
  ) {
    super(sql === null ? message : `${message} (${sql.slice(0, 200)})`)
  }

  /** `code` is an SQLSTATE, or the code of a network error, which counts as unavailable. */
  get databaseErrorKind(): DatabaseErrorKind {
    if (/^(55P03|57014|40001|40P01)$/.test(this.code)) return 'busy'
    if (this.code.startsWith('23')) return 'constraint'
    if (this.code === '53100') return 'full'
    if (this.code === '25006') return 'read-only'
    return isConnectionLost(this.code) || /^(28|3D|53)/.test(this.code) ? 'unavailable' : 'other'
  }
}
