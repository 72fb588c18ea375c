import type { Caveat } from '../../contract'
import { caveat } from '../../history/common/caveats'

/** nginx answers 502 if all headers exceed 4 kB, and the others take up to 1.5 kB. */
const maxCaveatsHeaderBytes = 2_000
/** A text can quote an error. */
const maxTextLength = 300

const encoded = (caveats: readonly Caveat[]) => encodeURIComponent(JSON.stringify(caveats))

/** Encodes caveats for a header. What does not fit is counted by its kind, so that no kind is ever missing. */
export function encodedCaveats(caveats: readonly Caveat[]): string {
  let header = encoded(caveats)
  const brief = caveats.map(({ intervals: _intervals, text, ...rest }) => ({
    ...rest,
    text: text.length > maxTextLength ? `${text.slice(0, maxTextLength)}...` : text,
  }))
  // A caveat takes at least 100 bytes.
  let listed = Math.min(brief.length, maxCaveatsHeaderBytes / 100)
  for (; header.length > maxCaveatsHeaderBytes; listed--) {
    const counted = [...Map.groupBy(brief.slice(listed), ({ kind }) => kind)].map(([kind, { length }]) =>
      caveat(kind, `Further caveats of the kind ${kind}: ${length}.`),
    )
    header = encoded([...brief.slice(0, listed), ...counted])
  }
  return header
}
