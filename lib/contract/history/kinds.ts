import { type ChangeMark, type EpochKind, type GapKind, type Holders, restoreKinds } from './kindIds'
import { legacyEpochKind, legacyFellTo, legacyGapKind, legacyHolders, legacyMarks } from './legacyKinds'

/** Returns the kinds of rows and API items. Those from an older database or an older server have only a text. */

export interface GapWithKind {
  readonly kind?: GapKind | undefined
  readonly reason: string
}

interface EpochWithKind {
  readonly kind?: EpochKind | undefined
  readonly fellTo?: bigint | undefined
  readonly reason: string | null
}

interface MarkedChange {
  readonly marks?: readonly ChangeMark[] | undefined
  readonly holders?: Holders | undefined
  readonly summary: string | null
}

export const gapKindOf = ({ kind, reason }: GapWithKind): GapKind => kind ?? legacyGapKind(reason)

export const epochKindOf = ({ kind, reason }: EpochWithKind): EpochKind => kind ?? legacyEpochKind(reason)

/** Whether an epoch began because etcd's history changed. */
export const beganWithRestore = (epoch: EpochWithKind | undefined): boolean =>
  epoch !== undefined && restoreKinds.some((kind) => kind === epochKindOf(epoch))

/** The cluster's revision at the start of an epoch, if it was below the recorded one. */
export const fellToOf = ({ kind, fellTo, reason }: EpochWithKind): bigint | undefined =>
  kind === undefined ? legacyFellTo(reason) : fellTo

export const marksOf = ({ marks, summary }: MarkedChange): readonly ChangeMark[] => marks ?? legacyMarks(summary)

export const hasMark = (change: MarkedChange, mark: ChangeMark): boolean => marksOf(change).includes(mark)

export const holdersOf = ({ marks, holders, summary }: MarkedChange): Holders | undefined =>
  marks === undefined ? legacyHolders(summary) : holders
