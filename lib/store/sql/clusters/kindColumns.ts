import { epochKinds, gapKinds } from '../../../contract/history/kindIds'
import { mapped, text } from '../engine/columns'

/** The kinds of a gap `g` and an epoch `e`. They are undefined in rows from before storage format 12. */

export const gapKindColumn = mapped(text.orNull('g.kind'), (stored) => gapKinds.find((kind) => kind === stored))
export const epochKindColumn = mapped(text.orNull('e.kind'), (stored) => epochKinds.find((kind) => kind === stored))
