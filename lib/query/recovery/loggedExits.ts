import type { Member } from '../../contract'
import { asShown } from '../../core/cluster/memberName'
import type { Scope } from '../../history/common/scope'
import { type ExitReason, exitReasonOf } from '../../incidents/timeline/dataFaults'
import { underMemberNames } from '../../members/logOwners'
import type { ClusterRow } from '../../store/store'

const kinds = ['starting', 'ready', 'panic', 'fatal', 'corruption'] as const
const linesPerMember = 100

/** Returns what the log of each silent member says about its data since it last served, by member ID. */
export async function loggedExits({ reader, nowMs }: Scope, row: ClusterRow, members: readonly Member[]) {
  const query = { fromMs: 0, toMs: nowMs, kinds, limit: linesPerMember, order: 'desc' } as const
  const names = asShown(members).filter(({ name }) => name !== '')
  async function linesOf({ name, displayName, peerUrls }: Member) {
    if (displayName === undefined) {
      const own = await reader.logEntries(row, { ...query, member: name })
      if (own.length > 0 || peerUrls.length > 0) return own
    }
    // The name of its log is not unique, or the member is known only from its metrics and has another name there.
    const all = await reader.logEntries(row, { ...query, limit: linesPerMember * members.length })
    return underMemberNames(all, names).filter(({ member }) => member === (displayName ?? name))
  }
  const silent = members.filter(({ latencyMs, name }) => latencyMs === null && name !== '')
  const exits = silent.map(async (one) => [one.id, exitReasonOf((await linesOf(one)).toReversed())] as const)
  return new Map<string, ExitReason | null>(await Promise.all(exits))
}
