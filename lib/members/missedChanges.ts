import { contains, type TimeSpan, widened } from '../core/time/timeSpan'
import type { LeaderChangeInput } from '../store'

/** Compares the elections in the log with the stored ones, so that each is stored once, at its own time (ADR 0058). */

interface MissedChange {
  readonly change: LeaderChangeInput
  /** The time of the stored change that stood for this one. */
  readonly replacedMs?: number
}

/** The log uses the member's clock. */
const maxSkewMs = 60_000
/** If no leader was seen for longer than this, a change is dated only by the end of that gap. */
export const minGapMs = 20_000
/** A stored time that is this close to the logged one is right. */
const sameTimeMs = 5_000

const gapOf = ({ atMs, leaderlessMs }: LeaderChangeInput): TimeSpan => ({ fromMs: atMs - leaderlessMs, toMs: atMs })
const followsGap = (row: LeaderChangeInput) =>
  row.earliestMs !== undefined || row.transition === 'unobserved' || row.leaderlessMs > minGapMs

/** Both lists must be in order, and from one epoch. */
export function missedChanges(
  logged: readonly LeaderChangeInput[],
  stored: readonly LeaderChangeInput[],
): MissedChange[] {
  const terms = new Set(stored.map(({ term }) => term))
  const known = new Set(logged.filter(({ term }) => terms.has(term)))
  const corrections: MissedChange[] = []
  for (const row of stored) {
    const own = row.term > 0n ? electionsByTerm(row, logged) : electionsByTime(row, logged, known)
    const last = own.at(-1)
    if (last?.toMemberId !== row.toMemberId || (row.term > 0n && last.term !== row.term)) continue
    const isDuplicate = last.term !== row.term && terms.has(last.term)
    const isVague = followsGap(row) && (own.length > 1 || row.atMs - last.atMs > sameTimeMs)
    // The log of the old leader can arrive last, and only it may show the handover.
    const isHandover =
      (row.transition === 'inconclusive' || row.transition === 'possible-transfer') && !row.planned && last.planned
    if (isDuplicate || isVague)
      corrections.push({ change: { ...last, planned: last.planned || row.planned }, replacedMs: row.atMs })
    else if (isHandover && own.length === 1) corrections.push({ change: { ...row, planned: true } })
    for (const one of isVague ? [last] : own) known.add(one)
  }
  const missed = logged.filter((one, index) => !known.has(one) && !isEcho(one, logged[index - 1], stored))
  return [...corrections, ...missed.map((change) => ({ change }))]
}

function electionsByTerm({ term, elections }: LeaderChangeInput, logged: readonly LeaderChangeInput[]) {
  return logged.filter((one) => one.term <= term && one.term > term - BigInt(elections))
}

/** A scraped change has no term. It stands for the elections since the previous scrape, or else for the first one nearby. */
function electionsByTime(
  row: LeaderChangeInput,
  logged: readonly LeaderChangeInput[],
  known: ReadonlySet<LeaderChangeInput>,
) {
  const within = logged.filter(({ atMs }) => contains(gapOf(row), atMs))
  if (within.at(-1)?.toMemberId === row.toMemberId) return within
  const nearby = widened(gapOf(row), maxSkewMs)
  return logged
    .filter((one) => one.toMemberId === row.toMemberId && contains(nearby, one.atMs))
    .filter((one) => !known.has(one) && !within.includes(one))
    .slice(0, 1)
}

/** A member that returns logs the election of a leader whom the scrapes have shown since. */
function isEcho(
  change: LeaderChangeInput,
  previous: LeaderChangeInput | undefined,
  stored: readonly LeaderChangeInput[],
): boolean {
  const before = stored.findLast(({ atMs }) => atMs <= change.atMs)
  if (before === undefined || before.term > 0n || before.atMs < (previous?.atMs ?? 0)) return false
  return before.toMemberId === change.toMemberId && change.fromMemberId !== change.toMemberId
}
