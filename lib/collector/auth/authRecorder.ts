import type { ClusterSettings } from '../../config/settings'
import type { ClusterSnapshot } from '../../contract'
import type { Clock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import { minuteMs } from '../../core/time/lengths'
import { type AccessSurvey, isAuthError, surveyAccess, withMember } from '../../etcd'
import type { AuthHistoryWriter, ClusterRef, Ownership } from '../../store'
import { afterRead, type KnownAuth } from './afterRead'
import { type AuthCalls, noCalls, sumOfCalls } from './authCalls'
import type { AuthSigns } from './authSigns'

/**
 * Records the changes of etcd's users and roles (ADR 0230). Every request for them is an entry in the Raft log, so they
 * are read only when the metrics cannot show that nothing has changed.
 */

/** The time between reads while the metrics confirm nothing. */
const blindIntervalMs = 5 * minuteMs
const retryMs = 10_000
/** A read takes one request per user and role. The pause after it keeps their average below ten per second. */
const pausePerRequestMs = 100
/** The auth revision of a cluster that has never had a user or a role. */
const firstRevision = 1
const neverUsed: AccessSurvey = { enabled: false, users: [], roles: [] }

interface Options {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRef
  readonly ownership: Ownership
  readonly writer: AuthHistoryWriter
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly failureLog: FailureLog
  /** What the previous collector last wrote to the status document. */
  readonly stored: ClusterSnapshot['auth']
  /** Called when a read has shown that the user has the root role, or that authentication is disabled. */
  readonly onAllowed: () => void
}

export class AuthRecorder {
  readonly #options: Options
  #known: KnownAuth | null = null
  #status: ClusterSnapshot['auth']
  #clusterId: string | null = null
  /** Set until the next read, once there is a sign of a change. */
  #isDue = true
  /** Set until the next read, once a change can have happened without a sign. */
  #isDoubted = false
  /** Since the state was last known. */
  #calls: AuthCalls | null = null
  #pause = { fromMs: 0, lengthMs: 0 }
  #reading: Promise<void> | null = null

  constructor(options: Options) {
    this.#options = options
    this.#status = options.stored
  }

  /** For the status document. It is written often anyway, so a confirmation costs no statement. */
  toStored(): Pick<ClusterSnapshot, 'auth'> {
    return this.#status ? { auth: this.#status } : {}
  }

  /** Call it after each scrape. A read runs in the background. */
  noteScrape(signs: AuthSigns): void {
    const { clock, failureLog, signal } = this.#options
    const { revision, startedMs } = signs
    this.#isDue ||= signs.wasEnabled || signs.clusterId !== this.#clusterId
    this.#isDoubted ||= signs.calls === null && revision !== firstRevision && this.#known?.state.enabled !== true
    this.#calls = sumOfCalls(this.#calls, signs.calls)
    this.#clusterId = signs.clusterId
    if (this.#reading !== null || signal.aborted) return
    if (this.#known !== null) {
      const { state, untilMs } = this.#known
      this.#isDue ||=
        revision === null ? signs.isLockedOut && state.deniedSinceMs === null : revision !== state.revision
      if (!this.#isDue && !this.#isDoubted && revision !== null) {
        this.#known = { state, untilMs: startedMs, ahead: 0 }
        this.#calls = noCalls
        this.#status = { knownUntilMs: startedMs, problem: this.#status?.problem ?? null }
        return
      }
      this.#isDue ||= Math.abs(startedMs - untilMs) >= blindIntervalMs
    }
    const isPaused = Math.abs(clock.nowMs() - this.#pause.fromMs) < this.#pause.lengthMs
    if (!this.#isDue || isPaused || signs.endpoints.length === 0) return
    this.#reading = failureLog
      .run("failed to record etcd's users and roles", () => this.#record(signs))
      .finally(() => {
        this.#reading = null
      })
  }

  /** Resolves when no read is running. */
  async settle(): Promise<void> {
    await this.#reading
  }

  async #record({ revision, startedMs, endpoints }: AuthSigns): Promise<void> {
    const { cluster, ownership, writer, clock, signal } = this.#options
    // A sign that arrives during the read asks for another one.
    this.#isDue = false
    this.#isDoubted = false
    const calls = this.#calls
    this.#calls = noCalls
    let pauseMs = retryMs
    try {
      this.#known ??= await this.#resume()
      // A member that has just joined reports the first revision too, so it must not erase what was read.
      const isUnused = revision === firstRevision && (this.#known === null || this.#known.state.revision === revision)
      const { survey, problem } = isUnused ? { survey: neverUsed, problem: null } : await this.#read(endpoints)
      if (survey === undefined || signal.aborted) {
        this.#isDue = true
        this.#calls = sumOfCalls(calls, this.#calls)
        if (!signal.aborted) this.#status = { knownUntilMs: this.#known?.untilMs ?? null, problem }
        return
      }
      if (survey !== null) this.#options.onAllowed()
      const { known, changes } = afterRead(this.#known, { survey, revision, calls, startedMs, endedMs: clock.nowMs() })
      await writer.recordAuth(cluster, ownership, known.state, changes)
      this.#known = known
      this.#status = { knownUntilMs: known.untilMs, problem }
      pauseMs = pausePerRequestMs * (survey === null ? 1 : survey.users.length + survey.roles.length + 3)
    } catch (error) {
      // The write can have been committed although it failed, so the next read is compared with the database.
      this.#known = null
      this.#calls = null
      this.#isDue = true
      throw error
    } finally {
      this.#pause = { fromMs: clock.nowMs(), lengthMs: pauseMs }
    }
  }

  async #resume(): Promise<KnownAuth | null> {
    const state = await this.#options.writer.authState(this.#options.cluster)
    return state && { state, untilMs: Math.max(state.readMs, this.#status?.knownUntilMs ?? 0), ahead: 0 }
  }

  /** The survey is null if it was denied, and missing if no member answered. */
  async #read(endpoints: readonly string[]): Promise<{ survey?: AccessSurvey | null; problem: string | null }> {
    const { clock, signal } = this.#options
    // A copy has its own login. The shared one remembers a rejection for seconds after authentication was disabled.
    const settings = { ...this.#options.settings }
    let problem: string | null = null
    for (const endpoint of endpoints) {
      try {
        const read = withMember(endpoint, settings, clock, (member) => surveyAccess(member, settings, { signal }))
        return { survey: await read, problem: null }
      } catch (error) {
        if (isAuthError(error)) return { survey: null, problem: error.message }
        problem ??= errorMessage(error)
      }
    }
    return { problem }
  }
}
