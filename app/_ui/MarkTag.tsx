import { type MarkKind, markKinds } from '../_charts/prepareMarks'

/** The letter of a marker on a time axis. Merged markers show their count. */
export function MarkTag({ kind, count = 1 }: { kind: MarkKind; count?: number }) {
  return (
    <b
      className="mark-tag"
      data-kind={kind}
      data-letter={count > 1 ? Math.min(count, 99) : markKinds[kind].letter}
      aria-hidden="true"
    />
  )
}
