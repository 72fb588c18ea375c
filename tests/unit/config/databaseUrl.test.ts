import { describe, expect, it } from 'vitest'
import { displayDatabaseUrl, resolveDatabaseUrl } from '@/lib/config/server/databaseUrl'

const directories = { cwd: '/work', dataDir: '/data' }

describe('PostgreSQL URLs', () => {
  it.each([
    ['postgresql://me:a%40b@db:5432/scope?sslmode=verify-full', 'postgresql://db:5432/scope'],
    ['postgres://me:hush@one:1,two:2/scope?target_session_attrs=read-write', 'postgres://one:1,two:2/scope'],
    ['postgresql:///scope?host=/run/postgresql', 'postgresql:///scope'],
  ])('accepts %s and displays it without credentials', (written, shown) => {
    const { databaseUrl, dataDir } = resolveDatabaseUrl('DATABASE_URL', written, directories)
    expect([databaseUrl, dataDir]).toEqual([written, '/data'])
    expect(displayDatabaseUrl(databaseUrl)).toBe(shown)
  })

  it.each(['postgresql://db', 'postgresql://db/', 'postgresql://me:hu@sh@db/scope', 'postgresql://me:hu/sh@db/scope'])(
    'rejects %s without quoting it',
    (written) => {
      const resolve = () => resolveDatabaseUrl('DATABASE_URL', written, directories)
      expect(resolve).toThrow(/must have the form postgresql:/)
      expect(resolve).not.toThrow(/hu/)
    },
  )
})
