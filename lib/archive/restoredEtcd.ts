import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import { findProgram, isExecutable } from '../core/system/findProgram'
import { freePorts } from '../core/system/freePorts'
import { withoutEtcdVariables } from '../core/system/withoutEtcdVariables'
import { connectMember } from '../etcd'
import { openSnapshot } from './openSnapshot'
import { runTool } from './runTool'

/**
 * A temporary etcd that serves a restored snapshot on a free loopback port. The snapshot file is not modified. Every
 * restore uses the same member name, cluster token and peer URL, and therefore gets the same cluster ID. As a result,
 * successive snapshots of a cluster continue one epoch.
 */
export interface RestoredEtcd {
  readonly endpoint: string
  /** The latest revision in the snapshot. */
  readonly lastRevision: bigint
  /** No write in the snapshot is later than this time, which is the file's modification time. */
  readonly notAfterMs: number | undefined
  /** Stops etcd and removes its directory. */
  stop(): Promise<void>
}

interface Options {
  readonly file: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  /** The connection settings, except the endpoint. Credentials are needed because a snapshot includes etcd's users. */
  readonly settings: ClusterSettings
}

const name = 'archive'
const peerUrl = 'http://localhost:2380'
const bootWithinMs = 60_000
const killAfterMs = 3_000

export async function startRestored(options: Options): Promise<RestoredEtcd> {
  const { env, signal, log } = options
  const etcd = findEtcdServer(env)
  const tool = findSnapshotTool(env, etcd)
  const folder = await mkdtemp(join(tmpdir(), 'etcdscope-snapshot-'))
  try {
    const { file, hasChecksum, notAfterMs } = await openSnapshot(options.file, { folder, env, signal, log })
    const run = (args: readonly string[]) => runTool(tool, args, { file: options.file, signal })
    const lastRevision = newestRevision(await run(['snapshot', 'status', file, '--write-out=json']), options.file)
    const dataDir = join(folder, 'data')
    await run([
      'snapshot',
      'restore',
      file,
      `--data-dir=${dataDir}`,
      `--name=${name}`,
      `--initial-cluster=${name}=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      '--initial-cluster-token=etcdscope-archive',
      ...(hasChecksum ? [] : ['--skip-hash-check']),
    ])
    const server = await serve(etcd, dataDir, options)
    const stop = async () => {
      await server.stop()
      await rm(folder, { recursive: true, force: true })
    }
    return { endpoint: server.endpoint, lastRevision, notAfterMs, stop }
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    throw error
  }
}

function findEtcdServer(env: Options['env']): string {
  const chosen = env.ETCD_BIN?.trim() ?? ''
  if (chosen !== '' && !isExecutable(chosen)) {
    throw new AppError('BAD_SETTING', `ETCD_BIN is set to ${chosen}, which is not an executable file.`, {
      subject: 'ETCD_BIN',
    })
  }
  const found = chosen === '' ? findProgram('etcd', env.PATH) : chosen
  if (found !== null) return found
  throw new AppError(
    'UNSUPPORTED',
    'Importing a snapshot requires etcd, which was not found. Install it (Debian: apt install etcd-server etcd-client; macOS: brew install etcd), or set ETCD_BIN to its path.',
  )
}

/**
 * Finds etcdutl or etcdctl. Restoring needs etcdutl from etcd 3.6 on, and etcdctl before 3.5. A tool next to the etcd
 * binary is preferred, because it has the same version.
 */
function findSnapshotTool(env: Options['env'], etcd: string): string {
  for (const tool of ['etcdutl', 'etcdctl']) {
    const siblingPath = join(dirname(etcd), tool)
    if (isExecutable(siblingPath)) return siblingPath
  }
  const found = findProgram('etcdutl', env.PATH) ?? findProgram('etcdctl', env.PATH)
  if (found !== null) return found
  throw new AppError(
    'UNSUPPORTED',
    'Importing a snapshot requires etcdutl or etcdctl, and neither was found. Install one (Debian: apt install etcd-client).',
  )
}

function newestRevision(status: string, file: string): bigint {
  const revision = /"revision":\s*(\d{1,19})/.exec(status)?.[1]
  if (revision === undefined) {
    throw new AppError('UNSUPPORTED', `${file} is not an etcd snapshot: its newest revision cannot be read.`)
  }
  return BigInt(revision)
}

async function serve(
  etcd: string,
  dataDir: string,
  options: Options,
): Promise<Pick<RestoredEtcd, 'endpoint' | 'stop'>> {
  const [clientPort = 0, peerPort = 0] = await freePorts(2)
  const endpoint = `http://127.0.0.1:${clientPort}`
  const child = spawn(
    etcd,
    [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${endpoint}`,
      `--advertise-client-urls=${endpoint}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${name}=${peerUrl}`,
      // A snapshot may be larger than etcd's default quota.
      `--quota-backend-bytes=${64 * 1024 ** 3}`,
      '--logger=zap',
      '--log-level=error',
    ],
    { stdio: 'ignore', env: withoutEtcdVariables(process.env), detached: true },
  )
  const exited = new Promise<void>((resolve) => {
    child.once('exit', () => resolve())
    child.once('error', () => resolve())
  })
  let ended = false
  void exited.then(() => {
    ended = true
  })
  const stop = async () => {
    if (ended) return
    child.kill('SIGTERM')
    const force = setTimeout(() => child.kill('SIGKILL'), killAfterMs)
    await exited
    clearTimeout(force)
  }
  try {
    await waitUntilServing({ ...options.settings, endpoints: [endpoint] }, endpoint, () => ended, options)
    return { endpoint, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

async function waitUntilServing(
  settings: ClusterSettings,
  endpoint: string,
  ended: () => boolean,
  { clock, signal, file }: Options,
): Promise<void> {
  const deadlineMs = clock.nowMs() + bootWithinMs
  const connection = connectMember(endpoint, settings)
  try {
    for (;;) {
      const failure = await connection.status({ deadlineMs: 2_000 }).then(
        ({ header }) => (header.clusterId === '0' ? 'it has no cluster id yet' : null),
        (error: unknown) => {
          // Waiting does not fix wrong credentials.
          if (error instanceof AppError && /^(UNAUTHENTICATED|PERMISSION_DENIED)$/.test(error.code)) throw error
          return errorMessage(error)
        },
      )
      if (failure === null) return
      signal.throwIfAborted()
      if (ended() || clock.nowMs() > deadlineMs) {
        const what = ended()
          ? 'it exited during startup. Try setting ETCD_BIN to the etcd version that wrote the snapshot'
          : failure
        throw new AppError('UNSUPPORTED', `The temporary etcd failed to serve the snapshot ${file}: ${what}.`)
      }
      await clock.sleep(100, signal)
    }
  } finally {
    connection.close()
  }
}
