import { firstIndex } from '@/lib/core/firstIndex'
import { maxBigInt, minBigInt } from '@/lib/core/int64'
import { hourMs } from '@/lib/core/time/lengths'
import { FIRST_INSIGNIFICANT } from '../../codes'
import type { RepeatableWrite, RetainOptions, SeriesOf } from '../../interfaces/retention'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createExpiringWrites, type SeriesRow, writesPerRead } from './expiringWrites'
import { replacesEditSql } from './horizons'
import { createInputCheck, createInputCounter, hashOfText, type InputCounts } from './inputCounts'

/** Finds the routine writes that must not expire early, because their series does not repeat often (ADR 0005). */

/** A write is routine if its series has this many writes in its own hour and the hours around it. */
const minRepeats = 20
const hoursAround = 24
/** If one command can have made them, the writes of one hour count this much, or a share of their number. */
const maxBulkCount = 7
/** Without this share, a batch system could fill the disk. */
const bulkShare = 1 / 25
const readsPerPause = 4
/** Later hours come first, because earlier ones have been pruned. */
const laterOffsets = Array.from({ length: hoursAround + 1 }, (_, at) => at)
const offsets = [...laterOffsets, ...laterOffsets.slice(0, -1).map((offset) => offset - hoursAround)]

/** `first` is the first known version of a key. */
export type Protection = 'first' | 'rare'

export interface KeyRevision {
  readonly keyId: number
  readonly revision: bigint
}
export const idOf = ({ keyId, revision }: KeyRevision) => `${keyId} ${revision}`

interface HourCounts {
  /** The series of one hour, sorted. Each number is the hash of a series, followed by five bits with its count. */
  readonly series: Float64Array
  readonly inputs: InputCounts
}
const noCounts: HourCounts = { series: new Float64Array(), inputs: new Float64Array() }
const countRange = 32
const hashOf = (series: string) => hashOfText(series) * countRange

const authoredId = ({ id, author }: RepeatableWrite) => (author === undefined ? id : `${id}\n${author}`)

function countIn(counts: Float64Array, hash: number): number {
  const found = counts[firstIndex(0, counts.length, (at) => (counts[at] ?? 0) >= hash)] ?? hash
  return found - hash < countRange ? found - hash : 0
}

/** The counts of one epoch's hours. It outlives a pass, because the next one needs nearly the same hours. */
export type CountedHours = Map<number, Partial<Record<'status' | 'heartbeats', HourCounts>>>

/** Keeps only the hours that a pass needs if it continues at one of these times. */
export function forgetDistantHours(counted: CountedHours, timesMs: readonly number[]): void {
  for (const hour of counted.keys())
    if (timesMs.every((atMs) => Math.abs(atMs / hourMs - hour) > hoursAround + 2)) counted.delete(hour)
}

export function createRareWrites(
  statements: Statements,
  epoch: EpochBounds,
  counted: CountedHours,
  { seriesOf, pause, signal }: Pick<RetainOptions, 'pause' | 'signal'> & { readonly seriesOf: SeriesOf },
) {
  const { inIntegers, indexedBy } = statements.dialect
  const epochs = createEpochReader(statements)
  const readWrites = createExpiringWrites(statements, epoch.id, seriesOf)
  const lastHour = Math.floor((epoch.lastMs ?? 0) / hourMs)
  /** The last hour can still get more writes, so it is counted again in each pass. */
  const unfinished: CountedHours = new Map()
  const nextChange = statements
    .select({ revision: int64, atMs: int })
    .from('change WHERE epoch_id = ? AND revision > ? ORDER BY revision LIMIT 1')
  /** These hours are known to have no changes. */
  let empty = { from: 0, to: 0 }

  async function* writesWithin(from: bigint, to: bigint, condition: string, ...binds: unknown[]) {
    let after = { revision: from, ordinal: -1 }
    for (let reads = 1; !signal.aborted; reads++) {
      const range = '(c.revision, c.ordinal) > (?, ?) AND c.revision <= ?'
      const rows = readWrites(`${range} AND ${condition}`, after.revision, after.ordinal, to, ...binds)
      yield* rows
      const last = rows[writesPerRead - 1]
      if (last === undefined) return
      after = last
      await (reads % readsPerPause === 0 ? pause() : new Promise(setImmediate))
    }
  }

  async function countHour(hour: number, ofClass: 'status' | 'heartbeats'): Promise<HourCounts> {
    if (hour >= empty.from && hour < empty.to) return noCounts
    const first = nextChange.get(epoch.id, epochs.revisionAt(epoch, hour * hourMs - 1) ?? -1n)
    empty = { from: hour, to: Math.floor((first?.atMs ?? Number.POSITIVE_INFINITY) / hourMs) }
    if (first === undefined || hour < empty.to) return noCounts
    const last = epochs.revisionAt(epoch, (hour + 1) * hourMs - 1) ?? -1n
    const isOfClass = `c.significance ${ofClass === 'status' ? '<' : '>='} ${FIRST_INSIGNIFICANT}`
    const found = new Map<string, { count: number; readonly mayBeBulk: boolean | undefined }>()
    const inputs = createInputCounter()
    for await (const { series } of writesWithin(first.revision, last, isOfClass)) {
      if (typeof series === 'string') continue
      inputs.add(series)
      // Authors can be removed before their writes are judged, so each write also counts without its author.
      for (const id of new Set([series.id, authoredId(series)]))
        found.set(id, { count: (found.get(id)?.count ?? 0) + 1, mayBeBulk: series.mayBeBulk })
    }
    const series = Float64Array.from(found, ([id, { count, mayBeBulk }]) => {
      const counted = mayBeBulk ? Math.max(Math.min(count, maxBulkCount), Math.floor(count * bulkShare)) : count
      return hashOf(id) + Math.min(counted, minRepeats)
    }).sort()
    return { series, inputs: inputs.counts() }
  }

  async function countsOf(hour: number, ofClass: 'status' | 'heartbeats'): Promise<HourCounts> {
    const hours = hour < lastHour ? counted : unfinished
    const known = hours.get(hour)?.[ofClass]
    if (known !== undefined) return known
    const counts = await countHour(hour, ofClass)
    if (!signal.aborted) hours.set(hour, { ...hours.get(hour), [ofClass]: counts })
    return counts
  }

  async function repeatsOften({ atMs, significance }: SeriesRow, series: RepeatableWrite): Promise<boolean> {
    const ofClass = significance === 'status' ? 'status' : 'heartbeats'
    const hour = Math.floor(atMs / hourMs)
    const hash = hashOf(authoredId(series))
    const checkInputs = createInputCheck(series, minRepeats)
    let repeats = 0
    for (const offset of offsets) {
      if (hour + offset > lastHour) continue
      const counts = await countsOf(hour + offset, ofClass)
      repeats += countIn(counts.series, hash)
      const hasUsualInputs = checkInputs(counts.inputs)
      if (hasUsualInputs && repeats >= minRepeats) return true
    }
    return false
  }

  /** Returns the first versions and the rare writes among these changes. */
  async function protectedAmong(changes: readonly KeyRevision[]): Promise<SeriesRow[]> {
    if (changes.length === 0) return []
    const wanted = new Set(changes.map(idOf))
    const revisions = changes.map(({ revision }) => revision)
    const rows = writesWithin(
      revisions.reduce(minBigInt),
      revisions.reduce(maxBigInt),
      `c.revision ${inIntegers} AND c.key_id + 0 ${inIntegers}`,
      JSON.stringify([...new Set(revisions.map(String))]),
      JSON.stringify([...new Set(changes.map(({ keyId }) => keyId))]),
    )
    const found: SeriesRow[] = []
    for await (const row of rows) {
      const { series } = row
      if (series === 'expires' || !wanted.has(idOf(row))) continue
      if (series === 'first' || !(await repeatsOften(row, series))) found.push(row)
    }
    return found
  }

  /**
   * Returns the rare writes that a later one, an edit or a deletion has replaced up to a revision. Any other can still be
   * its key's configuration, which an older edit would then seem to be.
   */
  async function replacedAmong(rare: readonly SeriesRow[], through: bigint): Promise<SeriesRow[]> {
    const later = `change AS n ${indexedBy('change_key')}
      WHERE n.key_id = ? AND n.epoch_id = ? AND n.revision > ? AND n.revision <= ?`
    const readEach = (rest: string) => {
      const select = statements
        .select({ keyId: int('n.key_id'), revision: int64('n.revision') })
        .from(`${later} ${rest}`)
      return statements.each(rare, ({ keyId, revision }) => [select, keyId, epoch.id, revision, through])
    }
    const edits = readEach(`AND ${replacesEditSql('n')} ORDER BY n.revision LIMIT 1`)
    // In a pruned history, only the version before it separates a rare write from the previous one.
    const following = readEach('ORDER BY n.revision LIMIT 2')
    const rareSuccessors = new Set((await protectedAmong(following.flat())).map(idOf))
    return rare.filter(
      ({ op }, at) =>
        op === 'delete' || edits[at]?.length || following[at]?.some((next) => rareSuccessors.has(idOf(next))),
    )
  }

  /**
   * Returns the protected ones among these changes, by {@link idOf}. Rare writes expire up to the revision
   * `expiredThrough`. The result is incomplete if the signal has aborted.
   */
  return async (changes: readonly KeyRevision[], expiredThrough: bigint): Promise<Map<string, Protection>> => {
    const found = await protectedAmong(changes)
    const expired = found.filter(({ series, revision }) => series !== 'first' && revision <= expiredThrough)
    const replaced = new Set(expired.length === 0 ? [] : await replacedAmong(expired, expiredThrough))
    const kept = found.filter((row) => !replaced.has(row))
    return new Map(kept.map((row) => [idOf(row), row.series === 'first' ? 'first' : 'rare']))
  }
}
export type FindProtected = ReturnType<typeof createRareWrites>
