import type { Fault, Period, Schedule } from './schedule'
import type { Condition } from './scriptedMembers'

/** What was true at each second of a run. It follows from the injected faults alone. */

/** A member's name, or a state of the whole cluster. */
export type Subject = string | 'quota' | 'quorum' | 'tolerance'

export const subjectOf = ({ member }: Fault): Subject => member ?? 'quota'

export const overlaps = (a: Period, b: Period) => a.from <= b.to && b.from <= a.to

export function secondsOf({ from, to }: Period): number[] {
  return Array.from({ length: Math.ceil(to - from) + 1 }, (_, index) => Math.min(to, from + index))
}

/** Of two faults of one member, the first of these shows. */
const conditions = { crash: 'crashed', stop: 'crashed', freeze: 'frozen', partition: 'partitioned' } as const

export function truthOf({ members, faults }: Pick<Schedule, 'members' | 'faults'>) {
  const faultsAt = (at: number) => faults.filter(({ from, to }) => from <= at && at < to)
  function conditionAt(member: string, at: number): Condition {
    if (faults.some((one) => one.member === member && one.isRemoved && one.to <= at)) return 'removed'
    const kinds = faultsAt(at).flatMap((one) => (one.member === member ? one.kind : []))
    return Object.entries(conditions).find(([kind]) => kinds.includes(kind))?.[1] ?? 'working'
  }
  const countAt = (at: number, condition: Condition) =>
    members.filter((one) => conditionAt(one, at) === condition).length
  const votersAt = (at: number) => members.length - countAt(at, 'removed')
  const spareAt = (at: number) => countAt(at, 'working') - Math.floor(votersAt(at) / 2) - 1
  function isBroken(subject: Subject, at: number): boolean {
    if (subject === 'quorum') return spareAt(at) < 0
    if (subject === 'tolerance') return spareAt(at) <= 0
    if (subject === 'quota') return faultsAt(at).some(({ kind }) => kind === 'quota')
    return !['working', 'removed'].includes(conditionAt(subject, at))
  }
  return {
    conditionAt,
    votersAt,
    isBroken,
    /** Without a quorum, no member has a leader. */
    healthyAt: (at: number) => (isBroken('quorum', at) ? 0 : countAt(at, 'working')),
    isBrokenThroughout: (subject: Subject, period: Period) => secondsOf(period).every((at) => isBroken(subject, at)),
    isEverBroken: (subject: Subject, period: Period) => secondsOf(period).some((at) => isBroken(subject, at)),
  }
}
