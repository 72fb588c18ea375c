import type { ColumnName, Numbers } from '../../../block/columns'
import type { Kinds } from '../../../block/kinds'

/**
 * A block describes the changes of consecutive revisions in columns (ADR 0280). A stored block is exact, or it is
 * missing and a reader builds it from the changes.
 */

/** The revisions in (after, through] of an epoch. */
export interface BlockRange {
  readonly epochId: number
  readonly after: bigint
  readonly through: bigint
}

export interface BlockHead extends BlockRange {
  /** A random number that tells a stored block from its replacement. Null if the block was built for one read. */
  readonly stamp: number | null
  readonly firstMs: number
  readonly lastMs: number
  readonly changes: number
  readonly kinds: Kinds
  /** The kinds that have a change whose edited lines are not in `lineWords`. Null until those words are built. */
  readonly unindexedKinds: readonly number[] | null
}

/** The texts of `words` are the block's keys and then its summaries. Those of `lineWords` are its changes. */
export type WordsName = 'words' | 'lineWords'
export type PartName = ColumnName | WordsName

/** A stored block has only the parts with which it was opened. */
export interface Block extends BlockHead {
  column(name: ColumnName): Numbers
  words(name: WordsName): Uint8Array
}

/** A block is closed with the revision of this change. */
export const changesPerBlock = 16_384
/** This keeps the offsets of revisions exact as numbers. */
export const maxRevisionsPerBlock = 2n ** 40n

/** Every change whose lines are indexed has this word, which no line has. */
export const indexedWord = '\0'
