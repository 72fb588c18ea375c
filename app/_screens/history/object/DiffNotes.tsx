import type { DiffResponse } from '@/lib/contract'
import { incomparableNote, simplifiedDiffNote } from '@/lib/format/diffNotes'
import { approximateDiffNote } from '@/lib/format/pruned'
import { isTruncatedValue } from './longLines'

export type ComparedTexts = Pick<DiffResponse, 'before' | 'after' | 'simplified' | 'approximate' | 'incomparable'>

/** Says in which ways a comparison of lines is incomplete. */
export function DiffNotes({ diff, className }: { diff: ComparedTexts; className: string }) {
  return (
    <>
      {[diff.before, diff.after].some(isTruncatedValue) && (
        <p className={className}>Only the first 2 MiB of these values are compared.</p>
      )}
      {diff.simplified && <p className={className}>{simplifiedDiffNote}</p>}
      {diff.approximate && <p className={className}>{approximateDiffNote}</p>}
      {diff.incomparable && <p className={className}>{incomparableNote}</p>}
    </>
  )
}
