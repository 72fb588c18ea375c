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
  const listings = timeline
    .namesOf('voting', 'member')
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
      return { member, atMs: timeline.timeOf(step), from, to, isListed: true }
    }),
  )
}

function settingChangesOf(timeline: Timeline, member: string) {
  return [...settingsOf(timeline, member)].flatMap(([name, readings]) =>
    readings.flatMap((to, index) => {
      const from = readings[index - 1]
      if (from === undefined || to.atMs < timeline.span.fromMs) return []
      return change(name === 'version' ? name : 'setting', member, to.atMs, changeText(name, member, from, to))
    }),
  )
}
