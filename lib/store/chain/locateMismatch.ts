import { bytesPerChecksum } from './linkHasher'

/** Finds the altered change in a hash chain link that failed verification. A link stores one checksum per change. */

export interface LinkedRow {
  readonly checksum: number
  readonly revision: bigint
  readonly ordinal: number
  readonly key: Uint8Array
}

export interface Mismatch {
  readonly revision: bigint
  readonly toRevision: bigint
  readonly key: Uint8Array | null
  readonly reason: string
}

type Bounds = { from: bigint; through: bigint }

/** Returns the first difference, or null if all checksums match. `bounds` is the link's range of revisions. */
export function locateMismatch(checksums: Uint8Array, rows: readonly LinkedRow[], bounds: Bounds): Mismatch | null {
  const view = new DataView(checksums.buffer, checksums.byteOffset, checksums.byteLength)
  const count = Math.floor(checksums.byteLength / bytesPerChecksum)
  const stored = (at: number) => (at < count ? view.getUint32(at * bytesPerChecksum) : null)
  let at = 0
  while (at < count && rows[at]?.checksum === stored(at)) at++
  const row = rows[at]
  if (at === count && row === undefined) return null
  if (row === undefined || rows.length < count) return missing(rows[at - 1], row, bounds)
  const added = rows.length > count && (at === count || rows[at + 1]?.checksum === stored(at))
  const reason = added ? 'this change was not written by etcdscope' : 'this change was altered after it was stored'
  return { revision: row.revision, toRevision: row.revision, key: row.key, reason }
}

function missing(before: LinkedRow | undefined, after: LinkedRow | undefined, bounds: Bounds): Mismatch {
  const from = before?.revision ?? bounds.from
  const expected = before !== undefined && before.revision === after?.revision ? before.ordinal + 1 : 0
  if (after !== undefined && after.ordinal !== expected) {
    const reason = `change ${expected} of this revision is missing: the next change is ${after.ordinal}`
    return { revision: after.revision, toRevision: after.revision, key: null, reason }
  }
  const last = after === undefined ? bounds.through : after.revision - 1n
  const toRevision = last < from ? from : last
  return { revision: from, toRevision, key: null, reason: 'a recorded change is missing' }
}
