import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { Etcd3 } from 'etcd3'
import type { EtcdBinaries } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'
import { Pki } from '../operations/pki'
import { PeerNetwork } from './peerNetwork'

export interface ClusterOptions {
  readonly flags?: readonly string[]
  /** Sends peer traffic through `network`. */
  readonly isProxied?: boolean
  readonly hasPeerTls?: boolean
}

export interface Node {
  readonly index: number
  readonly name: string
  readonly etcd: EtcdMember
  /** A client that uses only this member. It shares no connection with the product. */
  readonly client: Etcd3
}

/** Three real etcd members, and the programs that a fault runs against them. */
export class FaultCluster {
  readonly nodes: Node[] = []
  readonly network = new PeerNetwork(() => this.nodes.map(({ etcd }) => etcd.pid))
  readonly pki: Pki
  readonly #folder: string
  readonly #binaries: EtcdBinaries
  readonly #programs = new Set<ChildProcess>()

  constructor(folder: string, binaries: EtcdBinaries) {
    this.#folder = folder
    this.#binaries = binaries
    this.pki = new Pki(folder)
  }

  async start({ flags = [], isProxied = false, hasPeerTls = false }: ClusterOptions): Promise<void> {
    const peerUrl = (port: number) => `${hasPeerTls ? 'https' : 'http'}://127.0.0.1:${port}`
    const members = []
    for (const index of [0, 1, 2]) {
      const [clientPort = 0, peerPort = 0] = await freePorts(2)
      members.push({
        index,
        name: `m${index}`,
        endpoint: `http://127.0.0.1:${clientPort}`,
        peerUrl: peerUrl(peerPort),
        peerUrlForOthers: peerUrl(isProxied ? await this.network.listen(index, peerPort) : peerPort),
      })
    }
    for (const member of members) {
      const { index, name, endpoint } = member
      const args = [
        `--initial-cluster=${members.map((one) => `${one.name}=${one.peerUrlForOthers}`).join(',')}`,
        // This is the default log format of etcd 3.4.
        ...(this.#binaries.version.startsWith('3.4') ? ['--logger=capnslog'] : []),
        ...(hasPeerTls ? await this.#peerTlsFlags(name) : []),
        ...flags,
      ]
      const options = { folder: this.#folder, binary: this.#binaries.etcd, certificates: null, args }
      const etcd = new EtcdMember({ ...member, ...options })
      this.nodes.push({ index, name, etcd, client: connectClient(endpoint) })
    }
    for (const { etcd } of this.nodes) etcd.spawn()
    for (const { etcd } of this.nodes) await etcd.waitHealthy()
  }

  leader(): Promise<Node> {
    return until('a leader', async () => {
      for (const node of this.nodes) {
        const status = await node.client.maintenance.status().catch(() => null)
        if (status !== null && status.leader === status.header.member_id) return node
      }
      return null
    })
  }

  /** Starts a program that is killed when the cluster stops, if it is still running. */
  spawn(command: string, args: readonly string[], stdin: 'pipe' | 'ignore' = 'ignore'): ChildProcess {
    const child = spawn(command, args, { stdio: [stdin, 'ignore', 'ignore'] })
    this.#programs.add(child)
    child.once('exit', () => this.#programs.delete(child))
    return child
  }

  etcdctl({ etcd }: Node, args: readonly string[], stdin?: 'pipe'): ChildProcess {
    return this.spawn(this.#binaries.etcdctl, [`--endpoints=${etcd.endpoint}`, '--command-timeout=60s', ...args], stdin)
  }

  /** Delays or fails a system call of the member with strace's `inject`. The returned function ends the fault. */
  inject({ etcd }: Node, call: string, effect: string): () => Promise<void> {
    const strace = this.spawn('strace', ['-f', `-p${etcd.pid}`, `-etrace=${call}`, `-einject=${call}:${effect}`])
    const exited = once(strace, 'exit')
    return async () => {
      strace.kill('SIGTERM')
      await exited
    }
  }

  async stop(): Promise<void> {
    for (const program of this.#programs) program.kill('SIGKILL')
    for (const { client } of this.nodes) client.close()
    await Promise.all(this.nodes.map(({ etcd }) => etcd.kill('SIGKILL')))
    this.network.stop()
  }

  async #peerTlsFlags(name: string): Promise<string[]> {
    await this.pki.issue(name, 1)
    await this.pki.trust(name, [1])
    return [
      `--peer-cert-file=${this.pki.file(`${name}.crt`)}`,
      `--peer-key-file=${this.pki.file(`${name}.key`)}`,
      `--peer-trusted-ca-file=${this.pki.file(`${name}.ca`)}`,
      '--peer-client-cert-auth',
    ]
  }
}

/** The client does not retry, so that every failure is counted. */
function connectClient(endpoint: string): Etcd3 {
  const direct = { execute: (call: (context: object) => unknown) => call({}) }
  return new Etcd3({
    hosts: endpoint,
    defaultCallOptions: () => ({ deadline: Date.now() + 5_000 }),
    grpcOptions: { 'grpc.max_reconnect_backoff_ms': 1_000 },
    faultHandling: { host: () => direct, global: direct } as never,
  })
}
