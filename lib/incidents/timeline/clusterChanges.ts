import type { Operation } from '../../contract'
import type { Seat, SeatChange } from '../../members/membership'
import { changeText, settingsOf } from './memberSettings'
import type { Timeline } from './timeline'

/** What operators changed: the member list, versions and settings. */

const change = (kind: Operation['kind'], member: string, atMs: number, summary: string) => ({
  kind,
  members: [member],
  fromMs: atMs,
  toMs: atMs,
  summary,
})

export const changesOf = (timeline: Timeline) => [
  ...membershipOf(timeline).map((one) =>
    change('membership', one.member, one.atMs, `Member ${one.member} ${verbOf(timeline, one)}.`),
  ),
  ...timeline.renames.map(({ id, from, to, step }) =>
    change(
      'setting',
      timeline.distinctName(to, id),
      timeline.timeOf(step),
      `Member ${id} changed its name from ${from} to ${to}.`,
    ),
  ),
  ...timeline.members.flatMap((member) => settingChangesOf(timeline, member)),
]

interface MembershipChange extends Pick<SeatChange, 'atMs' | 'from' | 'to'> {
  readonly member: string
  /** True if the stored member list shows it, and false if only the log does. */
  readonly isListed: boolean
}

function verbOf(timeline: Timeline, { member, from, to, isListed }: MembershipChange): string {
  if (to === null) return 'was removed'
  if (from !== null) return 'was promoted to a voter'
  return `${isListed && !timeline.namesOf('unstarted', 'member').includes(member) ? 'joined' : 'was added'} as a ${to}`
}

/** Returns the changes of the member list. The log adds those that the stored list does not show. */
export function membershipOf(timeline: Timeline): MembershipChange[] {
  const listed = listChangesOf(timeline)
  const logged = timeline.seatChanges
    .filter(({ atMs }) => atMs >= timeline.span.fromMs && listed.every((one) => Math.abs(one.atMs - atMs) >= 30_000))
    .map(({ id, atMs, from, to }) => ({ member: timeline.nameOf(id) ?? id, atMs, from, to, isListed: false }))
  return [...listed, ...logged]
}

/** A member is listed under its ID until it has started, and under its name afterwards. */
function listChangesOf(timeline: Timeline): MembershipChange[] {
  const listings = [...new Set([...timeline.namesOf('voting', 'member'), ...timeline.members])]
    .sort()
    .map((member) => ({ member, values: timeline.values('voting', member) }))
  const steps = [...Array(timeline.length).keys()].filter((step) =>
    listings.some(({ values }) => !Number.isNaN(values[step])),
  )
  const seatOf = (voting = Number.NaN): Seat => (Number.isNaN(voting) ? null : voting === 0 ? 'learner' : 'voter')
  return listings.flatMap(({ member, values }) =>
    steps.flatMap((step, index) => {
      const [from, to] = [seatOf(values[steps[index - 1] ?? step]), seatOf(values[step])]
      const hasStarted = to === null && timeline.histories.some(({ memberId }) => memberId === member)
      if (from === to || hasStarted || (from === 'voter' && to === 'learner')) return []
      if (
        to === null
          ? staysListed(timeline, member, steps[index - 1] ?? step, step)
          : from === null && wasListed(timeline, member, step)
      )
        return []
      return { member, atMs: timeline.timeOf(step), from, to, isListed: true }
    }),
  )
}

/** Returns the listings, under any name that the member gave itself, of the IDs that had this name in a step. */
function listingsOf({ listings, distinctName }: Timeline, member: string, step: number) {
  const own = listings.filter(({ id, name, steps }) => distinctName(name, id) === member && steps.includes(step))
  return listings.filter(({ id, name }) => name !== id && own.some((one) => one.id === id))
}

/** A member is removed only if its ID leaves the list. etcd never uses an ID again. */
const staysListed = (timeline: Timeline, member: string, lastStep: number, step: number) =>
  listingsOf(timeline, member, lastStep).some(
    ({ name, id, steps }) => timeline.distinctName(name, id) !== member && steps.some((one) => one >= step),
  )

const wasListed = (timeline: Timeline, member: string, step: number) =>
  listingsOf(timeline, member, step).some(
    ({ name, id, steps }) => timeline.distinctName(name, id) !== member && steps.some((one) => one < step),
  )

function settingChangesOf(timeline: Timeline, member: string) {
  return [...settingsOf(timeline, member)].flatMap(([name, readings]) =>
    readings.flatMap((to, index) => {
      const from = readings[index - 1]
      if (from === undefined || to.atMs < timeline.span.fromMs) return []
      return change(name === 'version' ? name : 'setting', member, to.atMs, changeText(name, member, from, to))
    }),
  )
}
