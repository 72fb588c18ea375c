import { existsSync, readFileSync, statfsSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import { type EtcdVersion, etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type PeerLinks, startPeerLinks } from '../../support/etcd/peerLinks'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'
import { Pki } from './pki'

export interface Node {
  readonly name: string
  readonly endpoint: string
  /** The index of the node's peer port, and of the proxy in front of that port. */
  readonly index: number
  /** The member ID in decimal, as in etcd's JSON API. */
  id: string
  process: EtcdMember | null
}

interface Response {
  readonly header: { readonly member_id: string; readonly revision: string }
  readonly leader?: string
  readonly raftTerm?: string
  readonly member?: { readonly ID: string }
}

const peerPortCount = 32
export const hexId = ({ id }: Node) => BigInt(id).toString(16)

/**
 * A real etcd cluster whose members, version and CA can change. It is operated through etcd's JSON API, which shares
 * no code with the product. Clients need a certificate. Peers use plain HTTP so that a proxy can cut their links.
 */
export class TestCluster {
  readonly nodes: Node[] = []
  readonly logFiles = new Set<string>()
  readonly pki: Pki
  readonly links: PeerLinks
  /** The etcd version that members use at their next start. */
  version: EtcdVersion
  readonly #peerPorts: readonly number[]
  readonly #processes: EtcdMember[] = []
  #generation = 0
  #created = 0
  #agent = new Agent()

  private constructor(folder: string, version: EtcdVersion, peerPorts: readonly number[], links: PeerLinks) {
    this.pki = new Pki(folder)
    this.version = version
    this.#peerPorts = peerPorts
    this.links = links
  }

  static async start(version: EtcdVersion, size: number): Promise<TestCluster> {
    const folder = await mkdtemp(path.join(scratchFolder(), 'etcdscope-acceptance-'))
    const peerPorts = await freePorts(peerPortCount)
    const cluster = new TestCluster(folder, version, peerPorts, await startPeerLinks(peerPorts))
    onTestFinished(async () => {
      await Promise.all(cluster.#processes.map((one) => one.kill('SIGKILL')))
      await cluster.links.stop()
      await rm(folder, { recursive: true, force: true })
    })
    await cluster.rotateCa()
    for (let i = 0; i < size; i++) cluster.nodes.push(await cluster.newNode())
    for (const node of cluster.nodes) await cluster.spawn(node, 'new')
    for (const node of cluster.nodes) node.id = (await cluster.retry(node, 'maintenance/status')).header.member_id
    await cluster.stable()
    return cluster
  }

  /** Gives clients a certificate from a new CA. Members that start after this reject certificates from the old CA. */
  async rotateCa(): Promise<void> {
    const generation = ++this.#generation
    await this.pki.trust('client', [generation - 1, generation])
    await this.pki.issue('client', generation)
    const [ca, cert, key] = ['ca', 'crt', 'key'].map((type) => readFileSync(this.pki.file(`client.${type}`)))
    this.#agent = new Agent({ ca, cert, key, keepAlive: true })
  }

  async newNode(): Promise<Node> {
    const number = ++this.#created
    let index = number % peerPortCount
    while (this.nodes.some((node) => node.index === index)) index = (index + 1) % peerPortCount
    return { name: `m${number}`, endpoint: `https://127.0.0.1:${await freePorts(1)}`, index, id: '0', process: null }
  }

  /** Starts the node's etcd process. With `alone`, it forms a separate cluster at the node's addresses. */
  async spawn(node: Node, state: 'new' | 'existing' | 'alone' = 'existing'): Promise<void> {
    const { name, endpoint, index } = node
    await this.pki.issue(name, this.#generation)
    await this.pki.trust(name, [this.#generation, this.#generation + 1])
    const folder = this.pki.file(state === 'alone' ? 'foreign' : 'members')
    await mkdir(folder, { recursive: true })
    const peers = state === 'alone' ? [node] : this.nodes
    node.process = new EtcdMember({
      name,
      endpoint,
      folder,
      peerUrl: `http://127.0.0.1:${this.#peerPorts[index]}`,
      peerUrlForOthers: this.#peerUrl(node),
      binary: (await etcdBinary(this.version)).etcd,
      certificates: null,
      args: [
        `--initial-cluster=${peers.map((peer) => `${peer.name}=${this.#peerUrl(peer)}`).join(',')}`,
        `--initial-cluster-state=${state === 'existing' ? 'existing' : 'new'}`,
        `--cert-file=${this.pki.file(`${name}.crt`)}`,
        `--key-file=${this.pki.file(`${name}.key`)}`,
        `--trusted-ca-file=${this.pki.file(`${name}.ca`)}`,
        '--client-cert-auth',
        // The strict check is off, because it would delay every membership change by 5 s.
        '--strict-reconfig-check=false',
      ],
    })
    this.#processes.push(node.process)
    if (state !== 'alone') this.logFiles.add(node.process.logFile)
    node.process.spawn()
  }

  async wipe({ process }: Node): Promise<void> {
    await process?.kill('SIGKILL')
    if (process !== null) await rm(process.dataDir, { recursive: true, force: true })
  }

  /** Adds the node as a learner and promotes it once it has caught up. */
  async join(node: Node): Promise<void> {
    const { leader } = await this.stable()
    const added = await this.retry(leader, 'cluster/member/add', { peerURLs: [this.#peerUrl(node)], isLearner: true })
    node.id = added.member?.ID ?? '0'
    await this.stable()
    this.nodes.push(node)
    await this.spawn(node)
    await this.retry(node, 'maintenance/status')
    await this.retry(leader, 'cluster/member/promote', { ID: node.id })
  }

  async remove(node: Node): Promise<void> {
    this.nodes.splice(this.nodes.indexOf(node), 1)
    await this.retry((await this.stable()).leader, 'cluster/member/remove', { ID: node.id })
    await this.wipe(node)
  }

  /** Waits until the nodes agree on a leader among them and serve linearizable reads. */
  stable(nodes: readonly Node[] = this.nodes): Promise<{ leader: Node; term: number }> {
    const agreed = async () => {
      const all = await Promise.all(nodes.map((node) => this.call(node, 'maintenance/status')))
      const leader = nodes.find(({ id }) => all.every((one) => one.leader === id && one.raftTerm === all[0]?.raftTerm))
      if (leader === undefined) return await sleep(100, null)
      await Promise.all(nodes.map((node) => this.call(node, 'kv/range', { key: btoa('health') })))
      return { leader, term: Number(all[0]?.raftTerm) }
    }
    return until('etcd to be stable', () => agreed().catch(() => sleep(100, null)))
  }

  async retry(node: Node, method: string, body: object = {}): Promise<Response> {
    for (const endMs = Date.now() + 120_000; ; await sleep(100)) {
      try {
        return await this.call(node, method, body, 10_000)
      } catch (error) {
        if (Date.now() > endMs) throw error
      }
    }
  }

  call(node: Node, method: string, body: object = {}, timeoutMs = 1_000): Promise<Response> {
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', agent: this.#agent, signal: AbortSignal.timeout(timeoutMs) }
      request(`${node.endpoint}/v3/${method}`, options, (response) => {
        json(response).then((result) => {
          if (response.statusCode === 200) resolve(result as Response)
          else reject(new Error(`${method} on ${node.name}: ${JSON.stringify(result)}`))
        }, reject)
      })
        .on('error', reject)
        .end(JSON.stringify(body))
    })
  }

  #peerUrl({ index }: Node): string {
    return this.links.urls[index] ?? ''
  }
}

/**
 * Returns /dev/shm (tmpfs) if possible, so that a busy disk causes no elections. /dev/shm must have 2 GiB free, because
 * each member preallocates 128 MB and a container's /dev/shm can be small.
 */
function scratchFolder(): string {
  const space = existsSync('/dev/shm') ? statfsSync('/dev/shm') : null
  return space !== null && space.bavail * space.bsize > 2 ** 31 ? '/dev/shm' : tmpdir()
}
