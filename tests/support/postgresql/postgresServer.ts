import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readFileSync, realpathSync } from 'node:fs'
import { chmod, chown, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import postgres from 'postgres'
import { keepLogsOf } from '../evidence'
import { freePorts } from '../network/freePorts'
import { childrenOf } from '../processes/processTable'
import { program } from '../processes/programs'
import { arrange } from '../setup'
import { until } from '../until'

/** Runs the installed PostgreSQL in a temporary folder, on a free loopback port. */

const run = promisify(execFile)

export interface PostgresServer {
  readonly port: number
  /** Starts an asynchronous standby of this server. `promote` makes it the primary. */
  standby(): Promise<
    PostgresServer & { promote(): Promise<void>; lagBehind(): Promise<void>; following(): Promise<unknown> }
  >
  /** The URL of the default `postgres` database, in the format of DATABASE_URL. */
  readonly url: string
  /** Stops the server abruptly and drops all connections. Committed data is kept. */
  kill(): Promise<void>
  /** Kills one of the server's child processes, and blocks until crash recovery has finished. */
  crash(): void
  start(): Promise<void>
  dispose(): Promise<void>
}

/** Starts a server with the given settings, such as `fsync=off`. */
export const startPostgres = (...settings: string[]): Promise<PostgresServer> => startServer(null, settings)

async function startServer(primary: PostgresServer | null, settings: readonly string[] = []): Promise<PostgresServer> {
  const programs = path.dirname(realpathSync(program('postgres')))
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-postgresql-'))
  const data = path.join(folder, 'data')
  const [port = 0] = await freePorts(1)
  const url = `postgresql://postgres@127.0.0.1:${port}/postgres`
  // PostgreSQL refuses to run as root.
  const runAs = process.getuid?.() === 0 ? await nobody() : null
  if (runAs !== null) await chown(folder, runAs.uid, runAs.gid)
  await chmod(folder, 0o700)
  const options = {
    cwd: folder,
    env: { ...process.env, LC_ALL: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8' },
    ...runAs,
  }
  const copy = ['-D', data, '-h', '127.0.0.1', '-p', String(primary?.port), '-U', 'postgres', '-R', '-c', 'fast']
  const fresh = ['-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--no-sync']
  await (primary === null
    ? run(path.join(programs, 'initdb'), fresh, options)
    : run(path.join(programs, 'pg_basebackup'), copy, options))

  let child: ReturnType<typeof spawn> | null = null
  const end = async (signal: NodeJS.Signals) => {
    const running = child
    child = null
    if (running === null || running.exitCode !== null) return
    const exited = new Promise((resolve) => running.once('exit', resolve))
    running.kill(signal)
    await exited
  }
  const killAtExit = () => child?.kill('SIGQUIT')
  process.on('exit', killAtExit)
  const server: PostgresServer = {
    url,
    port,
    async standby() {
      const own = await startServer(server)
      const sql = postgres(own.url, { max: 1, onnotice: () => undefined })
      return {
        ...own,
        // Stops replication, so that the standby misses all later commits.
        async lagBehind() {
          await sql.unsafe("ALTER SYSTEM SET primary_conninfo = ''")
          await sql`SELECT pg_reload_conf()`
        },
        following: () =>
          until(
            'the standby to follow',
            async () => (await sql`SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'`).length > 0,
          ),
        async promote() {
          await sql`SELECT pg_promote()`
          await sql.end({ timeout: 0 })
        },
      }
    },
    // SIGQUIT is an immediate shutdown, so the next start runs crash recovery.
    kill: () => end('SIGQUIT'),
    crash() {
      const starts = () => readFileSync(path.join(folder, 'log'), 'utf8').split('ready to accept connections').length
      const before = starts()
      const [worker] = childrenOf(child?.pid)
      if (worker === undefined) throw new Error('PostgreSQL is not running.')
      process.kill(worker.pid, 'SIGKILL')
      for (let attempts = 0; starts() === before; attempts++) {
        if (attempts > 600) throw new Error('PostgreSQL did not restart.')
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
      }
    },
    async start() {
      const logFile = path.join(folder, 'log')
      const log = openSync(logFile, 'a')
      const own = ['-c', 'listen_addresses=127.0.0.1', '-c', 'unix_socket_directories=']
      const args = [
        '-D',
        data,
        '-p',
        String(port),
        ...own,
        '-c',
        'max_connections=200',
        ...settings.flatMap((one) => ['-c', one]),
      ]
      const started = spawn(path.join(programs, 'postgres'), args, { ...options, stdio: ['ignore', log, log] })
      child = started
      closeSync(log)
      await until('PostgreSQL to respond', async () => {
        if (started.exitCode !== null) throw new Error(`PostgreSQL ended:\n${await readFile(logFile, 'utf8')}`)
        return acceptsQueries(url)
      })
    },
    async dispose() {
      await end('SIGINT')
      process.off('exit', killAtExit)
      saveLogs()
      await rm(folder, { recursive: true, force: true })
    },
  }
  const saveLogs = keepLogsOf('postgresql', folder)
  await arrange('start PostgreSQL', () => server.start())
  return server
}

async function acceptsQueries(url: string): Promise<boolean> {
  const sql = postgres(url, { max: 1, connect_timeout: 2, onnotice: () => undefined })
  try {
    await sql`SELECT 1`
    return true
  } catch {
    return false
  } finally {
    await sql.end({ timeout: 0 })
  }
}

async function nobody(): Promise<{ uid: number; gid: number }> {
  const [uid, gid] = await Promise.all(['-u', '-g'].map(async (of) => Number((await run('id', [of, 'nobody'])).stdout)))
  return { uid: uid ?? 65_534, gid: gid ?? 65_534 }
}

/** Runs statements one after another on a new connection, and returns the rows of the last. */
export async function runSql(url: string, ...statements: string[]): Promise<Record<string, unknown>[]> {
  const sql = postgres(url, { max: 1, onnotice: () => undefined })
  try {
    let rows: Record<string, unknown>[] = []
    for (const statement of statements) rows = await sql.unsafe(statement)
    return [...rows]
  } finally {
    await sql.end()
  }
}

export const withDatabase = (url: string, name: string): string =>
  Object.assign(new URL(url), { pathname: `/${name}` }).href

/** The URLs of the Citus workers that the server's database has. Empty for plain PostgreSQL. */
export async function workersOf(server: string): Promise<string[]> {
  if ((await runSql(server, "SELECT FROM pg_extension WHERE extname = 'citus'")).length === 0) return []
  const nodes = await runSql(
    server,
    "SELECT nodename || ':' || nodeport AS host FROM pg_dist_node WHERE groupid <> 0 ORDER BY nodeid",
  )
  return nodes.map(({ host }) => Object.assign(new URL(server), { host }).href)
}

/** Calls a Citus function that takes a node's host and port. */
export const callWithNode = (name: string, node: string): string =>
  `SELECT ${name}('${new URL(node).hostname}', ${new URL(node).port})`

/** The names of the databases that this process creates start with this. */
export const ownDatabasePrefix = `test_${process.pid}_`

/** Creates a database from a template on a running server and its Citus workers, and returns its URL. */
export async function createDatabase(server: string, template = 'template1'): Promise<string> {
  const name = `${ownDatabasePrefix}${randomUUID().replaceAll('-', '')}`
  const workers = await workersOf(server)
  const isNewCitus = workers.length > 0 && template === 'template1'
  // Disconnects the template's sessions, such as Citus's maintenance, because a database in use cannot be copied.
  const disconnect = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${template}'`
  // Copying the files of a migrated template takes less than half the CPU time of copying its blocks.
  const strategy = template === 'template1' ? 'WAL_LOG' : 'FILE_COPY'
  for (const node of [server, ...workers]) {
    await runSql(node, disconnect, `CREATE DATABASE ${name} TEMPLATE ${template} STRATEGY ${strategy}`)
    if (isNewCitus) await runSql(withDatabase(node, name), 'CREATE EXTENSION citus')
  }
  const url = withDatabase(server, name)
  const addWorkers = workers.map((worker) => callWithNode('citus_add_node', worker))
  if (isNewCitus) await runSql(url, callWithNode('citus_set_coordinator_host', server), ...addWorkers)
  return url
}
