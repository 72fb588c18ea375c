import type { Troubles } from '../../core/troubles'
import type { ClusterRef, LeaderChangeInput, MemberStateInput, RecordWriter } from '../../store'

/**
 * Writes looks and leader changes behind the poller's back, in order: a store that is slow for a second must not
 * delay the next look, or the delay itself would be measured as leaderless time. Leader changes are kept until they
 * are stored; looks beyond the bound are dropped, oldest first, and leave an honest hole in the lanes.
 */

/** While nothing moves, lanes grow this often by themselves. */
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
  /** The last look that was taken to be written, and one after it that said the same. */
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

  /** Lanes reach up to the last look; resolves when that is stored, or the store has refused it. */
  grow(): Promise<void> {
    if (this.#same !== null) {
      this.#taken = { ...this.#taken, atMs: this.#same.atMs }
      this.#push(this.#same)
      this.#same = null
    }
    return this.#start()
  }

  /** Resolves when what was taken is stored, or the store has refused it once more. */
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
    // What ends now lasted until the look before.
    if (this.#same !== null && states !== this.#taken.states) this.#push(this.#same)
    this.#same = null
    this.#taken = { states, atMs: look.atMs }
    this.#push(look)
  }

  #push(look: Look): void {
    this.#looks.push(look)
    // The first may be on its way to the store: the one behind it goes.
    if (this.#looks.length > looksLimit) this.#looks.splice(1, 1)
  }

  #start(): Promise<void> {
    this.#writing ??= this.#drain().finally(() => {
      this.#writing = null
    })
    return this.#writing
  }

  /** What is refused is tried again with the next look. */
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
