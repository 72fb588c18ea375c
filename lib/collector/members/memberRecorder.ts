import type { Troubles } from '../../core/troubles'
import type { ClusterRef, LeaderChangeInput, MemberStateInput, RecordWriter } from '../../store'

/**
 * Writes member states and leader changes in order, in the background. A slow database must not delay the next poll,
 * because the delay would be measured as leaderless time. Leader changes are kept until they are stored. If too many
 * polls are queued, the oldest are dropped, which leaves a gap in the member timeline.
 */

/** How often unchanged states are written, which extends their intervals. */
const growEveryMs = 2_000
const looksLimit = 120
const changesLimit = 1_000

interface Look {
  readonly states: readonly MemberStateInput[]
  readonly atMs: number
}

export class MemberRecorder {
  readonly #cluster: ClusterRef
  readonly #writer: Pick<RecordWriter, 'observeMembers' | 'recordLeaderChange'>
  readonly #pausedAfterMs: number
  readonly #troubles: Troubles
  readonly #looks: Look[] = []
  readonly #changes: LeaderChangeInput[] = []
  /** The last poll that was queued, and the latest later poll with the same states. */
  #taken = { states: '', atMs: Number.NEGATIVE_INFINITY }
  #same: Look | null = null
  #writing: Promise<void> | null = null

  constructor(
    cluster: ClusterRef,
    writer: Pick<RecordWriter, 'observeMembers' | 'recordLeaderChange'>,
    pausedAfterMs: number,
    troubles: Troubles,
  ) {
    this.#cluster = cluster
    this.#writer = writer
    this.#pausedAfterMs = pausedAfterMs
    this.#troubles = troubles
  }

  take(looks: readonly Look[], changes: readonly LeaderChangeInput[]): void {
    this.#changes.push(...changes)
    for (const look of looks) if (look.states.length > 0) this.#takeLook(look)
    if (this.#changes.length > changesLimit) this.#changes.splice(1, 1)
    this.#start()
  }

  /** Extends the stored states to the last poll. Resolves when the write has succeeded or failed. */
  grow(): Promise<void> {
    if (this.#same !== null) {
      this.#taken = { ...this.#taken, atMs: this.#same.atMs }
      this.#push(this.#same)
      this.#same = null
    }
    return this.#start()
  }

  /** Resolves when the queue is stored, or one more attempt has failed. */
  async settle(): Promise<void> {
    await this.grow()
    await this.#start()
  }

  #takeLook(look: Look): void {
    const states = JSON.stringify(look.states, (_name, value) => (typeof value === 'bigint' ? String(value) : value))
    const sinceMs = look.atMs - this.#taken.atMs
    if (states === this.#taken.states && sinceMs >= 0 && sinceMs < growEveryMs) {
      this.#same = look
      return
    }
    // The previous states lasted until the preceding poll.
    if (this.#same !== null && states !== this.#taken.states) this.#push(this.#same)
    this.#same = null
    this.#taken = { states, atMs: look.atMs }
    this.#push(look)
  }

  #push(look: Look): void {
    this.#looks.push(look)
    // The first entry may be in the middle of a write, so the second is dropped.
    if (this.#looks.length > looksLimit) this.#looks.splice(1, 1)
  }

  #start(): Promise<void> {
    this.#writing ??= this.#drain().finally(() => {
      this.#writing = null
    })
    return this.#writing
  }

  /** A failed write is retried at the next poll. */
  #drain(): Promise<void> {
    return this.#troubles.during('failed to store member states', async () => {
      for (let change = this.#changes[0]; change !== undefined; change = this.#changes[0]) {
        await this.#writer.recordLeaderChange(this.#cluster, change)
        this.#changes.shift()
      }
      for (let look = this.#looks[0]; look !== undefined; look = this.#looks[0]) {
        await this.#writer.observeMembers(this.#cluster, look.states, look.atMs, this.#pausedAfterMs)
        this.#looks.shift()
      }
    })
  }
}
