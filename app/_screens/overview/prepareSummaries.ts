import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { formatShare, formatTimestamp, plural } from '@/app/_client/format'
import type { LeaderChange, MemberState } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { leaderChangeWhen } from '@/lib/format/leaderChangeText'
import { leaderMoveText } from '@/lib/format/leaderMove'
import type { ActivitySeries } from '../revisions/prepareActivity'

/** The sentences above the charts. Each describes the selected range. */

/** Adds to each part of the stack its share of the changes, and names the largest. */
export function withShares(parts: readonly ActivitySeries[], maxTotal?: number) {
  const total = parts.reduce((sum, part) => sum + part.total, 0)
  const stack = parts.map((part) => ({
    ...part,
    name: part.isOther ? 'all others' : part.name,
    note: part.total < total && part.total / total > 0.99 ? '> 99%' : formatShare(part.total / total),
  }))
  const [largest] = stack
  if (total === 0 || largest === undefined) return { stack: [], summary: undefined }
  const summary = `Most written in this range: ${largest.name}, ${largest.note} of ${maxTotal ? 'up to ' : ''}${plural(maxTotal ?? total, 'recorded change')}`
  return { stack, summary }
}

/** Describes the leader changes. A loss of the leader becomes a change only with the next election, so it comes first. */
export function leaderSummary(...facts: Parameters<typeof changesSummary>): string {
  const [, states, span, nowMs] = facts
  const begun = states.filter(({ from }) => Date.parse(from) <= span.toMs)
  const endMsOf = (role: MemberState['state']) =>
    Math.max(0, ...begun.filter(({ state }) => state === role).map(({ to }) => Date.parse(to)))
  const ledMs = endMsOf('leader')
  const isLost = ledMs > 0 && ledMs < Math.min(span.toMs, endMsOf('no-leader'))
  return `${isLost ? `No leader was seen after ${formatTimestamp(ledMs, nowMs)}. ` : ''}${changesSummary(...facts)}`
}

/** Counts the leader changes. Without any, it says for how long the leader is known to have led. */
function changesSummary(
  all: readonly LeaderChange[],
  states: readonly MemberState[],
  span: TimeSpan,
  nowMs: number,
): string {
  // While another range loads, both lists are still those of the previous one.
  const changes = all
    .filter(({ at, earliestAt = at }) => Date.parse(at) >= span.fromMs && Date.parse(earliestAt) <= span.toMs)
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at))
  const last = changes.at(-1)
  if (last !== undefined) {
    const move = `${leaderMoveText(last)} ${leaderChangeWhen(last, (ms) => formatTimestamp(ms, nowMs))}`
    return `${classificationCounts(changes).join(', ')} in this range. Last: ${move}`
  }
  const seen = states.filter(({ from, to }) => Date.parse(from) <= span.toMs && Date.parse(to) >= span.fromMs)
  if (seen.length === 0) return 'Unknown, because no member was observed in this range'
  const leading = seen.filter(({ state }) => state === 'leader').sort((a, b) => Date.parse(a.from) - Date.parse(b.from))
  const newest = leading.at(-1)
  const first = leading.find(({ memberId, term }) => memberId === newest?.memberId && term === newest.term)
  if (first === undefined) return 'None observed in this range'
  return `None observed in this range. ${first.name} was already the leader at ${formatTimestamp(Date.parse(first.from), nowMs)}`
}
