import type { LeaderTransition } from '../contract/clusters/leaderTransition'
import type { LogKind } from '../contract/clusters/logKinds'
import { groupBy } from '../core/groupBy'
import { contains } from '../core/time/timeSpan'
import type { LeaderChangeInput } from '../store'
import type { Line, ObservedMember } from './observations'

/** The lines that `loggedChanges` reads. */
export const electionKinds: readonly LogKind[] = [
  'leader-elected',
  'leader-lost',
  'leader-transfer',
  'election-started',
  'signal',
]

/** Derives leader changes from the Raft lines of the members' logs. */
export function loggedChanges(members: readonly Omit<ObservedMember, 'scrapes'>[]): LeaderChangeInput[] {
  const memberOf = (id = '') => members.find(({ ids }) => ids.includes(id))
  const lines = members
    .flatMap((member) => member.lines.flatMap((one) => (one.term === undefined ? [] : { ...one, member })))
    .sort((a, b) => a.atMs - b.atMs)
  const byTerm = groupBy(lines, ({ term }) => term)
  let previous: Line | undefined
  return lines.flatMap((line) => {
    const { atMs, kind, term = 0, peer = '', member } = line
    if (kind !== 'leader-elected' || term <= (previous?.term ?? 0)) return []
    // Without an earlier leader, this is a new cluster or a restarted member that learns who leads.
    const lossOf = (one: typeof member | undefined) => {
      const loss = one?.lines.findLast((other) => other.atMs <= atMs && other.kind === 'leader-lost')
      return loss && (previous === undefined || (loss.peer === previous.peer && loss.atMs >= previous.atMs)) ? loss : []
    }
    // A member that was cut off lost its leader long before the others did, so the winner is asked first.
    const [lost] = [memberOf(peer), member, ...members].flatMap(lossOf)
    const [from, before] = [lost?.peer ?? previous?.peer, previous]
    previous = line
    if (from === undefined || (from === peer && before === undefined && !byTerm.has(term - 1))) return []
    const recent = { fromMs: (lost?.atMs ?? atMs) - 10_000, toMs: atMs + 1_000 }
    const has = (some: readonly Line[] = [], ...kinds: LogKind[]) =>
      some.some((one) => kinds.includes(one.kind) && contains(recent, one.atMs))
    // A leader that keeps its role has not handed it over, even if it tried to.
    const planned = from !== peer && has(byTerm.get(term - 1), 'leader-transfer')
    // A signal that the old leader logged after it had seen the new term cannot have caused that term.
    const own = memberOf(from)?.lines ?? []
    const deposedMs =
      own.find((one) => one.kind === 'leader-elected' && one.term === term)?.atMs ?? Number.POSITIVE_INFINITY
    const isStopping = has(
      own.filter((one) => one.atMs <= deposedMs),
      'signal',
    )
    // Only the old and the new leader log a handover. Without it, the winner's own campaign proves an election.
    let transition: LeaderTransition = has(memberOf(peer)?.lines, 'election-started') ? 'timeout' : 'inconclusive'
    if (planned) transition = isStopping ? 'shutdown' : 'transfer'
    else if (isStopping) transition = 'stopped'
    return {
      atMs,
      planned,
      transition,
      term: BigInt(term),
      revision: null,
      fromMemberId: from,
      fromName: memberOf(from)?.name ?? from,
      toMemberId: peer,
      toName: memberOf(peer)?.name ?? peer,
      leaderlessMs: atMs - (lost?.atMs ?? atMs),
      elections: term - (before?.term ?? term - 1),
    }
  })
}
