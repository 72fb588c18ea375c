import { contains, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { type LostContact, lostContacts } from '../../members/lostContact'
import type { MemberStateInterval } from '../../store/interfaces/metricImport'
import type { WitnessedSilence, Witnesses } from '../witnesses/readWitnesses'
import { linesIn, type TimelineLogLine } from './logLines'
import { raftTrafficBytes, stepMs } from './sampleGrid'
import type { Signal } from './signals'

type Read<T> = (signal: Signal, member: string, span: TimeSpan, peer?: string) => T

/** The part of a timeline that exists before its member states do. */
interface Measurements {
  readonly members: readonly string[]
  readonly scrapeMs: number
  readonly logLines: readonly TimelineLogLine[]
  readonly witnesses: Witnesses
  readonly within: Read<number[]>
  readonly mean: Read<number>
  readonly total: Read<number>
  usual(signal: Signal, member: string, atMs: number): number
}

export interface Blindness extends LostContact {
  /** True if the term and the counters show that etcd kept its leader meanwhile. A stall can hide in both. */
  readonly keptWorking: boolean
  /** True if steady writers wrote about as much as usual meanwhile. */
  readonly acceptedWrites: boolean
  /** True if contact is back, and their writes never paused until then. */
  readonly isServedThroughout: boolean
  /** Set if they stopped too. */
  readonly stall: WitnessedSilence | undefined
  /** True if at least half of the members refused connections at their advertised addresses. */
  readonly isRefused: boolean
}

/** A scrape covers more than a shorter silence, so its counters include the traffic around that. */
const measuredMs = 20_000

/** Returns the members that refused connections at an address that they advertise. A closed tunnel has another one. */
export function refusing(timeline: Pick<Measurements, 'total'>, members: readonly string[], span: TimeSpan): string[] {
  return members.filter((member) => timeline.total('ownAddressError', member, span, 'refused') > 0)
}

/** Returns the periods in which no member responded, unless other evidence shows an outage. */
export function blindnessOf(timeline: Measurements, states: readonly MemberStateInterval[]): Blindness[] {
  return lostContacts(states).flatMap((lost) => {
    const names = [...new Set(states.flatMap(({ memberId, name }) => (lost.memberIds.includes(memberId) ? name : [])))]
    const around = { ...widened(lost, 2 * stepMs, 0), members: names }
    const isLogged = linesIn(timeline, around, 'signal', 'fatal', 'panic', 'process-exited', 'starting').length > 0
    const isLeaderless = linesIn(timeline, around, 'election-started').length > 2 * names.length
    const hasRestarted = names.some((name) => {
      const near = widened(lost, 2 * timeline.scrapeMs + stepMs)
      const starts = timeline.within('processStart', name, near)
      // A member reports its start by its own clock.
      const offset = timeline.mean('clockOffset', name, near) || 0
      return starts.some((seconds) => seconds - (starts[0] ?? 0) > 2 || contains(lost, (seconds - offset) * 1000))
    })
    // The first scrape afterwards has the increase of the whole period.
    const inner = widened(lost, -stepMs)
    const traffic = lengthOf(inner) > 0 ? names.map((name) => timeline.mean('peerBytes', name, inner)) : []
    const usual = names.map((name) => timeline.usual('peerBytes', name, lost.fromMs))
    const hasPaused =
      traffic.length > 1 && traffic.every((rate, at) => rate < Math.max(raftTrafficBytes, (usual[at] ?? 0) / 4))
    const hasTlsError = names.some((name) => timeline.total('connectError', name, lost, 'tls') > 0)
    if (isLogged || isLeaderless || hasRestarted || hasPaused || hasTlsError) return []
    const witnessed = timeline.witnesses.silences.find((one) => one.isPolled && overlaps(one, lost))
    const acceptedWrites = witnessed?.verdict === 'accepted'
    const hasRefusal = names.some((name) => timeline.total('connectError', name, lost, 'refused') > 0)
    const keptWorking = lost.hasSameTerm === true && traffic.some((rate) => rate >= raftTrafficBytes)
    const isRefused = 2 * refusing(timeline, names, lost).length >= Math.max(1, names.length)
    // A firewall can refuse connections too, so these signs count only until the members show that they kept working.
    // Members that really refuse have exited, and need an election when they return.
    const mayHaveExited = isRefused && lost.hasSameTerm !== true
    if ((lost.followsFailure || mayHaveExited) && !keptWorking && !acceptedWrites) return []
    // A stalled process refuses nothing. Unlike the control plane, another writer can share the link of etcdscope.
    const maySharePath = hasRefusal || (!witnessed?.isControlPlane && keptWorking && lengthOf(lost) >= measuredMs)
    const stall = witnessed?.verdict === 'stopped' && !maySharePath ? witnessed : undefined
    const isServedThroughout = witnessed?.isServedThroughout === true && lost.hasSameTerm !== null
    return { ...lost, keptWorking, acceptedWrites, isServedThroughout, stall, isRefused }
  })
}
