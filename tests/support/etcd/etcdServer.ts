import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { keepLogsOf } from '../evidence'
import { type Certificates, makeCertificates } from '../network/certificates'
import { freePorts } from '../network/freePorts'
import { arrange, precondition } from '../setup'
import { calmElections, unplannedTerms } from './elections'
import { type EtcdBinaries, type EtcdVersion, etcdBinary } from './etcdBinaries'
import { EtcdMember } from './etcdMember'
import { type PeerLinks, startPeerLinks } from './peerLinks'

/** Starts real etcd clusters of one, three or five members on free loopback ports. */

const run = promisify(execFile)
/** Lowers the bcrypt cost, because every etcdctl call logs in and the default cost takes 64 times as much CPU. */
const cheapPasswordHashes = ['--bcrypt-cost', '4']
/** A member that has not applied a login or a change of users yet rejects the request, so repeating it is safe. */
const rejectedBeforeApply = /invalid auth token|revision of auth store is old/

export interface StartEtcdOptions {
  readonly version: EtcdVersion
  /** Runs these programs even if ETCD_BIN names others, for a test of one particular version. */
  readonly binaries?: EtcdBinaries
  readonly members?: 1 | 3 | 5
  /**
   * Keeps etcd's election timeout of one second, for a test that fails a leader or needs etcd's default timing. Otherwise
   * the timeout is ten seconds, and `stop` fails if the members held an election although the test disturbed none.
   */
  readonly failover?: boolean
  /** The names of the members. They default to m1, m2 and so on. */
  readonly names?: readonly string[]
  /** Creates user `root` with this password and enables auth. */
  readonly auth?: { readonly password: string }
  /** `server` enables HTTPS. `mutual` also requires a client certificate. */
  readonly tls?: 'server' | 'mutual'
  readonly certificateDays?: number
  readonly args?: readonly string[]
  /** Further flags for each member. */
  readonly memberArgs?: readonly (readonly string[])[]
  /** Routes peer traffic through proxies, so that tests can cut the links between members. */
  readonly peerLinks?: boolean
  /** Serves health and metrics of a single member at this plain HTTP URL instead of its client URL. */
  readonly httpUrl?: string
}

interface RestoreOptions {
  readonly bump?: number
  readonly token?: string
  /** A different snapshot file for the first member, so that its data diverges from that of the other members. */
  readonly first?: string
  /** Further flags for each restored member. */
  readonly memberArgs?: readonly (readonly string[])[]
}

export interface EtcdCluster {
  readonly version: string
  readonly endpoints: readonly string[]
  readonly members: readonly EtcdMember[]
  readonly certificates: Certificates | null
  /** The proxies that can cut the links between members. Null unless the `peerLinks` option is set. */
  readonly links: PeerLinks | null
  /** The folder with the cluster's files. `stop` removes it. */
  readonly folder: string
  /** Runs the cluster's own etcdctl and returns its stdout. It uses all members unless `--endpoints` is given. */
  etcdctl(...args: readonly string[]): Promise<string>
  /** Transfers the leadership to a member of a healthy cluster, unless it leads already. */
  makeLeader(member: EtcdMember): Promise<void>
  /** Restores every member from the snapshot. A new token changes the cluster ID. */
  restoreSnapshot(file: string, options?: RestoreOptions): Promise<void>
  stop(): Promise<void>
}

export async function startEtcd(options: StartEtcdOptions): Promise<EtcdCluster> {
  const binaries = options.binaries ?? (await etcdBinary(options.version))
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-etcd-'))
  const saveLogs = keepLogsOf('etcd', folder)
  const certificates = options.tls ? await makeCertificates(folder, options.certificateDays) : null
  const count = options.members ?? 1
  const isCalm = count > 1 && !options.failover
  const ports = await freePorts(count * 2)
  const scheme = certificates ? 'https' : 'http'
  const peerPorts = ports.filter((_, i) => i % 2 === 1)
  const links = options.peerLinks ? await startPeerLinks(peerPorts) : null
  const addresses = peerPorts.map((peerPort, i) => ({
    name: options.names?.[i] ?? `m${i + 1}`,
    endpoint: `${scheme}://127.0.0.1:${ports[i * 2]}`,
    peerUrl: `http://127.0.0.1:${peerPort}`,
    peerUrlForOthers: links?.urls[i] ?? `http://127.0.0.1:${peerPort}`,
  }))
  const initialCluster = addresses.map((address) => `${address.name}=${address.peerUrlForOthers}`).join(',')
  const tlsArgs = certificates ? serverTlsArgs(certificates, options.tls === 'mutual') : []
  const members = addresses.map(
    (address, index) =>
      new EtcdMember({
        ...address,
        binary: binaries.etcd,
        folder,
        certificates,
        httpUrl: options.httpUrl,
        args: [
          '--initial-cluster',
          initialCluster,
          ...tlsArgs,
          ...cheapPasswordHashes,
          ...(isCalm ? calmElections : []),
          ...(options.args ?? []),
          ...(options.memberArgs?.[index] ?? []),
        ],
      }),
  )
  const endpoints = addresses.map((address) => address.endpoint)
  let authFlags: readonly string[] = []
  const etcdctl = async (...args: readonly string[]) => {
    const defaultEndpoints = args.some((arg) => arg.startsWith('--endpoints'))
      ? []
      : [`--endpoints=${endpoints.join(',')}`]
    const flags = [...defaultEndpoints, ...clientTlsFlags(certificates), ...authFlags]
    const call = () => run(binaries.etcdctl, [...flags, ...args], { env: ctlEnv(), maxBuffer: 1 << 28 })
    return (await arrange('run etcdctl', call, rejectedBeforeApply)).stdout
  }
  const remove = async () => {
    await Promise.all(members.map((member) => member.kill('SIGKILL')))
    await links?.stop()
    saveLogs()
    await rm(folder, { recursive: true, force: true })
  }
  const stop = async () => {
    const terms = isCalm && members.every(({ isUndisturbed }) => isUndisturbed) ? unplannedTerms(members) : []
    await remove()
    precondition(
      terms.length === 0,
      `etcd held an election that the test did not ask for, in term ${terms.join(', ')}.`,
    )
  }
  try {
    await arrange('start etcd', () => Promise.all(members.map((member) => member.start())))
    if (options.auth) {
      await etcdctl('user', 'add', `root:${options.auth.password}`)
      await etcdctl('user', 'grant-role', 'root', 'root').catch(async () => {
        await etcdctl('role', 'add', 'root')
        await etcdctl('user', 'grant-role', 'root', 'root')
      })
      await etcdctl('auth', 'enable')
      authFlags = [`--user=root:${options.auth.password}`]
    }
  } catch (error) {
    await remove()
    throw error
  }
  const restoreSnapshot = async (file: string, restore: RestoreOptions = {}) => {
    await Promise.all(members.map((member) => member.stop()))
    const token = restore.token ?? 'etcd-cluster'
    for (const member of members) {
      const own = member === members[0] ? (restore.first ?? file) : file
      await restoreMember(binaries, member, own, initialCluster, token, restore.bump)
    }
    const flagsOf = (index: number) => ['--initial-cluster-token', token, ...(restore.memberArgs?.[index] ?? [])]
    await Promise.all(members.map((member, index) => member.start(flagsOf(index))))
  }
  const makeLeader = async (member: EtcdMember) => {
    const statusOf = async ({ endpoint }: EtcdMember) => {
      const fields = await etcdctl(`--endpoints=${endpoint}`, 'endpoint', 'status', '-w', 'fields')
      const idOf = (field: string) => BigInt(new RegExp(`"${field}" : (\\d+)`).exec(fields)?.[1] ?? 0).toString(16)
      return { endpoint, id: idOf('MemberID'), leader: idOf('Leader') }
    }
    const target = await statusOf(member)
    if (target.leader === target.id) return
    const leader = (await Promise.all(members.map(statusOf))).find(({ id }) => id === target.leader)
    precondition(leader !== undefined, `${member.name} reports no leader.`)
    await etcdctl(`--endpoints=${leader.endpoint}`, 'move-leader', target.id)
  }
  return {
    makeLeader,
    version: binaries.version,
    endpoints,
    members,
    certificates,
    links,
    folder,
    etcdctl,
    restoreSnapshot,
    stop,
  }
}

async function restoreMember(
  binaries: EtcdBinaries,
  member: EtcdMember,
  file: string,
  initialCluster: string,
  token: string,
  bump?: number,
): Promise<void> {
  await rm(member.dataDir, { recursive: true, force: true })
  const flags = [
    `--data-dir=${member.dataDir}`,
    `--name=${member.name}`,
    `--initial-cluster=${initialCluster}`,
    `--initial-cluster-token=${token}`,
    `--initial-advertise-peer-urls=${member.peerUrlForOthers}`,
    ...(bump === undefined ? [] : [`--bump-revision=${bump}`, '--mark-compacted']),
  ]
  await arrange('restore a snapshot', () =>
    run(binaries.etcdutl, ['snapshot', 'restore', file, ...flags], { env: ctlEnv() }),
  )
}

/** Returns the environment without the caller's ETCDCTL_* settings. */
function ctlEnv(): NodeJS.ProcessEnv {
  const env = { ...process.env, ETCDCTL_API: '3' }
  for (const name of Object.keys(env)) {
    if (name.startsWith('ETCDCTL_') && name !== 'ETCDCTL_API') Reflect.deleteProperty(env, name)
  }
  return env
}

export function serverTlsArgs(certificates: Certificates, mutual: boolean): string[] {
  const args = ['--cert-file', certificates.serverCertFile, '--key-file', certificates.serverKeyFile]
  return mutual ? [...args, '--client-cert-auth', '--trusted-ca-file', certificates.caFile] : args
}

function clientTlsFlags(certificates: Certificates | null): string[] {
  if (!certificates) return []
  const { caFile, clientCertFile, clientKeyFile } = certificates
  return [`--cacert=${caFile}`, `--cert=${clientCertFile}`, `--key=${clientKeyFile}`]
}
