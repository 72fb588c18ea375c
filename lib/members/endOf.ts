import type { ClusterSnapshot, Member } from '../contract'
import { memberName } from '../core/cluster/memberName'

/** The one decision whether the trouble of a member, the quorum or an alarm is over (ADR 0140). */

export type Subject =
  /** Versions up to 1.6 stored no ID with a fault, and some alerts have only the name. */
  | { readonly kind: 'member'; readonly id: string | undefined; readonly name: string }
  | { readonly kind: 'quorum' }
  | { readonly kind: 'spare voter' }
  | { readonly kind: 'alarm'; readonly type: string }

/** What is seen of a cluster now. Without contact, no member is healthy and there is no quorum. */
export interface Present extends Pick<ClusterSnapshot, 'alarms' | 'alarmsKnown'> {
  readonly members: readonly Member[]
  /** True if `members` is the current member list, so that a member which it lacks was removed. */
  readonly isListComplete: boolean
  readonly hasQuorum: boolean
  readonly hasSpareVoter: boolean
}

/** `lasts` includes a lack of evidence. `unknowable` means that the cluster has no source that could supply any. */
export type End = 'lasts' | 'works' | 'removed' | 'unknowable'

export function endOf(subject: Subject, present: Present | null): End {
  if (present === null) return 'unknowable'
  switch (subject.kind) {
    case 'quorum':
      return present.hasQuorum ? 'works' : 'lasts'
    case 'spare voter':
      return present.hasSpareVoter ? 'works' : 'lasts'
    case 'alarm':
      // A member without a leader may not have heard of an alarm.
      if (!present.hasQuorum || present.alarms.some(({ type }) => type === subject.type)) return 'lasts'
      return present.alarmsKnown ? 'works' : 'unknowable'
    case 'member': {
      // A member that was replaced under its name has a successor with another ID.
      const named = present.members.filter((one) => memberName(one) === subject.name)
      const member = present.members.find(({ id }) => id === subject.id) ?? (named.length === 1 ? named[0] : undefined)
      if (member !== undefined) return member.healthy ? 'works' : 'lasts'
      // Without an ID, it can be any of the members that have its name.
      const namesakes = present.members.filter(({ name }) => subject.id === undefined && name === subject.name)
      if (namesakes.length > 0) return namesakes.every(({ healthy }) => healthy) ? 'works' : 'lasts'
      return present.isListComplete ? 'removed' : 'lasts'
    }
  }
}

/** Several subjects have ended once each of them has. */
export function endOfAll(subjects: readonly Subject[], present: Present | null): End {
  const ends = subjects.map((subject) => endOf(subject, present))
  return (['lasts', 'unknowable', 'removed'] as const).find((end) => ends.includes(end)) ?? 'works'
}
