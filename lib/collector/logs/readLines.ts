import type { LogKind } from '../../contract/clusters/logKinds'
import type { TimeSpan } from '../../core/time/timeSpan'
import { underMemberNames } from '../../members/logOwners'
import type { ObservedMember } from '../../members/observations'
import { readLine, stateKinds } from '../../members/readLine'
import type { AsyncReader, ClusterRef } from '../../store'

const maxLines = 3_000

/** Adds the stored log lines of a period to the members. `logged` is the part of the period that the lines cover. */
export async function withLines<Member extends Omit<ObservedMember, 'lines'>>(
  members: readonly Member[],
  reader: Pick<AsyncReader, 'logEntries'>,
  cluster: ClusterRef,
  span: TimeSpan,
  kinds: readonly LogKind[] = stateKinds,
) {
  const range = { fromMs: Math.floor(span.fromMs), toMs: Math.ceil(span.toMs) }
  const entries = (await reader.logEntries(cluster, { ...range, kinds, limit: maxLines, order: 'desc' }))
    // The read may be shared with other callers, so it is not reversed in place.
    .toReversed()
  const named = underMemberNames(
    entries,
    members.flatMap(({ name, ids }) => ids.map((id) => ({ id, name }))),
  )
  const linesOf = ({ name }: Member) => named.filter(({ member }) => member === name).map(readLine)
  const fromMs = entries.length < maxLines ? span.fromMs : (entries[0]?.atMs ?? 0)
  return {
    members: members.map((member) => ({ ...member, lines: linesOf(member) })),
    logged: { fromMs, toMs: entries.at(-1)?.atMs ?? fromMs },
  }
}
