import { chained, contains, hullOf, intersect, lengthOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'
import type { MemberStateInterval } from '../store'
import { without } from './stateSpans'

/** A period in which no member responded. The fault may be in etcdscope's own network. */
export interface LostContact extends TimeSpan {
  /** The members that fell silent together. One that was already down is not among them. */
  readonly memberIds: readonly string[]
  /** Whether the Raft term was the same afterwards. Null if that is not known yet. */
  readonly hasSameTerm: boolean | null
  /** Another member failed shortly before, while these still responded. A lost link silences all members at once. */
  readonly followsFailure: boolean
}

/** The members of a quiet cluster are polled in turn, so they are found silent up to this far apart. */
const togetherMs = 10_000
/** A shorter period is the time between two polls. */
const minLengthMs = 2_000
/** A member failed first if another one still responded this much later. */
export const earlierMs = 3_000
/** A failure that is older than this is unrelated to a later silence. */
const relatedMs = 5 * 60_000

export function lostContacts(states: readonly MemberStateInterval[]): LostContact[] {
  const down = states.filter(({ state }) => state === 'down')
  if (down.length === 0) return []
  const responding = states.filter(({ state }) => state !== 'down')
  const silent = without(chained(down, 0).map(hullOf), chained(responding, 0).map(hullOf))
  return silent.flatMap((span) => {
    const own = down.filter((one) => lengthOf(intersect(one, span)) > 0 && one.fromMs > span.fromMs - togetherMs)
    const [before, after] = [span.fromMs, span.toMs].map((atMs) =>
      responding.filter((one) => overlaps(one, widened({ fromMs: atMs, toMs: atMs }, togetherMs))),
    )
    const last = before?.filter(({ fromMs }) => fromMs <= span.fromMs) ?? []
    const memberIds = [...new Set(own.map(({ memberId }) => memberId))]
    // Only polls are taken at their word, and they have terms. A member that had lost its leader has shown a real fault.
    const isTogether =
      last.length > 0
        ? last.every(
            ({ memberId, state, term }) => memberIds.includes(memberId) && state !== 'no-leader' && term !== null,
          )
        : down.every((one) => own.includes(one) || !overlaps(one, span))
    if (!isTogether || lengthOf(span) < minLengthMs) return []
    const termOf = (some: readonly MemberStateInterval[]) => Math.max(0, ...some.map(({ term }) => Number(term ?? 0)))
    const [from, to] = [termOf(last), termOf(after?.filter(({ fromMs }) => fromMs >= span.toMs) ?? [])]
    const shortlyBefore = { fromMs: span.fromMs - relatedMs, toMs: span.fromMs - earlierMs }
    const followsFailure = down.some((one) => overlaps(one, span) && contains(shortlyBefore, one.fromMs))
    return { ...span, memberIds, hasSameTerm: from === 0 || to === 0 ? null : from === to, followsFailure }
  })
}

/** Removes the outages that a lost contact explains, which leaves the members' states unknown. */
export function withoutOutages<T extends MemberStateInterval>(states: readonly T[], lost: readonly LostContact[]): T[] {
  const isExplained = (one: T) => (span: LostContact) => span.memberIds.includes(one.memberId) && overlaps(one, span)
  return states.flatMap((one) => {
    const holes = one.state === 'down' ? lost.filter(isExplained(one)) : []
    return without(
      [one],
      holes.map((span) => widened(span, togetherMs)),
    )
  })
}
