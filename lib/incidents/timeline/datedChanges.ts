import { changesOf, membershipOf } from './clusterChanges'
import { settingsOf } from './memberSettings'
import type { Timeline } from './timeline'

/**
 * Detectors place a change at the start of its step, which can be before it happened. `knownMs` is the time to show:
 * that of its log line, or else that of the sample that showed it.
 */

/** A log line this close to a change of the member list reports the same change. */
const sameChangeMs = 30_000

export function datedMembershipOf(timeline: Timeline) {
  return (
    membershipOf(timeline)
      .map((change) => {
        const { member, atMs, from, to, isListed } = change
        if (!isListed) return { ...change, knownMs: atMs }
        const seenMs = timeline.seenAt('voting', atMs)
        const logged = timeline.seatChanges.findLast(
          (one) =>
            (one.id === member || timeline.nameOf(one.id) === member) &&
            one.from === from &&
            one.to === to &&
            one.atMs <= seenMs &&
            atMs - one.atMs < sameChangeMs,
        )
        return { ...change, knownMs: logged?.atMs ?? seenMs }
      })
      // One poll can show both halves of a replacement, which normally begins with the removal.
      .sort((a, b) => a.knownMs - b.knownMs || Number(b.to === null) - Number(a.to === null))
  )
}

export function datedChangesOf(timeline: Timeline) {
  const seats = datedMembershipOf(timeline)
  return changesOf(timeline)
    .map((change) => {
      const { kind, members, fromMs } = change
      const order = seats.findIndex(
        ({ member, atMs }) => kind === 'membership' && members.includes(member) && atMs === fromMs,
      )
      const readings = members
        .flatMap((member) => [...settingsOf(timeline, member)])
        .flatMap(([name, all]) => ((name === 'version' ? name : 'setting') === kind ? all : []))
        .filter(({ atMs }) => atMs === fromMs)
      const timesMs = readings.map((one) => one.knownMs ?? fromMs)
      // Any other change comes from the member list.
      const knownMs =
        seats[order]?.knownMs ?? (timesMs.length > 0 ? Math.max(...timesMs) : timeline.seenAt('voting', fromMs))
      return { order, change: { ...change, knownMs } }
    })
    .sort((a, b) => a.order - b.order)
    .map(({ change }) => change)
}
