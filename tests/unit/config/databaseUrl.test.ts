import { describe, expect, it } from 'vitest'
import { resolveDatabaseUrl, shownDatabase } from '@/lib/config/databaseUrl'

const place = { cwd: '/work', dataDir: '/data' }

describe('PostgreSQL URLs', () => {
  it.each([
    ['postgresql://me:a%40b@db:5432/scope?sslmode=verify-full', 'postgresql://db:5432/scope'],
    ['postgres://me:hush@one:1,two:2/scope?target_session_attrs=read-write', 'postgres://one:1,two:2/scope'],
    ['postgresql:///scope?host=/run/postgresql', 'postgresql:///scope'],
  ])('accepts %s and displays it without credentials', (written, shown) => {
    const { databaseUrl, dataDir } = resolveDatabaseUrl('DATABASE_URL', written, place)
    expect([databaseUrl, dataDir]).toEqual([written, '/data'])
    expect(shownDatabase(databaseUrl)).toBe(shown)
  })

  it.each(['postgresql://db', 'postgresql://db/', 'postgresql://me:hu@sh@db/scope', 'postgresql://me:hu/sh@db/scope'])(
    'rejects %s without quoting it',
    (written) => {
      const refused = () => resolveDatabaseUrl('DATABASE_URL', written, place)
      expect(refused).toThrow(/must have the form postgresql:/)
      expect(refused).not.toThrow(/hu/)
    },
  )
})
