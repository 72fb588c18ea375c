import { z } from 'zod'
import type { ClusterSettings } from '../config/settings'
import { type RetentionPolicy, retentionRun, type SizeLimitState } from '../contract'
import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import type { Log } from '../core/log'
import { withLease } from '../core/time/withLease'
import type { ClusterRef, Ownership, StoreWriter } from '../store'
import { type Cutoffs, cutoffsOf, mayRemove } from '../store/interfaces/retention'
import { nullIfStoreFails } from '../store/storeFailure'
import { cleanupAt, cleanupCutoffs, isCleanupDue, lastCleanupIn, nearLimitShare } from './cleanup'
import { createSeriesOf } from './writeSeries'

const pauseMs = 60
const stopped = 'The run was stopped.'

const isLeaseLost = (error: unknown) => error instanceof AppError && error.code === 'NOT_OWNER'

export interface RetentionOptions {
  /** The configured clusters. The property is read again for each run, because a reload changes it. */
  readonly clusters: readonly ClusterSettings[]
  readonly writer: StoreWriter
  readonly owner: string
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

export interface ClusterPolicy {
  readonly cluster: ClusterRef
  readonly policy: RetentionPolicy
  /** What an admin has to decide about the policy. */
  readonly warning?: string
}

const storedState = z.object({ rare: z.object({ epoch: z.number(), through: z.string().regex(/^\d+$/) }) })
export type RarePosition = z.infer<typeof storedState>['rare']
export const rarePositionIn = (state: unknown) => storedState.safeParse(state).data?.rare
export const keepsConfigurationIn = (state: unknown) =>
  z.object({ keepsConfiguration: z.literal(true) }).safeParse(state).success
export const stoppedSinceMsIn = (state: unknown) =>
  z.object({ stoppedSinceMs: z.number() }).safeParse(state).data?.stoppedSinceMs

/** One run of retention for one cluster. Each method takes the cluster's lease for its own duration. */
export class RetentionRun {
  readonly cluster: ClusterRef
  readonly policy: RetentionPolicy
  /** Why the run stopped early. */
  problem: string | null = null
  /** What the user should know about the size limit. */
  notice: string | null = null
  /** It starts as the previous run's, so that an interrupted run continues the alert and its deadline. */
  sizeLimit: SizeLimitState | undefined
  /** How far the size limit has removed rare writes, which have no horizon. */
  rare: RarePosition | undefined
  /** The error that stopped the removal for the size limit. */
  error: unknown
  /** When the previous run began, or this one if there is none. */
  previousMs: number
  /** Since when every run has stopped early, if this one does too. */
  stoppedSinceMs: number
  readonly #options: RetentionOptions
  readonly #startedMs: number
  #cleanup: ReturnType<typeof lastCleanupIn>
  #removedChanges = 0
  #removedKeys = 0
  #freedBytes = 0
  #isPruned = false

  constructor({ cluster, policy }: ClusterPolicy, options: RetentionOptions) {
    this.cluster = cluster
    this.policy = policy
    this.#options = options
    this.#startedMs = options.clock.nowMs()
    this.previousMs = this.#startedMs
    this.stoppedSinceMs = this.#startedMs
  }

  /** Removes what has expired. Returns false if another collector holds the cluster's lease. */
  async applyAges(): Promise<boolean> {
    const { policy } = this
    const { writer } = this.#options
    const lastState = await writer.retentionState(this.cluster)
    const lastRun = retentionRun.safeParse(lastState).data
    const lastSizeLimit = lastRun?.sizeLimit
    if (lastRun !== undefined) this.previousMs = Date.parse(lastRun.startedAt)
    this.stoppedSinceMs = stoppedSinceMsIn(lastState) ?? this.#startedMs
    // After its size limit was lifted, a cluster needs one more run to end the alert.
    if (Object.values(policy).every((limit) => limit === null) && lastSizeLimit === undefined) return true
    return this.#withLease(async (ownership, signal) => {
      this.#isPruned = true
      this.#cleanup = lastCleanupIn(lastState)
      this.rare = rarePositionIn(lastState)
      this.sizeLimit = policy.maxDatabaseBytes === null ? undefined : lastSizeLimit
      const { usedBytes } = await writer.usage()
      const nowMs = this.#startedMs
      const isDue = () =>
        isCleanupDue(this.#cleanup, { usedBytes, policy, nowMs, removedChanges: this.#removedChanges })
      await this.#retain(cutoffsOf(policy, nowMs), ownership, signal, isDue)
      if (this.problem !== null || !isDue()) return
      // An archive keeps its charts, because nothing newer replaces them.
      if (this.#settings !== undefined) await this.#retain(cleanupCutoffs(policy, nowMs), ownership, signal)
      this.#cleanup = this.problem === null ? cleanupAt(nowMs, policy) : undefined
    })
  }

  /** Removes more, for the size limit. Sets `problem` if it stops early. */
  async remove(cutoffs: Cutoffs): Promise<void> {
    try {
      const isOwner = await this.#withLease((ownership, signal) => this.#retain(cutoffs, ownership, signal))
      if (!isOwner) this.problem = stopped
    } catch (error) {
      this.problem = errorMessage(error)
      this.error = error
    }
  }

  /** Stores the result and takes the census. Returns false if another collector holds the cluster's lease. */
  async finish(): Promise<boolean> {
    const { cluster } = this
    const { writer, clock, log } = this.#options
    if (!this.#isPruned && this.#settings === undefined) return true
    await this.#writeState()
    if (this.#removedChanges > 0) log(`${cluster.name}: retention removed ${this.#removedChanges} changes`)
    // The alert reaches nobody without a channel.
    if (this.notice !== null) log(`${cluster.name}: ${this.notice}`, 'warn')
    // Near the size limit, sums would take the place of history.
    const limitBytes = this.policy.maxDatabaseBytes
    const withSums = limitBytes === null || (await writer.usage()).usedBytes < nearLimitShare * limitBytes
    // The census needs space, so it comes last. Its failure on a full disk must not stop the next cluster's run.
    return this.#withLease((ownership, signal) =>
      writer
        .takeCensus(cluster, ownership(), () => clock.sleep(pauseMs, signal), signal, withSums)
        .catch((error) => {
          if (isLeaseLost(error)) throw error
          if (!signal.aborted)
            log(`${cluster.name}: failed to count the stored changes: ${errorMessage(error)}`, 'warn')
        }),
    )
  }

  /** Stores the error, unless the database is not writable either. The caller logs it. */
  async fail(error: unknown): Promise<void> {
    this.problem = errorMessage(error)
    // Throwing here would skip the clusters that come after this one.
    await this.#writeState()
      .catch(nullIfStoreFails)
      .catch((unexpected: unknown) =>
        this.#options.log(
          `${this.cluster.name}: failed to store the error of retention: ${errorMessage(unexpected)}`,
          'warn',
        ),
      )
  }

  get #settings() {
    return this.#options.clusters.find(({ name }) => name === this.cluster.name)
  }

  async #withLease(work: (ownership: () => Ownership, signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
    const { writer, clock, owner, signal } = this.#options
    const result = await withLease(
      {
        clock,
        signal,
        acquire: (ttlMs) => writer.acquire(this.cluster, owner, ttlMs, clock.nowMs()),
        // Keep the lease of a watched cluster, because this collector's recording holds the same lease.
        release: async (held) => this.#settings !== undefined || writer.release(this.cluster, held),
      },
      async (ownership, signal) => {
        try {
          await work(ownership, signal)
          return 'done'
        } catch (error) {
          if (isLeaseLost(error)) return 'lost'
          throw error
        }
      },
    )
    // A reload restarts the recording, which releases the shared lease. So a lost lease can still be this collector's.
    return result === 'lost' && !signal.aborted ? this.#withLease(work) : result === 'done'
  }

  async #retain(cutoffs: Cutoffs, ownership: () => Ownership, signal: AbortSignal, isSweepDue = () => true) {
    const { cluster } = this
    const { writer, clock } = this.#options
    const { automation, routine } = this.#settings ?? {}
    const pause = () => clock.sleep(pauseMs, signal)
    const before = await writer.usage()
    const options = { ownership, cutoffs, automation, routine, createSeriesOf, nowMs: clock.nowMs, pause, signal }
    const done = await writer.retain(cluster, options)
    this.#removedChanges += done.removedChanges
    this.#removedKeys += done.removedKeys
    if ((done.removedChanges > 0 || done.hasUnsweptValues) && isSweepDue())
      await writer.sweepValues({ pause, signal, cluster })
    this.#freedBytes += before.usedBytes - (await writer.usage()).usedBytes
    this.problem = signal.aborted ? stopped : done.problem
  }

  async #writeState(): Promise<void> {
    if (!this.#isPruned) return
    const { writer, clock } = this.#options
    const state = {
      startedAt: new Date(this.#startedMs).toISOString(),
      endedAt: new Date(clock.nowMs()).toISOString(),
      removedChanges: this.#removedChanges,
      removedKeys: this.#removedKeys,
      freedBytes: Math.max(0, this.#freedBytes),
      cleanup: this.#cleanup,
      rare: this.rare,
      // Another collector can have another configuration file, and must not wait for this cluster's edits.
      keepsConfiguration: !mayRemove(this.policy, 'configuration'),
      problem: this.problem ?? this.notice,
      stoppedSinceMs: this.problem === null ? undefined : this.stoppedSinceMs,
      sizeLimit: this.sizeLimit,
    }
    await writer.writeRetentionState(this.cluster, state, clock.nowMs())
  }
}
