export class PostgresError extends Error {
  constructor(
    message: string,
    readonly code: string,
    sql: string | null,
  ) {
    super(sql === null ? message : `${message} (${sql.slice(0, 200)})`)
  }

  /** As SQLite calls it, whose names the store knows. */
  get sqliteCodeName(): string {
    if (/^(55P03|57014|40001|40P01)$/.test(this.code)) return 'SQLITE_BUSY'
    if (this.code.startsWith('23')) return 'SQLITE_CONSTRAINT'
    if (this.code === '53100') return 'SQLITE_FULL'
    if (this.code === '25006') return 'SQLITE_READONLY'
    return /^[0-9A-Z]{5}$/.test(this.code) && !/^(08|57P|25P03|28|3D|53|EPIPE)/.test(this.code)
      ? 'SQLITE_ERROR'
      : 'SQLITE_CANTOPEN'
  }
}
