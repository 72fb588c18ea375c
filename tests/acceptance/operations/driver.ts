import { setTimeout as sleep } from 'node:timers/promises'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { seededRandom } from '../../support/generators/seededRandom'
import { report } from '../../support/longRun'
import { startDeadline } from './deadline'
import { type Observer, startObserver } from './observer'
import { hexId, type Node, TestCluster } from './testCluster'
import { startWriter, type Writer } from './writer'

export interface Operation {
  readonly name: string
  /** True for routine maintenance, which must not fire a warning or critical alert. */
  readonly routine: boolean
  readonly run: (driver: Driver) => Promise<void>
}

/** The product must stop reporting a failed member as healthy within this time. */
const detectionMs = 10_000
const recoveryMs = 30_000
const sampleMs = 250

/** Runs operations, logs what it did, and checks what the product reports while a fault lasts. */
export class Driver {
  readonly startedMs = Date.now()
  readonly log: { operation: Operation; fromMs: number; toMs: number }[] = []
  /** Maps a Raft term to the expected cause of the election that ends it. */
  readonly causes = new Map<number, string>()
  readonly stops: { name: string; atMs: number }[] = []
  readonly detectionsMs: number[] = []
  readonly failures: Record<'falseHealthy' | 'missedQuorumLoss' | 'missedForeignMember' | 'notRecovered', string[]> = {
    falseHealthy: [],
    missedQuorumLoss: [],
    missedForeignMember: [],
    notRecovered: [],
  }
  readonly cluster: TestCluster
  readonly observer: Observer
  readonly writer: Writer
  readonly random: () => number
  readonly firstTerm: number
  #current = 'start'

  private constructor(cluster: TestCluster, observer: Observer, seed: number, firstTerm: number) {
    this.cluster = cluster
    this.observer = observer
    this.writer = startWriter(cluster)
    this.random = seededRandom(seed)
    this.firstTerm = firstTerm
  }

  static async start(version: EtcdVersion, size: number, seed: number): Promise<Driver> {
    const cluster = await TestCluster.start(version, size)
    const driver = new Driver(cluster, await startObserver(cluster), seed, (await cluster.stable()).term)
    await driver.settle()
    return driver
  }

  async run(operation: Operation): Promise<void> {
    const fromMs = Date.now()
    this.#current = `#${this.log.length + 1} ${operation.name}`
    await operation.run(this)
    await this.settle()
    this.log.push({ operation, fromMs, toMs: Date.now() })
    report(`${new Date(fromMs).toISOString()} ${this.#current} (${Date.now() - fromMs} ms)`)
  }

  /** Waits until the product shows the current term and members, all healthy, as an operator would. */
  async settle(): Promise<void> {
    await this.expect('notRecovered', recoveryMs, async () => {
      const { term } = await this.cluster.stable()
      const { state, raftTerm, quorum } = await this.observer.cluster()
      const shown = (await this.observer.members()).filter(({ healthy }) => healthy).map(({ id }) => id)
      const { nodes } = this.cluster
      const hasAll = quorum.voters === nodes.length && nodes.every((node) => shown.includes(hexId(node)))
      return hasAll && state === 'live' && Number(raftTerm) === term && quorum.state === 'available'
    })
    // A random pause keeps operations from always falling at the same point between the product's polls.
    await sleep(300 + this.random() * 1_000)
  }

  async pick(role: 'leader' | 'follower'): Promise<Node> {
    const { leader } = await this.cluster.stable()
    const followers = this.cluster.nodes.filter((node) => node !== leader)
    return role === 'leader' ? leader : (followers[Math.floor(this.random() * followers.length)] ?? leader)
  }

  /** Stores the expected cause of the next election, if the node is the leader. */
  async expectCause(cause: string, node: Node): Promise<void> {
    const { leader, term } = await this.cluster.stable()
    if (leader === node) this.causes.set(term, cause)
  }

  /** Checks that the product reports the nodes as unhealthy in time, and continues to do so until `hold` resolves. */
  async expectUnhealthy(nodes: readonly Node[], hold: () => Promise<unknown>): Promise<void> {
    const isReported = async () => {
      const [members, { quorum }] = await Promise.all([this.observer.members(), this.observer.cluster()])
      const isAnyHealthy = members.some(({ id, healthy }) => healthy && nodes.some((node) => hexId(node) === id))
      return !isAnyHealthy && quorum.healthy <= this.cluster.nodes.length - nodes.length
    }
    const fromMs = Date.now()
    await this.expect('falseHealthy', detectionMs, isReported)
    this.detectionsMs.push(Date.now() - fromMs)
    const held = Promise.all([hold(), sleep(1_000)])
    while (!(await Promise.race([held, sleep(sampleMs, false)]))) await this.expect('falseHealthy', 0, isReported)
  }

  /** Polls `check` for up to `withinMs`. A timeout is recorded and not thrown, so that one run reports all failures. */
  async expect(
    kind: keyof Driver['failures'],
    withinMs: number,
    check: () => boolean | Promise<boolean>,
  ): Promise<void> {
    const hasExpired = startDeadline(
      withinMs,
      kind.startsWith('missed') ? this.observer.evaluations : this.observer.polls,
    )
    for (; !(await check()); await sleep(sampleMs)) {
      if (!(await hasExpired())) continue
      if (this.failures[kind].at(-1)?.startsWith(this.#current)) return
      const { state, error, quorum } = await this.observer.cluster()
      const failure = `${this.#current}, after ${withinMs} ms: ${JSON.stringify({ state, error, quorum })}`
      this.failures[kind].push(failure)
      process.stdout.write(`${[`${kind}: ${failure}`, ...this.observer.product.output.slice(-15)].join('\n')}\n`)
      return
    }
  }
}
