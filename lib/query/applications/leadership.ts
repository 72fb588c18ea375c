import { replayClaims, type Standing } from '../../applications/holders'
import type { Explanation, Moment, Takeover } from '../../applications/profile'
import type { Application, HolderChange } from '../../contract'
import { timeOf } from '../common/instant'
import { applicationKeys, type Place } from './applicationKeys'
import type { Found, Group } from './discover'
import { readGroup } from './readGroup'

export type Leadership = NonNullable<Application['leadership']>

/** From the state after `from` to `toRevision`, which holds until `toMs`. */
export interface Span {
  readonly from: Moment
  readonly toRevision: bigint
  readonly toMs: number
}

/** An explanation takes several reads. */
const explainedTakeovers = 100

export async function readLeadership(
  place: Place,
  { root, profile }: Found,
  group: Group,
  span: Span,
): Promise<{ readonly leadership: Leadership; readonly truncated: boolean }> {
  const { start, events, truncated } = await readGroup(place, group, span.from, span.toRevision)
  const { standings, takeovers } = replayClaims(start, events, group.isOneKey)
  const keys = applicationKeys(place, root)
  const changes = await Promise.all(
    takeovers.toReversed().map(async (takeover, at) => {
      const explained = at < explainedTakeovers ? await profile.explain?.(takeover, keys) : undefined
      return changeOf(place.epoch, takeover, explained)
    }),
  )
  const [holder = null, ...waiters] = standings.at(-1)?.queue ?? []
  // Before its first holder, the application did not lack a leader. It did not exist.
  const existing =
    start.vacancy === null
      ? standings.slice(
          Math.max(
            0,
            standings.findIndex(({ queue }) => queue.length > 0),
          ),
        )
      : standings
  const kind = group.rule.role === 'lock' ? 'lock' : 'leader'
  return { leadership: { kind, holder, waiters, terms: termsOf(existing, span.toMs), changes }, truncated }
}

export function changeOf(epoch: number, takeover: Takeover, explained?: Explanation): HolderChange {
  const { from, to, released, isEstimated, atMs } = takeover
  const ownMs = isEstimated ? explained?.atMs : undefined
  return {
    epoch,
    revision: String(takeover.revision),
    at: timeOf(Math.min(ownMs ?? atMs, atMs)),
    estimated: isEstimated && ownMs === undefined,
    from,
    to,
    classification: explained?.classification ?? (from === null ? 'first' : from === to ? 'reacquired' : 'unknown'),
    detail: explained?.detail ?? null,
    leaderlessMs: released === null || released.isEstimated || isEstimated ? null : atMs - released.atMs,
    unavailableAtMostMs: explained?.unavailableAtMostMs ?? null,
  }
}

export function termsOf(standings: readonly Standing[], toMs: number): Leadership['terms'] {
  const terms: Leadership['terms'] = []
  for (const [at, { atMs, queue, waiters }] of standings.entries()) {
    const next = standings[at + 1]
    const untilMs = next?.atMs ?? toMs
    // Before a change that was not seen live, the state is known but its duration is not.
    if (next !== undefined && (next.isEstimated || untilMs <= atMs)) continue
    const term = { from: timeOf(atMs), to: timeOf(Math.max(atMs, untilMs)), holder: queue[0] ?? null, waiters }
    const last = terms.at(-1)
    if (last?.to === term.from && last.holder === term.holder && last.waiters === waiters) last.to = term.to
    else terms.push(term)
  }
  return terms
}
