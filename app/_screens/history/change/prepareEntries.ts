import type { DiffResponse } from '@/lib/contract'

/** How one entry of a redacted Secret differs between two versions. */
export interface EntryChange {
  readonly name: string
  /** A description such as "1.2 KiB, fingerprint 0f…", or null if the entry does not exist. */
  readonly before: string | null
  readonly after: string | null
  readonly state: 'equal' | 'unknown' | 'replaced' | 'added' | 'removed'
}

/** Compares two versions of a Secret by entry. Returns null for older history, which has no per-entry fingerprints. */
export function prepareEntries(
  diff: Pick<DiffResponse, 'before' | 'after' | 'incomparable'>,
): readonly EntryChange[] | null {
  const [old, now] = [entriesOf(diff.before), entriesOf(diff.after)]
  if (old === null || now === null || old.size + now.size === 0) return null
  const same = diff.incomparable ? 'unknown' : 'equal'
  return [...new Set([...old.keys(), ...now.keys()])].sort().map((name) => {
    const [before, after] = [old.get(name) ?? null, now.get(name) ?? null]
    const state = before === null ? 'added' : after === null ? 'removed' : before === after ? same : 'replaced'
    return { name, before, after, state }
  })
}

/** Parses a redacted Secret: a header line, then one line per entry. Returns null if only the header was recorded. */
function entriesOf(printed: string): ReadonlyMap<string, string> | null {
  const lines = printed.split('\n').filter((line) => line !== '')
  if (lines.length === 1) return null
  return new Map(
    lines.slice(1).flatMap((line) => {
      const at = line.indexOf(': ')
      return at === -1 ? [] : [[line.slice(0, at), line.slice(at + 2)]]
    }),
  )
}
