import { createLinkHasher, genesisHash } from './linkHasher'

/** The hashed fields of an operator log entry. `before` and `after` are the stored JSON texts. */
export interface HashedLogEntry {
  readonly atMs: number
  readonly by: string | null
  readonly kind: string
  readonly name: string
  readonly note: string | null
  readonly before: string | null
  readonly after: string | null
}

/** Log entries are hashed as chain links of this kind. History links never use it, so the two cannot be confused. */
const linkKind = 255
const hasher = createLinkHasher()

/** Adds the sequence number and the hash that continue the log. */
export function nextLogEntry(previous: { seq: number; hash: Uint8Array } | null, entry: HashedLogEntry) {
  const { atMs, by, kind, name, note, before, after } = entry
  const seq = (previous?.seq ?? 0) + 1
  const body = JSON.stringify([atMs, by, kind, name, note, before, after])
  hasher.begin(previous?.hash ?? genesisHash)
  const throughRevision = BigInt(seq)
  const hash = hasher.end({ kind: linkKind, epoch: 0, throughRevision, throughOrdinal: null, changes: 0, body })
  return { ...entry, seq, hash: new Uint8Array(hash) }
}
