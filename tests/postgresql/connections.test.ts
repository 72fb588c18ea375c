// @module-tag postgresql

import { execFileSync, spawn } from 'node:child_process'
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import postgres from 'postgres'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { systemClock as clock } from '@/lib/core/clock'
import { openCollectorStores, openReader, openServerStores, openWriter } from '@/lib/store'
import { openForReading, openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { shortOrLong } from '../support/longRun'
import { freePorts } from '../support/network/freePorts'
import { type PostgresServer, startPostgres } from '../support/postgresql/postgresServer'
import { program } from '../support/processes/programs'
import { until } from '../support/until'
import { put } from '../unit/api/recordedStore'

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-connections-'))
const [cert, key] = [path.join(folder, 'tls.crt'), path.join(folder, 'tls.key')]
/** PostgreSQL and PgBouncer refuse to run as root, so they run as `nobody` if the tests run as root. */
const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}
let server: PostgresServer

beforeAll(async () => {
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=db -addext subjectAltName=IP:127.0.0.1'.split(' ')
  execFileSync('openssl', [...request, '-out', cert, '-keyout', key], { stdio: 'ignore' })
  chmodSync(folder, 0o755)
  chmodSync(key, 0o600)
  if (nobody.uid) chownSync(key, nobody.uid, nobody.gid)
  server = await startPostgres('fsync=off', 'ssl=on', `ssl_cert_file=${cert}`, `ssl_key_file=${key}`)
})
afterAll(async () => {
  await server?.dispose()
  rmSync(folder, { recursive: true, force: true })
})

function firstCell(url: string, sql: string, open = openForReading) {
  const db = open(url)
  try {
    return db.prepare(sql).get()?.[0]
  } finally {
    db.close()
  }
}

it.each([
  ['', 1],
  ['?sslmode=disable', 0],
  [`?sslmode=verify-full&sslrootcert=${cert}`, 1],
  ['?keepalives=1&keepalives_idle=30&connection_limit=5&target_session_attrs=any', 1],
])('connects with a URL that ends in "%s", and pg_stat_ssl reports ssl=%i', (search, ssl) => {
  expect(firstCell(server.url + search, 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()')).toBe(ssl)
})

it.each([
  ['?sslrootcert=/no/such.crt', /the sslrootcert file cannot be read/],
  ['?target_session_attrs=leader', /target_session_attrs must be one of/],
])('rejects a URL that ends in %s, and reports why', (search, message) => {
  expect(() => openForWriting(server.url + search)).toThrow(message)
})

async function clustersAfterWriting(databaseUrl: string, name: string) {
  const writer = await openWriter({ databaseUrl, clock })
  await writer.ensureCluster(name, 'etcd', false).finally(() => writer.close())
  const reader = await openReader({ databaseUrl })
  return (await reader.clusters().finally(() => reader.close())).map((cluster) => cluster.name)
}

it('separates two installations with ?schema=', async () => {
  expect(await clustersAfterWriting(`${server.url}?schema=one`, 'a')).toEqual(['a'])
  expect(await clustersAfterWriting(`${server.url}?schema=two`, 'b')).toEqual(['b'])
  expect(firstCell(server.url, 'SELECT count(*) FROM one.cluster')).toBe(1)
})

it('accepts a schema name that needs quoting', async () => {
  expect(await clustersAfterWriting(`${server.url}?schema=My-Scope`, 'a')).toEqual(['a'])
  expect(firstCell(server.url, 'SELECT count(*) FROM "My-Scope".cluster')).toBe(1)
})

async function behindPgBouncer(mode: string): Promise<string> {
  const [port] = await freePorts(1)
  const [file, users] = [path.join(folder, `${mode}.ini`), path.join(folder, 'users.txt')]
  writeFileSync(users, '"postgres" ""\n')
  const settings = `listen_addr = 127.0.0.1\nlisten_port = ${port}\nunix_socket_dir =\nauth_type = trust\nauth_file = ${users}`
  writeFileSync(
    file,
    `[databases]\n* = host=127.0.0.1 port=${server.port}\n[pgbouncer]\n${settings}\npool_mode = ${mode}\n`,
  )
  const child = spawn(program('pgbouncer'), [file], { stdio: 'ignore', ...nobody })
  onTestFinished(() => void child.kill('SIGKILL'))
  const url = `postgresql://postgres@127.0.0.1:${port}/postgres`
  await until('PgBouncer', async () => {
    const sql = postgres(url, { max: 1, prepare: false })
    return (await sql`SELECT 1`.catch(() => []).finally(() => sql.end())).length > 0
  })
  return url
}

it.for(shortOrLong(['transaction'], ['session', 'transaction']))(
  'works behind PgBouncer in %s mode',
  { tags: ['pgbouncer'] },
  async (mode) => {
    const pooler = await behindPgBouncer(mode)
    const url = `${pooler}?schema=${mode}`
    expect(await clustersAfterWriting(url, 'c')).toEqual(['c'])
    expect(firstCell(url, 'SHOW statement_timeout')).toBe('1min')
    expect(firstCell(url, 'SHOW transaction_read_only')).toBe('on')
    expect(firstCell(url, 'SHOW transaction_read_only', openForWriting)).toBe('off')

    const [web, collector] = await Promise.all([openServerStores({ databaseUrl: url }), openCollectorStores(url)])
    const { operator } = await web.openForWeb()
    const { writer } = collector
    const counts = await Promise.all(
      ['one', 'two', 'three'].map(async (name) => {
        const cluster = await writer.ensureCluster(name, 'etcd', false)
        const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
        for (let revision = 1; revision <= 20; revision++) {
          const changes = [put(revision, `/${name}/${revision}`, 'x')]
          await writer.append({ cluster, epoch: 1, ownership, changes, through: BigInt(revision) })
          await operator.saveAlertRule({ id: name, name, source: 'database', document: { revision } })
        }
        return (await web.reader.verify(cluster)).checkedChanges
      }),
    )
    expect(counts).toEqual([20, 20, 20])
    expect(await web.reader.verifyOperatorLog()).toMatchObject({ entries: 60, firstBad: null })

    const other = postgres(pooler, { prepare: false })
    const settings = await Promise.all(Array.from({ length: 10 }, () => other`SHOW statement_timeout`.values()))
    expect(new Set(settings.flat(2)), 'settings leaked to other clients').toEqual(new Set(['0']))
    await Promise.all([other.end(), web.close(), collector.close()])
  },
)
