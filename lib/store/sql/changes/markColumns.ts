import { type ChangeMark, changeMarks, type Holders } from '../../../contract/history/kindIds'
import { codeOf } from '../../codes'
import type { ChangeInput, ChangeRow } from '../../store'

/** A change's marks are stored as bits, and its holders as JSON. NULL means that it has none. */

type Marks = Pick<ChangeRow, 'marks' | 'holders'>

export interface StoredMarks {
  readonly markBits: number | null
  readonly holdersJson: string | null
}

/** The last mark is the sign of a 16-bit integer. */
export const bitsOf = (marks: readonly ChangeMark[]): number =>
  (marks.reduce((bits, mark) => bits | (1 << codeOf(changeMarks, mark)), 0) << 16) >> 16

const unmarked: Marks = { marks: [] }

export const encodeMarks = ({ marks = [], holders }: Pick<ChangeInput, keyof Marks>): StoredMarks => ({
  markBits: bitsOf(marks),
  holdersJson: holders === undefined ? null : JSON.stringify(holders),
})

export function decodeMarks({ markBits, holdersJson }: StoredMarks): Marks {
  if (!markBits) return unmarked
  const marks = changeMarks.filter((_, code) => (markBits >> code) & 1)
  // The cast is safe, because only `encodeMarks` writes this JSON.
  return holdersJson === null ? { marks } : { marks, holders: JSON.parse(holdersJson) as Holders }
}
