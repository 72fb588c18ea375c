import type { KeyEvent } from '../../etcd'

/**
 * Notices records that a database must have and lacks, as in a copy that was made while etcd wrote to the file. The
 * pages of such a copy can all be valid. Every revision after the compacted one has a record, and a compaction keeps
 * the last version of each key that exists.
 */
export function createRecordCheck(compactRevision: bigint) {
  // The first write of a cluster has revision 2.
  let last = compactRevision > 1n ? compactRevision : 1n
  let problem: string | null = null
  return {
    /** Takes the records in revision order. `existed` says whether the key has an earlier record that is no deletion. */
    add({ type, modRevision, version }: KeyEvent, existed: boolean): void {
      if (modRevision <= compactRevision) return
      if (modRevision > last + 1n) problem ??= `revision ${last + 1n} is missing`
      else if (!existed && (type === 'delete' || version > 1n))
        problem ??= `revision ${modRevision} changes a key whose earlier version is missing`
      last = modRevision
    },
    problem: () => problem,
  }
}
