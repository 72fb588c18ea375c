import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { significanceOf } from '../../../block/kinds'
import { FIRST_INSIGNIFICANT } from '../../../codes'
import type { ClusterRef } from '../../../store'
import { createYielder } from '../../engine/yielder'
import type { Tally } from '../sums/periodSums'
import { type BlockMatches, matchingRows } from './matchingRows'
import { type FilterParts, selectionOf, spansOf } from './selection'
import type { Tallies } from './tallyReader'

/** Returns the label of each key, or null to leave it out. Keys with the same label are counted together. */
export type KeyLabels = (keyIds: ArrayLike<number>) => ArrayLike<number | null>

/** Counts the writes of each key that retention has kept, from blocks. */
export async function* keyTallies(
  parts: FilterParts,
  cluster: ClusterRef,
  { fromMs, toMs }: TimeSpan,
  bucketMs: number,
  labelsOf: KeyLabels,
): Tallies {
  const filter = { fromMs, toMs: toMs - 1, origin: 'watch' } as const
  const selection = selectionOf(parts, cluster, filter)
  if (selection === null) return
  const options = {
    order: 'asc',
    isBrief: false,
    isExact: false,
    parts: ['keyIds', 'keyOfRow', 'times', 'sizes'],
  } as const
  const yielder = createYielder()
  for (const span of spansOf(parts, cluster, filter)) {
    for (const matches of matchingRows(parts.statements, span, selection, options)) {
      if (matches !== null) yield talliesOf(matches, bucketMs, labelsOf(matches.block.column('keyIds')))
      await yielder.next()
    }
  }
}

function talliesOf({ block, rows }: BlockMatches, bucketMs: number, labels: ArrayLike<number | null>): Tally[] {
  const startOf = (atMs: number) => Math.floor(atMs / bucketMs) * bucketMs
  const isMeaningless = block.kinds.map(({ code }) => Number(significanceOf(code) >= FIRST_INSIGNIFICANT))
  const kindOfRow = block.column('kindOfRow')
  const keyOfRow = block.column('keyOfRow')
  const sizes = block.column('sizes')
  const times = startOf(block.firstMs) === startOf(block.lastMs) ? null : block.column('times')
  const tallies: Tally[] = []
  /** The newest tally of each key of the block, and of each label. */
  const ofKeys = new Array<Tally | undefined>(labels.length)
  const ofLabels = new Map<number, Tally>()
  let startMs = startOf(block.firstMs)
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at] ?? 0
    if (times !== null && block.firstMs + (times[row] ?? 0) >= startMs + bucketMs)
      startMs = startOf(block.firstMs + (times[row] ?? 0))
    const key = keyOfRow[row] ?? 0
    let tally = ofKeys[key]
    if (tally?.startMs !== startMs) {
      const label = labels[key] ?? null
      if (label === null) continue
      tally = ofLabels.get(label)
      if (tally?.startMs !== startMs) {
        tally = { label, startMs, changes: 0, bytes: 0, meaningless: 0 }
        ofLabels.set(label, tally)
        tallies.push(tally)
      }
      ofKeys[key] = tally
    }
    tally.changes++
    tally.bytes += sizes[row] ?? 0
    tally.meaningless += isMeaningless[kindOfRow[row] ?? 0] ?? 0
  }
  return tallies
}
