import { groupBy } from '../../core/groupBy'
import { median } from '../../core/median'
import { contains, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { ownersOf, underMemberNames } from '../../members/logOwners'
import { withoutOutages } from '../../members/lostContact'
import { type SeatChange, seatChanges } from '../../members/membership'
import { membershipKinds, readLine } from '../../members/readLine'
import type { MemberStateInterval } from '../../store/interfaces/metricImport'
import type { ClusterRef, LeaderChangeInput, StoreReader } from '../../store/store'
import { readWitnesses, type Witnesses } from '../witnesses/readWitnesses'
import { type Blindness, blindnessOf } from './blindness'
import { type DistinctNames, distinctNames, withDistinctNames } from './distinctNames'
import { type Listing, type Rename, renamesIn } from './listings'
import { readLogLines, type TimelineLogLine } from './logLines'
import { type MemberHistory, memberHistory, sameStartMs } from './memberHistory'
import { type PodExit, readPodExits } from './podExits'
import { type Restore, readRestores } from './restores'
import { type SampleGrid, stepMs } from './sampleGrid'
import type { Signal } from './signals'

/**
 * Everything that was recorded about a cluster in a period, as detectors read it. A `step` is the index of a 5-second
 * interval in that period. A missing value is NaN. Every comparison with NaN is false, so a missing metric is evidence
 * neither for nor against a cause.
 */

/** The usual value of a signal is its median over at most this long. */
export const baselineMs = 10 * 60_000
/** A new process reads its database and catches up, so its metrics are unusual for this long. */
const warmUpMs = 10_000
const cutOffMs = 20_000
/** A new process publishes its name within this time. */
const publishMs = 60_000

export interface Recorded {
  readonly states: readonly MemberStateInterval[]
  readonly leaderChanges: readonly LeaderChangeInput[]
  readonly logLines: readonly TimelineLogLine[]
  readonly restores: readonly Restore[]
  readonly podExits?: readonly PodExit[]
  readonly witnesses?: Witnesses
}

export async function readTimeline(
  reader: StoreReader,
  cluster: ClusterRef,
  grid: SampleGrid,
  nowMs: number,
  maxLines?: number,
) {
  const { fromMs } = grid.span
  const toMs = Math.min(nowMs, grid.span.toMs)
  const [states, leaderChanges] = await Promise.all([
    reader.memberStates(cluster, fromMs, toMs),
    reader.leaderChanges(cluster, fromMs, toMs),
    grid.read(reader, cluster, toMs),
  ])
  const hasOutage = states.some(({ state }) => state === 'down')
  const logLines = await readLogLines(reader, cluster, { fromMs, toMs }, hasOutage, maxLines)
  const restores = await readRestores(reader, cluster, { fromMs, toMs })
  const witnesses = await readWitnesses(reader, cluster, { fromMs, toMs }, states)
  const recorded = { states, leaderChanges, logLines, restores, witnesses }
  const timeline = new Timeline(grid, toMs, recorded)
  if (timeline.histories.every(({ outages }) => outages.length === 0)) return timeline
  const podExits = await readPodExits(reader, cluster, { fromMs, toMs }, timeline.members)
  return podExits.length === 0 ? timeline : new Timeline(grid, toMs, { ...recorded, podExits })
}

export class Timeline {
  readonly span: TimeSpan
  readonly length: number
  /** See `SampleGrid.scrapeMs`. */
  readonly scrapeMs: number
  /** See `SampleGrid.intervalMs`. */
  readonly intervalMs: number
  readonly histories: readonly MemberHistory[]
  /** Member names, sorted. */
  readonly members: readonly string[]
  readonly leaderChanges: readonly LeaderChangeInput[]
  readonly logLines: readonly TimelineLogLine[]
  readonly restores: readonly Restore[]
  readonly podExits: readonly PodExit[]
  readonly witnesses: Witnesses
  /** The changes of the member list that the logs show. */
  readonly seatChanges: readonly SeatChange[]
  /** The periods in which etcdscope may have been cut off. The members' states in them are unknown. */
  readonly blindness: readonly Blindness[]
  readonly listings: readonly Listing[]
  /** The changes of name that came with a new process. Any other is only a change in what etcdscope knows. */
  readonly renames: readonly (Rename & { readonly startSeconds: number })[]
  /** Returns the name that this timeline uses for a listed member. */
  readonly distinctName: DistinctNames['ofMember']
  readonly #names: DistinctNames
  readonly #grid: SampleGrid
  readonly #values = new Map<Signal, { member: string; peer: string | undefined; values: Float64Array }[]>()

  constructor(grid: SampleGrid, toMs: number, recorded: Recorded) {
    const { states, leaderChanges, restores } = recorded
    const { fromMs } = grid.span
    this.#grid = grid
    this.span = { fromMs, toMs }
    this.length = Math.max(0, Math.round((toMs - fromMs) / stepMs))
    this.scrapeMs = grid.scrapeMs()
    this.intervalMs = grid.intervalMs()
    this.listings = grid.listings(this.length)
    this.#names = distinctNames(states, this.listings)
    this.distinctName = this.#names.ofMember
    this.renames = renamesIn(this.listings).flatMap((one) => {
      const span = { fromMs: this.timeOf(one.step), toMs: this.timeOf(one.step) + publishMs }
      const [startSeconds = Number.NaN] = this.within('processStart', this.distinctName(one.to, one.id), span)
      return Math.abs(span.fromMs - startSeconds * 1000) <= publishMs ? { ...one, startSeconds } : []
    })
    const named = withDistinctNames(states, this.#names)
      .filter((one) => one.name !== '' && one.fromMs <= toMs)
      .map((one) => ({ ...one, toMs: Math.min(one.toMs, toMs) }))
    this.members = [...new Set(named.map(({ name }) => name))].sort()
    const logLines = underMemberNames(recorded.logLines, ownersOf(named))
    this.logLines = logLines
    this.witnesses = recorded.witnesses ?? { silences: [], lostLeases: [] }
    this.blindness = blindnessOf(this, named)
    const observed = withoutOutages(named, this.blindness)
    this.histories = this.members.map((member) =>
      memberHistory(
        observed.filter(({ name }) => name === member),
        this.#processStartsOf(member),
        { fromMs, scrapeMs: this.scrapeMs },
        logLines.flatMap((line) => (line.kind === 'starting' && line.member === member ? line.atMs : [])),
      ),
    )
    this.leaderChanges = leaderChanges.map((one) => this.withNames(one))
    this.restores = restores
    this.podExits = recorded.podExits ?? []
    const seatLines = logLines.filter(({ kind }) => membershipKinds.includes(kind) || /^(starting|ready)$/.test(kind))
    const logs = [...groupBy(seatLines, ({ member }) => member).values()]
    this.seatChanges = seatChanges(logs.map((lines) => ({ lines: lines.map(readLine) })))
  }

  /** A member reports its start by its own clock, but the start is compared with times from etcdscope's clock. */
  #processStartsOf(member: string): Float64Array {
    const offset = middle(this.within('clockOffset', member, this.span)) || 0
    // A process is scraped under the old name of its ID until it has published its own. That is no restart of the old one.
    const renames = this.renames.filter(({ id, from }) => this.distinctName(from, id) === member)
    return this.values('processStart', member).map((seconds) =>
      renames.some(({ startSeconds }) => Math.abs(seconds - startSeconds) * 1000 < sameStartMs)
        ? Number.NaN
        : seconds - offset,
    )
  }

  values(signal: Signal, member: string, peer?: string): Float64Array {
    const known = this.#values.get(signal) ?? []
    // Detectors call this for every time step, so a cache hit must not allocate.
    for (const one of known) if (one.member === member && one.peer === peer) return one.values
    const values = this.#grid.values(signal, member, peer, this.length, this.#names)
    this.#values.set(signal, [...known, { member, peer, values }])
    return values
  }

  at(signal: Signal, member: string, step: number, peer?: string): number {
    return this.values(signal, member, peer)[step] ?? Number.NaN
  }

  /** Lists the members that have a signal, or its peers or parts. */
  namesOf(signal: Signal, label: 'member' | 'peer'): string[] {
    return this.#grid.namesOf(signal, label, this.#names)
  }

  /** Whether a signal is ever this high on any member. It lets a detector skip a costly condition. */
  reaches(signal: Signal, limit: number): boolean {
    return this.members.some((member) => this.values(signal, member).some((value) => value >= limit))
  }

  /** Whether any of the members was scraped or polled around a period. */
  hasMetrics(span: TimeSpan, members = this.members, slackMs = 60_000): boolean {
    const has = (signal: Signal) => members.some((one) => this.within(signal, one, widened(span, slackMs)).length > 0)
    return has('fsyncRate') || has('processStart') || has('statusLatency')
  }

  /** Returns the start of a step. */
  timeOf(step: number): number {
    return this.span.fromMs + step * stepMs
  }

  /** Returns when a gauge's value in the step at `atMs` was read. The step itself can begin before the value was true. */
  seenAt(signal: Signal, atMs: number): number {
    const step = this.stepAt(atMs)
    return this.#grid.seenAt(signal, step) ?? this.timeOf(step + 1)
  }

  stepAt(atMs: number): number {
    return Math.floor((atMs - this.span.fromMs) / stepMs)
  }

  /** Returns the known values in a period, oldest first. */
  within(signal: Signal, member: string, { fromMs, toMs }: TimeSpan, peer?: string): number[] {
    const first = Math.max(0, Math.floor((fromMs - this.span.fromMs) / stepMs))
    const end = Math.max(0, Math.ceil((toMs - this.span.fromMs) / stepMs))
    const [values, found] = [this.values(signal, member, peer), [] as number[]]
    for (let step = first; step < Math.min(end, values.length); step++)
      if (!Number.isNaN(values[step])) found.push(values[step] as number)
    return found
  }

  mean(signal: Signal, member: string, span: TimeSpan, peer?: string): number {
    return meanOf(this.within(signal, member, span, peer))
  }

  peak(signal: Signal, member: string, span: TimeSpan, peer?: string): number {
    return highest(this.within(signal, member, span, peer))
  }

  /** Returns the increase of a counter in a period. */
  total(signal: Signal, member: string, span: TimeSpan, peer?: string): number {
    return (this.within(signal, member, span, peer).reduce((sum, rate) => sum + rate, 0) * stepMs) / 1000
  }

  /** Returns the median before a time. The last step is left out, because a problem may have started in it. */
  usual(signal: Signal, member: string, atMs: number, peer?: string): number {
    return middle(this.within(signal, member, { fromMs: atMs - baselineMs, toMs: atMs - stepMs }, peer))
  }

  othersThan(...members: readonly string[]): string[] {
    return this.members.filter((name) => !members.includes(name))
  }

  /** Returns a stored leader change with the names that this timeline uses. */
  withNames(change: LeaderChangeInput): LeaderChangeInput {
    const { fromName, fromMemberId, toName, toMemberId } = change
    return {
      ...change,
      fromName: fromName && this.distinctName(fromName, fromMemberId ?? undefined),
      toName: this.distinctName(toName, toMemberId),
    }
  }

  /** Also finds a member by an ID that it had before it was replaced. */
  nameOf(id: string): string | undefined {
    const named = this.histories.find(({ states }) => states.some(({ memberId }) => memberId === id))?.name
    return (
      named ??
      this.logLines.find(({ member, fields }) => fields.memberId === id && this.members.includes(member))?.member
    )
  }

  /** Returns the IDs that these members had at a time. */
  idsAt(members: readonly string[], atMs: number): string[] {
    return members.flatMap((one) => this.historyOf(one)?.states.find(({ toMs }) => toMs > atMs)?.memberId ?? [])
  }

  historyOf(member: string): MemberHistory | undefined {
    return this.histories.find(({ name }) => name === member)
  }

  stateAt(member: string, atMs: number): MemberStateInterval['state'] | undefined {
    return this.historyOf(member)?.states.findLast((one) => contains(one, atMs))?.state
  }

  leaderAt(atMs: number): string | undefined {
    return this.members.find((member) => this.stateAt(member, atMs) === 'leader')
  }

  /** Whether the member was down, or had just started, at some time in the period. */
  wasAbsent(member: string, span: TimeSpan): boolean {
    return this.historyOf(member)?.outages.some((one) => overlaps(widened(one, 0, warmUpMs), span)) ?? false
  }

  /** Like `wasAbsent`, but a long time without a leader or a scrape counts too. Probes of its round trips then wait for its end. */
  wasCutOff(member: string, span: TimeSpan): boolean {
    const { leaderless = [], unscraped = [] } = this.historyOf(member) ?? {}
    const isLong = (one: TimeSpan) => lengthOf(one) >= cutOffMs && overlaps(widened(one, 0, warmUpMs), span)
    return (
      this.wasAbsent(member, span) ||
      leaderless.some(isLong) ||
      unscraped.some((one) => isLong(widened(one, -this.scrapeMs)))
    )
  }

  /** Whether the member was seen to run at both ends of the period. */
  wasRunning(member: string, { fromMs, toMs }: TimeSpan): boolean {
    return [fromMs, Math.min(toMs, this.span.toMs - 2 * this.scrapeMs)].every(
      (atMs) => (this.stateAt(member, atMs) ?? 'down') !== 'down',
    )
  }

  /** Whether the member's process was stopping or starting in this step. */
  isRestarting(member: string, step: number): boolean {
    const atMs = this.timeOf(step)
    const outages = this.historyOf(member)?.outages ?? []
    return outages.some((one) => one.end !== 'resumed' && contains(widened(one, stepMs, warmUpMs), atMs))
  }

  /** Whether etcdscope itself was stalled or cut off around this step, so that its measurements cannot be trusted. */
  wasStalled(step: number): boolean {
    if (this.blindness.some((one) => contains(widened(one, 2 * stepMs, 3 * stepMs), this.timeOf(step)))) return true
    return [step - 1, step, step + 1].some((near) => this.at('ownStall', '', near) > 0)
  }
}

const known = (values: readonly number[]) => values.filter((value) => !Number.isNaN(value))

/** These statistics ignore missing values. If all are missing, `sumOf` returns 0 and the others return NaN. */
export const middle = (values: readonly number[]) => median(known(values)) ?? Number.NaN
export const sumOf = (values: readonly number[]) => known(values).reduce((sum, value) => sum + value, 0)
export const meanOf = (values: readonly number[]) => sumOf(values) / known(values).length
export const highest = (values: readonly number[] | Float64Array) => {
  let most = Number.NaN
  for (const value of values) if (value > most || Number.isNaN(most)) most = value
  return most
}
export const lowest = (values: readonly number[]) => -highest(values.map((value) => -value))
