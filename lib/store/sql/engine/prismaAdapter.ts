import {
  type ArgType,
  ColumnTypeEnum,
  type SqlDriverAdapter,
  type SqlDriverAdapterFactory,
  type SqlQuery,
  type SqlResultSet,
} from '@prisma/driver-adapter-utils'
import type { Cell } from './database'
import { openForReading } from './openDatabase'
import { createStatements } from './statements'

/**
 * Lets Prisma read through this store's engine, on a connection of its own. It only reads, and knows the kinds of
 * columns that the schema has; anything else is refused by name.
 */
export function createPrismaAdapter(path: string): SqlDriverAdapterFactory {
  return { provider, adapterName, connect: async () => connect(path) }
}

const provider = 'sqlite'
const adapterName = 'etcdscope'

function connect(path: string): SqlDriverAdapter {
  const db = openForReading(path)
  const statements = createStatements(db)
  return {
    provider,
    adapterName,
    async queryRaw({ sql, args, argTypes }: SqlQuery): Promise<SqlResultSet> {
      const statement = statements.big(sql)
      const columns = statement.columns()
      const rows = statement.all(...args.map((value, at) => boundOf(value, argTypes[at])))
      return {
        columnNames: columns.map(({ name }) => name),
        columnTypes: columns.map(({ type }) => columnTypeOf(type)),
        rows: rows.map((row) => row.map(resultOf)),
      }
    },
    executeRaw: refuse,
    executeScript: refuse,
    startTransaction: refuse,
    dispose: async () => db.close(),
  }
}

function refuse(): Promise<never> {
  return Promise.reject(new TypeError('The Prisma adapter is read-only. Use the store writers to write.'))
}

/** Prisma gives whole numbers as text where a double might not hold them. */
function boundOf(value: unknown, type: ArgType | undefined): unknown {
  if (typeof value === 'boolean') return value ? 1 : 0
  const isWhole = type?.scalarType === 'int' || type?.scalarType === 'bigint'
  return typeof value === 'string' && isWhole ? BigInt(value) : value
}

const columnTypes = {
  INTEGER: ColumnTypeEnum.Int32,
  BIGINT: ColumnTypeEnum.Int64,
  BOOLEAN: ColumnTypeEnum.Boolean,
  REAL: ColumnTypeEnum.Double,
  TEXT: ColumnTypeEnum.Text,
  BLOB: ColumnTypeEnum.Bytes,
} as const

/** An expression has no declared type; Prisma's own are counts. */
function columnTypeOf(declared: string | null) {
  if (declared === null) return ColumnTypeEnum.Int64
  const found = Object.entries(columnTypes).find(([name]) => name === declared.toUpperCase())
  if (found === undefined) throw new TypeError(`The Prisma adapter does not support the column type ${declared}.`)
  return found[1]
}

/** As text where a double would lose digits, which Prisma reads again. */
function resultOf(cell: Cell): unknown {
  if (typeof cell !== 'bigint') return cell
  const number = Number(cell)
  return Number.isSafeInteger(number) ? number : String(cell)
}
