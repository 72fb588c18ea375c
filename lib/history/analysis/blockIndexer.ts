import { createBoundedCache } from '../../core/boundedCache'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { byteText } from '../../core/text/byteText'
import type { BlockStore, ChangeRow, ClusterRef, EditedWords, StoredBlock, StoreReader } from '../../store'
import { editedLines, searchedEdits } from '../changes/changedText'
import { wordsOfLines } from '../changes/searchedLines'

/** Keeps the blocks of a cluster complete, and adds the words of their edits (ADR 0280). */

/** A look that finds no work is repeated after this long. */
const restMs = 60_000
/** The collector needs the database between two transactions. */
const pauseMs = 25
const editsPerRead = 200
/** A key that gets this many characters of words again and again is left out, because it would fill the index. */
const bulkyLength = 4 * 1024
const rewrittenWithinMs = 600_000
/** This bounds the memory for one block. Its further edits are left out. */
const maxLength = 32 * 1024 * 1024
/** The thread also evaluates the alert rules. */
const maxBlockingMs = 10

export class BlockIndexer {
  hasQueue = true
  #lookedMs = 0
  /** When each key last had an edit that was left out. Its next ones are left out without the cost of comparing them. */
  readonly #bulkyMs = createBoundedCache<string, number>(64 * 1024)

  /** `reader` must not mask, because a rule can be removed again, and a search must then find what it has hidden. */
  constructor(
    private readonly reader: StoreReader,
    private readonly store: BlockStore,
    private readonly cluster: ClusterRef,
    private readonly pacing?: { readonly clock: Clock; readonly signal: AbortSignal },
  ) {}

  async recordPresent(nowMs: number): Promise<void> {
    this.hasQueue ||= Math.abs(nowMs - this.#lookedMs) >= restMs
  }

  async recordQueued(nowMs: number): Promise<void> {
    this.#lookedMs = nowMs
    const step = await this.store.maintainBlocks(this.cluster)
    if (typeof step === 'object') {
      const edits = await this.#editsOf(step)
      if (edits !== null) await this.store.saveEditedWords(this.cluster, step, edits)
    }
    this.hasQueue = step !== 'done'
    if (step === 'busy') await this.pacing?.clock.sleep(pauseMs, this.pacing.signal)
  }

  async catchUp(): Promise<void> {
    do await this.recordQueued(0)
    while (this.hasQueue)
  }

  /** Null if the signal has aborted. */
  async #editsOf({ epoch, fromRevision, toRevision }: StoredBlock): Promise<EditedWords[] | null> {
    const filter = { ...searchedEdits, epoch, fromRevision, toRevision }
    const edits: EditedWords[] = []
    let length = 0
    let yieldedMs = performance.now()
    for (let after: ChangeRow | null = null; length < maxLength;) {
      const page = { order: 'asc', limit: editsPerRead, after, withoutSummaries: true } as const
      const rows: ChangeRow[] = await this.reader.changes(this.cluster, filter, page)
      for (const row of rows) {
        const words = length < maxLength ? await this.#wordsOf(row) : null
        if (words !== null) edits.push({ revision: row.revision, ordinal: row.ordinal, words })
        length += words?.length ?? 0
        if (performance.now() - yieldedMs < maxBlockingMs) continue
        await new Promise(setImmediate)
        if (this.pacing?.signal.aborted) return null
        yieldedMs = performance.now()
      }
      after = rows[editsPerRead - 1] ?? null
      if (after === null) break
    }
    return edits
  }

  /** Null leaves the edit unindexed, so that a search reads it. */
  async #wordsOf(row: ChangeRow): Promise<string | null> {
    const key = `${row.epoch} ${byteText(row.key)}`
    const isAfterBulky = Math.abs(row.atMs - (this.#bulkyMs.get(key) ?? -Infinity)) < rewrittenWithinMs
    if (isAfterBulky && row.op === 'update' && row.valueBytes > bulkyLength) return null
    try {
      const { linesOf, previousMs } = await editedLines(this.reader, this.cluster, row)
      const words = wordsOfLines(linesOf())
      const isRewritten = row.op === 'update' && row.atMs - (previousMs ?? 0) < rewrittenWithinMs
      if (!isRewritten || words.length <= bulkyLength) return words
      this.#bulkyMs.set(key, row.atMs, key.length)
      return null
    } catch (error) {
      // One corrupt value must not keep the rest of the history from being indexed.
      if (error instanceof AppError && error.code === 'INTERNAL') return null
      throw error
    }
  }
}
