import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { databasePath, openForReading } from '@/lib/store/sql/engine/openDatabase'
import { scopedToCluster } from '../../support/history/databaseTables'
import { testDatabase } from './testDatabase'

const kinds = { Int: 'integer', BigInt: 'integer', Float: 'real', String: 'text', Bytes: 'bytes', Boolean: 'boolean' }
const sqlKinds = { int: 'integer', 'real|double': 'real', text: 'text', 'blob|bytea': 'bytes', bool: 'boolean' }

function prismaColumns(): string[] {
  const schema = readFileSync('prisma/sqlite/schema.prisma', 'utf8')
  return [...schema.matchAll(/^model (\w+) \{(.*?)^\}/gms)].flatMap(([, model, body]) => {
    const table = /@@map\("(\w+)"\)/.exec(body)?.[1] ?? model
    return [...body.matchAll(/^ {2}(\w+) +(Int|BigInt|Float|String|Bytes|Boolean)\b(\??)(.*)/gm)].map(
      ([, name, type, optional, rest]) =>
        `${table}.${/@map\("(\w+)"\)/.exec(rest)?.[1] ?? name} ${kinds[type]}${optional}`,
    )
  })
}

const columnsSql = {
  sqlite: `SELECT t.name, c.name, c.type, NOT (c."notnull" OR c.pk) FROM sqlite_master AS t, pragma_table_xinfo(t.name) AS c
           WHERE t.type = 'table' AND c.hidden = 0`,
  postgresql: `SELECT table_name::text, column_name::text, data_type::text, is_nullable = 'YES' FROM information_schema.columns
               WHERE table_schema = current_schema() AND is_generated = 'NEVER'`,
}

it('creates exactly the columns of the Prisma schema with the migrations', async () => {
  const db = openForReading(databasePath((await testDatabase()).databaseUrl))
  onTestFinished(() => db.close())
  const columns = [db, scopedToCluster(db)]
    .flatMap((part) => part.prepare(columnsSql[db.engine]).all())
    .filter(([table]) => !/^(_|sqlite_|citus_)/.test(String(table)))
    .map(([table, name, type, optional]) => {
      const kind = Object.entries(sqlKinds).find(([pattern]) => new RegExp(pattern, 'i').test(String(type)))?.[1]
      return `${table}.${name} ${kind}${optional ? '?' : ''}`
    })
  expect([...new Set(columns)].sort()).toEqual(prismaColumns().sort())
})
