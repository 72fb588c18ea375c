import { firstIndex } from '@/lib/core/firstIndex'
import type { Numbers } from '../../../block/columns'
import { opOf } from '../../../block/kinds'
import type { ChangePosition } from '../../../store'
import type { Statements } from '../../engine/statements'
import type { Block, BlockHead, PartName } from '../blocks/block'
import { headsOf, type Order, openBlocks } from '../blocks/blockSource'
import { allOf } from '../blocks/buildBlock'
import type { KindFilter } from './kindFilter'
import type { Selection, Span } from './selection'
import type { Candidate } from './wordFilter'

/** Applies a selection to the blocks of a span. */

export interface BlockMatches {
  readonly block: Block
  /** In ascending order. */
  readonly rows: Uint32Array
  /** In a search of edits, a flag for each row of the block whose lines are indexed. */
  readonly isIndexed?: Uint8Array
}

export interface MatchOptions {
  readonly order: Order
  readonly isBrief: boolean
  /** Otherwise, the matches can include changes that fail `span.only`. */
  readonly isExact: boolean
  /** What the caller reads of the blocks, besides `kindOfRow`. */
  readonly parts: readonly PartName[]
  readonly withAuthors?: boolean
  /**
   * Gets a block in which the kinds decide everything, with a flag for each kind that matches. If it returns true, the
   * block is not opened.
   */
  readonly takeWhole?: (head: BlockHead, matches: Int32Array) => boolean
}

const maxOpenedTogether = 32

/** Yields null after work without a match, so that the caller can let other reads have their turns. */
export function* matchingRows(
  statements: Statements,
  span: Span,
  selection: Selection,
  options: MatchOptions,
): Generator<BlockMatches | null> {
  const { kinds, keys, words } = selection
  const { order, isBrief, isExact, takeWhole } = options
  const content = {
    only: allOf(kinds.content.only, keys.ofKey, keys.ofChange, span.only),
    index: kinds.content.index,
    withAuthors: kinds.content.withAuthors || words?.needsAuthors === true || options.withAuthors === true,
  }
  const isInside = ({ after, through }: BlockHead) =>
    after + 1n >= span.from && through <= span.to && span.after === null
  const situationOf = (head: BlockHead) => constantSituation(kinds, span, head)
  function candidateOf(head: BlockHead): Candidate[] {
    const situation = situationOf(head)
    const verdicts = head.kinds.map((kind) => kinds.verdictsOf(kind) & (situation === null ? -1 : 1 << situation))
    if (!verdicts.some(Boolean)) return []
    const isWhole =
      situation !== null && isInside(head) && words === null && (keys.verdictsOf === null || head.stamp === null)
    return isWhole && takeWhole?.(head, verdicts) ? [] : [{ head, verdicts }]
  }

  function matchesIn(block: Block): BlockMatches | null {
    // The conditions on keys are part of the content of a block that was built.
    const ofKeys = block.stamp === null ? undefined : keys.verdictsOf?.(block.column('keyIds'))
    if (ofKeys?.some(Boolean) === false) return null
    let rows = rowsOfKinds(kinds, span, block, isInside(block) ? [0, block.changes] : boundsOf(block, span, order))
    if (ofKeys !== undefined) rows = rowsOfKeys(block, rows, ofKeys)
    const found = words?.amongRows(block, rows) ?? { rows }
    return found.rows.length === 0 ? null : { block, ...found }
  }

  const parts = new Set<PartName>(['kindOfRow', ...options.parts, ...(words?.parts ?? [])])
  let together = isBrief ? 1 : maxOpenedTogether
  for (const heads of headsOf(statements, { epochId: span.epoch.id, ...span, order, isBrief, isExact, content })) {
    const ofKinds = heads.flatMap(candidateOf)
    const left = (words?.amongBlocks(ofKinds) ?? ofKinds).map(({ head }) => head)
    for (; left.length > 0; together = Math.min(maxOpenedTogether, 2 * together)) {
      const some = left.splice(0, together)
      const isCut = some.some((head) => !isInside(head) || situationOf(head) === null)
      const names = parts.union(new Set<PartName>(isCut ? ['offsets', 'ordinals', 'times'] : []))
      if (keys.verdictsOf !== null) names.add('keyIds').add('keyOfRow')
      for (const block of openBlocks(statements, some, [...names], content)) yield matchesIn(block)
    }
    yield null
  }
}

/** The situation of all changes of a block, or null if they can have several. */
function constantSituation(kinds: KindFilter, span: Span, head: BlockHead): number | null {
  const { turningMs, turningRevisions } = kinds
  const nextMs = turningMs[firstIndex(0, turningMs.length, (at) => (turningMs[at] ?? 0) > head.firstMs)] ?? Infinity
  const turns = nextMs <= head.lastMs || turningRevisions.some((one) => one > head.after + 1n && one <= head.through)
  return turns ? null : kinds.situationOf(span.epoch.epoch, head.through, head.firstMs)
}

/** The first row of a block that is in the span, and the first one beyond it. */
function boundsOf(block: Block, span: Span, order: Order): [number, number] {
  const offsets = block.column('offsets')
  const ordinals = block.column('ordinals')
  const firstFrom = ({ revision, ordinal }: Omit<ChangePosition, 'epoch'>) => {
    const offset = Number(revision - block.after)
    return firstIndex(0, block.changes, (row) => ((offsets[row] ?? 0) - offset || (ordinals[row] ?? 0) - ordinal) >= 0)
  }
  const low = firstFrom({ revision: span.from, ordinal: 0 })
  const high = firstFrom({ revision: span.to + 1n, ordinal: 0 })
  if (span.after === null) return [low, high]
  return order === 'desc'
    ? [low, Math.min(high, firstFrom(span.after))]
    : [Math.max(low, firstFrom({ ...span.after, ordinal: span.after.ordinal + 1 })), high]
}

function rowsOfKinds(kinds: KindFilter, span: Span, block: Block, [low, high]: [number, number]): Uint32Array {
  const verdicts = block.kinds.map(kinds.verdictsOf)
  const kindOfRow = block.column('kindOfRow')
  const situation = constantSituation(kinds, span, block)
  const rows = selectRows(low, high, kindOfRow, verdicts, situation === null ? -1 : 1 << situation)
  if (situation !== null) return rows
  const offsets = block.column('offsets')
  const times = block.column('times')
  return rows.filter((row) => {
    const own = kinds.situationOf(
      span.epoch.epoch,
      block.after + BigInt(offsets[row] ?? 0),
      block.firstMs + (times[row] ?? 0),
    )
    return ((verdicts[kindOfRow[row] ?? 0] ?? 0) >> own) & 1
  })
}

// These two loops see every change of a long range, and `filter` would take several times as long.

function selectRows(low: number, high: number, kindOfRow: Numbers, verdicts: Int32Array, mask: number): Uint32Array {
  const rows = new Uint32Array(Math.max(0, high - low))
  let count = 0
  for (let row = low; row < high; row++) if ((verdicts[kindOfRow[row] ?? 0] ?? 0) & mask) rows[count++] = row
  return rows.subarray(0, count)
}

function rowsOfKeys(block: Block, rows: Uint32Array, opsOfKeys: Uint8Array): Uint32Array {
  const opsOfKinds = block.kinds.map(({ code }) => 1 << opOf(code))
  const kindOfRow = block.column('kindOfRow')
  const keyOfRow = block.column('keyOfRow')
  let count = 0
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at] ?? 0
    if ((opsOfKeys[keyOfRow[row] ?? 0] ?? 0) & (opsOfKinds[kindOfRow[row] ?? 0] ?? 0)) rows[count++] = row
  }
  return rows.subarray(0, count)
}
