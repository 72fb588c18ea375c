import type { Line, ObservedMember } from './observations'

/** Derives the history of the member list from the configurations that the members logged. */

export type Seat = 'voter' | 'learner' | null

export interface SeatChange {
  readonly atMs: number
  readonly id: string
  readonly from: Seat
  readonly to: Seat
  /** No configuration in the logs has the removed member, so `from` is a guess. */
  readonly isPresumed?: true
}

/** The Raft lines of etcd 3.4 have whole seconds. */
const sameChangeMs = 1_000

const seatIn = ({ voters, learners }: Line, id: string): Seat =>
  voters?.includes(id) ? 'voter' : learners?.includes(id) ? 'learner' : null

/** Returns the additions, promotions and removals, oldest first. */
export function seatChanges(members: readonly Pick<ObservedMember, 'lines'>[]): SeatChange[] {
  const configurations = members
    .flatMap(({ lines }) => lines.filter(({ kind }) => kind === 'configuration'))
    .sort((a, b) => a.atMs - b.atMs)
  const changes = members.flatMap(({ lines }) => changesIn(lines, configurations)).sort((a, b) => a.atMs - b.atMs)
  // An ID is never used again, so a member takes each seat only once.
  return changes.filter((one) => changes.find(({ id, to }) => id === one.id && to === one.to) === one)
}

function changesIn(lines: readonly Line[], configurations: readonly Line[]): SeatChange[] {
  const changes: SeatChange[] = []
  let known: Line | undefined
  let isStarting = false
  for (const line of lines) {
    const { atMs, kind, peer: id } = line
    if (kind === 'starting' || kind === 'ready') isStarting = kind === 'starting'
    // A starting member replays old changes, and logs them with the current time.
    if (!isStarting && id !== undefined && (kind === 'member-added' || kind === 'peer-removed')) {
      // The new configuration is logged in the same millisecond, so the order of the two lines can be lost.
      const near = lines.filter((one) => one.kind === 'configuration' && Math.abs(one.atMs - atMs) <= sameChangeMs)
      const seat = near.flatMap((one) => seatIn(one, id) ?? [])[0]
      if (kind === 'member-added') changes.push({ atMs, id, from: null, to: seat ?? 'voter' })
      else changes.push({ atMs, id, ...seatBeforeRemoval(id, configurations, near.at(-1)), to: null })
    }
    if (kind !== 'configuration') continue
    const promoted = isStarting ? [] : (known?.learners?.filter((one) => seatIn(line, one) === 'voter') ?? [])
    changes.push(...promoted.map((one) => ({ atMs, id: one, from: 'learner', to: 'voter' }) as const))
    known = line
  }
  return changes
}

function seatBeforeRemoval(id: string, configurations: readonly Line[], remaining: Line | undefined) {
  const seats = configurations.map((one) => seatIn(one, id))
  // A voter never becomes a learner again, although a starting member replays the time in which it was one.
  const from = (['voter', 'learner'] as const).find((seat) => seats.includes(seat))
  if (from !== undefined) return { from }
  // Presume an odd number of voters. If they have lost their quorum, it is also lost with one voter more or less.
  return { from: (remaining?.voters?.length ?? 0) % 2 === 1 ? 'learner' : 'voter', isPresumed: true } as const
}

/** Returns what a member's own scrapes and log show about its seat. Only a voter campaigns. */
function ownSeatOf({ isLearner, scrapes, lines }: ObservedMember): Seat | undefined {
  const votes = scrapes.some(({ state }) => state === 'leader' || state === 'follower')
  if (votes || lines.some(({ kind }) => kind === 'election-started')) return 'voter'
  return isLearner || scrapes.some(({ state }) => state === 'learner') ? 'learner' : undefined
}

/** Returns a member's seats, oldest first. The first one applies since before the logs began. */
export function seatsOf(
  member: ObservedMember,
  members: readonly Pick<ObservedMember, 'lines'>[],
  changes: readonly SeatChange[],
): { atMs: number; seat: Seat }[] {
  const { ids, isLearner } = member
  const own = changes.filter(({ id }) => ids.includes(id))
  if (own[0] !== undefined) {
    const seat = (own[0].isPresumed && ownSeatOf(member)) || own[0].from
    return [{ atMs: 0, seat }, ...own.map(({ atMs, to }) => ({ atMs, seat: to }))]
  }
  const newest = members
    .flatMap(({ lines }) => lines.findLast(({ kind }) => kind === 'configuration') ?? [])
    .sort((a, b) => a.atMs - b.atMs)
    .at(-1)
  return [{ atMs: 0, seat: isLearner || ids.some((id) => newest?.learners?.includes(id)) ? 'learner' : 'voter' }]
}
