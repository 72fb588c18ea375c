import type { DatabaseErrorKind } from '../databaseError'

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
    return /^[0-9A-Z]{5}$/.test(this.code) && !/^(08|57P|25P03|28|3D|53|EPIPE)/.test(this.code)
      ? 'other'
      : 'unavailable'
  }
}
