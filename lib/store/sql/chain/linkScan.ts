import { bytesPerChecksum, type LinkHasher } from '../../chain/linkHasher'
import { compactInteger, type Integer } from '../../value/integer'
import type { Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'
import { beforeAll, type ChainPosition, isAfter, rowsPerPage } from './chainRows'
import { ChangePage, field } from './changePage'
import { checkOrder } from './checkOrder'
import type { ChainFinding, EpochProgress } from './findings'
import type { EpochFacts } from './historyHead'
import { createPageChanges } from './pageChanges'
import { createVersionCheck } from './versionCheck'

/**
 * Goes through the changes in the order of their positions, hashes those of each link, and checks the versions of all.
 * It never accepts a link that reading its rows with `chainRows.ts` would reject. It may decline an intact one.
 */

/** A link with the changes in (after, through]. */
export interface ScannedLink {
  readonly seq: number
  readonly after: ChainPosition
  readonly through: ChainPosition
  readonly checksums: Buffer
  /** Whether a later link states which changes it has. It can then lack some of a revision. */
  readonly isAmended: boolean
}

export interface ScanRun {
  readonly signal: AbortSignal | undefined
  /** Gets the number of changes that were hashed, and how many of them have a value. */
  readonly onChanges: (changes: number, values: number) => void
  /** Gets each page's first version that does not follow from its key's earlier changes. The scan continues. */
  readonly onBadVersion: (finding: ChainFinding) => void
}

export function createLinkScan(
  statements: Statements,
  clusterId: number,
  hasher: LinkHasher,
  { signal, onChanges, onBadVersion }: ScanRun,
) {
  const rows = createPositionScan(statements, clusterId, onBadVersion)
  const { page } = rows

  async function hashIfIntact(link: ScannedLink, progress: EpochProgress): Promise<boolean> {
    const { checksums, isAmended } = link
    const here = { epochId: progress.facts.id, seq: link.seq }
    const through = compactPosition(link.through)
    const before = compactPosition(link.after)
    const order = { firstRevision: progress.firstRevision, lastMs: progress.lastMs }
    const count = checksums.byteLength / bytesPerChecksum
    let changes = 0
    let values = 0
    rows.seek(progress.facts, link.after)
    for (let row = rows.next(through); row >= 0; row = rows.next(through)) {
      if (page.number(row, field.isLate) === 1) continue
      if (changes === count || !rows.isRegular()) return false
      try {
        const change = rows.changes.read(row, here)
        if (hasher.add(change) !== checksums.readUInt32BE(changes * bytesPerChecksum)) return false
        if (checkOrder(before, change, order, isAmended) !== null) return false
        before.revision = change.revision
        before.ordinal = change.ordinal
        if (change.value !== null) values++
      } catch (error) {
        if (isCorruption(error)) return false
        throw error
      }
      if (++changes % rowsPerPage > 0) continue
      await new Promise(setImmediate)
      if (signal?.aborted) return false
    }
    if (changes < count || !rows.isRegular() || link.through.revision > progress.facts.cursor) return false
    Object.assign(progress, order)
    onChanges(changes, values)
    return true
  }

  return {
    /** If it returns false, the hasher has an unknown part of the changes, and the progress is as before. */
    hashIfIntact,
    /** Passes the rest of a declined link, whose versions must be checked too. */
    async skipThrough(position: ChainPosition): Promise<void> {
      const through = compactPosition(position)
      for (let row = rows.next(through); row >= 0 && !signal?.aborted; row = rows.next(through))
        if (row === 0) await new Promise(setImmediate)
    },
  }
}

interface CompactPosition {
  revision: Integer
  ordinal: number
}

const compactPosition = ({ revision, ordinal }: ChainPosition): CompactPosition => ({
  revision: compactInteger(revision),
  ordinal,
})

/** Loads one page after the other. A page serves many links, because in a quiet cluster each has few changes. */
function createPositionScan(statements: Statements, clusterId: number, onBadVersion: ScanRun['onBadVersion']) {
  const page = new ChangePage(statements)
  const changes = createPageChanges(statements, clusterId, page)
  let scanned: { readonly epoch: EpochFacts; readonly checkVersions: ReturnType<typeof createVersionCheck> } | null =
    null
  /** The page starts after this position. */
  let start = beforeAll
  /** All rows up to this position were returned, and no others. Null if there is no such position. */
  let passed: CompactPosition | null = null
  let row = 0
  /** A cell of the wrong type can misplace its row, so no later page is trusted either. */
  let isRegular = true

  function load(after: ChainPosition): void {
    if (scanned === null) return
    page.load(scanned.epoch, after)
    start = after
    row = 0
    isRegular &&= page.isRegular
    changes.restart()
    const finding = scanned.checkVersions(page)
    if (finding !== null) onBadVersion(finding)
  }

  return {
    page,
    changes,
    isRegular: () => isRegular,
    seek(epoch: EpochFacts, after: ChainPosition): void {
      const { revision, ordinal } = compactPosition(after)
      if (scanned?.epoch === epoch && passed?.revision === revision && passed.ordinal === ordinal) return
      scanned = { epoch, checkVersions: createVersionCheck(statements, epoch) }
      passed = { revision, ordinal }
      load(after)
    },
    /** Returns the next row of the page, or -1 if no change is left up to `through`. */
    next(through: CompactPosition): number {
      if (row === page.rows && !page.isLast) {
        const last = page.positionOf(row - 1)
        if (!isAfter(last, start)) throw new RangeError('the positions of changes are not integers')
        load(last)
      }
      if (row < page.rows && !isBeyond(page.integer(row, field.revision), page.number(row, field.ordinal), through))
        return row++
      // A link can end before the one before it. The next one then starts again from there.
      passed = passed !== null && isBeyond(passed.revision, passed.ordinal, through) ? null : through
      return -1
    },
  }
}

const isBeyond = (revision: Integer, ordinal: number, through: CompactPosition) =>
  revision === through.revision ? ordinal > through.ordinal : revision > through.revision
