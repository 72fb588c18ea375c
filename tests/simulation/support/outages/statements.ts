import { acceptedBy } from './messages'
import type { Request } from './receiver'
import type { Fault, Period, Schedule } from './schedule'
import { overlaps, type Subject } from './truth'

/** What a message says, which time it is about, and by when it is due. Only the webhook's fields are read, and no prose. */

/** The manual's limits, in seconds. */
export const detection = 60
/** A message can lag behind the cluster by a poll and the save of its result. */
export const sight = 8
/** A fault is dated and named within this time. */
export const notice = 20
export const retryDelay = 60
export const endedWithin = detection + 300 + 60

/** A member has two minutes for a reboot if it stopped cleanly, or if etcdscope was not there to see how it went. */
export function namedWithin({ restarts }: Schedule, { from, kind }: Fault): number {
  const isUnseen = restarts.some((one) => one.from <= from && from <= one.to + sight)
  return detection + 75 + (isUnseen || kind === 'stop' ? 30 : 0)
}

/** The period in which a statement that is sent at this time must have been true. etcdscope sees nothing while it is stopped. */
export function periodOf({ restarts }: Schedule, { at }: { at: number }): Period {
  const restart = restarts.find((one) => overlaps(one, { from: at - sight, to: at }))
  return { from: (restart?.from ?? at) - sight, to: at }
}

/** Returns the end of the first period of this length in which nothing prevents a message. */
export function deadline(truth: Schedule, from: number, length: number): number {
  const obstacles = [...truth.silences, ...truth.receiverOutages, ...truth.restarts]
  const next = obstacles.find((one) => one.to > from && one.from <= from + length)
  return next === undefined ? from + length : deadline(truth, next.to, length)
}

export function subjectsOfFault({ id, members }): Subject[] {
  if (id === 'quorum-lost' || id === 'unreachable') return ['quorum']
  return id === 'quota-exceeded' ? ['quota'] : members
}

function subjectsOfRule({ alertname, member }): Subject[] {
  const subjects = {
    etcdInsufficientMembers: 'quorum',
    etcdAlarm: 'quota',
    etcdNoLeader: member,
    etcdQuorumAtRisk: 'tolerance',
  }
  return [subjects[alertname] ?? []].flat()
}

export const lasts = ({ to }) => to === null
export const wasSeenToEnd = ({ to, isRemoved, isEndUnseen }) => to !== null && !isRemoved && !isEndUnseen
export const titleFaultsOf = ({ faults = [], titleFaults = [] } = {}) =>
  faults.filter(({ id }) => titleFaults.includes(id))

export type Message = ReturnType<typeof messagesOf>[number]

export function messagesOf(requests: readonly Request[]) {
  return acceptedBy('webhook', requests).map(({ at, status, reason, groupKey, title, text, alerts }) => {
    const states = alerts.map(({ state = {} }) => state)
    const faults = states.flatMap(({ faults = [] }) => faults)
    const fires = ({ status, state }) => status === 'firing' && !state?.isOver
    const ofRules = (some) => some.flatMap(({ labels }) => subjectsOfRule(labels))
    const otherFaults = states.flatMap(({ otherFaults = [] }) => otherFaults)
    const otherAlerts = states.flatMap(({ otherAlerts = [] }) => otherAlerts)
    /** What its own alerts call broken. An end is owed for these. */
    const reported: Subject[] = [
      ...alerts.filter(fires).flatMap(({ state }) => (state?.faults ?? []).filter(lasts).flatMap(subjectsOfFault)),
      ...ofRules(alerts.filter(fires)),
    ]
    return {
      ...{ at, status, reason, groupKey, title, text, alerts, faults, otherFaults, reported },
      /** A resolution also says what else is wrong. */
      named: [...reported, ...otherFaults.flatMap(subjectsOfFault), ...otherAlerts.flatMap(subjectsOfRule)],
      ended: [
        ...faults.filter(wasSeenToEnd).flatMap(subjectsOfFault),
        ...ofRules(alerts.filter((one) => !fires(one) && !one.annotations.end_reason)),
      ] as Subject[],
      removed: [
        ...faults.filter(({ isRemoved }) => isRemoved).flatMap(({ members }) => members),
        ...alerts.flatMap(({ annotations }) => annotations.removed_members?.split(', ') ?? []),
      ] as string[],
      healthyCounts: states.flatMap(({ healthyMembers }) => healthyMembers ?? []) as number[],
    }
  })
}
