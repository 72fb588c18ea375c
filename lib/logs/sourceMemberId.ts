import type { LogEntry, LogSourceId } from '../store'

/**
 * Returns a function that gives the next lines of a source the member ID that its other lines have. Most lines do not
 * have one, and the sources of several members can have the same name.
 */
export function trackSourceMemberId({ type }: LogSourceId): (entries: LogEntry[]) => LogEntry[] {
  let current: string | undefined
  return (entries) => {
    // A shipper can mix the lines of several hosts.
    if (type === 'push') return entries
    const ids = new Set(entries.flatMap(({ fields: { memberId } }) => (memberId && memberId !== '0' ? memberId : [])))
    if (ids.size > 0) current = ids.size === 1 ? [...ids][0] : undefined
    // The parser can still add a stack trace to these fields, so they are not copied.
    for (const { fields } of entries) if (current && fields.memberId === undefined) fields.sourceMemberId = current
    return entries
  }
}
