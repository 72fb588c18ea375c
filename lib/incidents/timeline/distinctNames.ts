import { listedName, nameWithId } from '../../core/cluster/memberName'
import { groupBy } from '../../core/groupBy'
import { intersect, lengthOf } from '../../core/time/timeSpan'
import type { MemberStateInterval } from '../../store/interfaces/metricImport'
import type { Listing } from './listings'

/**
 * Detectors tell members apart by name, so each ID gets a name that no other member has at the same time (ADR 0220).
 * A member and its replacement keep one name, because they follow each other.
 */

type Period = Pick<MemberStateInterval, 'memberId' | 'name' | 'fromMs' | 'toMs'>

export interface DistinctNames {
  /** Returns the name for the labels `member` and `member_id`, or for a stored state. */
  readonly ofMember: (name: string, id: string | undefined) => string
  /** Returns the name for the label `to` or `from`. It is undefined if several members have that name. */
  readonly ofPeer: (label: string) => string | undefined
}

/** A member and its replacement can both be listed around the change. */
const minSharedMs = 15_000
const minSharedSteps = 3

export function distinctNames(states: readonly Period[], listings: readonly Listing[] = []): DistinctNames {
  /** The new names, by ID and then by the name in etcd's list. */
  const names = new Map<string, Map<string, string>>()
  const rename = (id: string, name: string, to: string) => names.set(id, (names.get(id) ?? new Map()).set(name, to))
  // Imports and earlier releases stored a repeated name as it is.
  for (const { id, name } of [...concurrentIn(states), ...listedTogetherIn(listings)])
    rename(id, name, nameWithId(name, id))
  // The collector adds the address only while the name repeats. It applies to the whole period.
  for (const { memberId: id, name } of states) if (listedName(name, id) !== name) rename(id, listedName(name, id), name)
  const repeated = new Set([...names.values()].flatMap((own) => [...own.keys()]))
  return {
    ofMember: (name, id = '') => names.get(id)?.get(listedName(name, id)) ?? name,
    ofPeer: (label) => (repeated.has(label) ? undefined : ([...(names.get(label)?.values() ?? [])].at(-1) ?? label)),
  }
}

export const withDistinctNames = <State extends Period>(states: readonly State[], names = distinctNames(states)) =>
  states.map((one) => ({ ...one, name: names.ofMember(one.name, one.memberId) }))

function concurrentIn(states: readonly Period[]) {
  const sharedMs = (own: readonly Period[], other: readonly Period[]) =>
    own.reduce((sum, a) => other.reduce((more, b) => more + Math.max(0, lengthOf(intersect(a, b))), sum), 0)
  return [...groupBy(states, ({ name }) => name)].flatMap(([name, same]) => {
    const members = name === '' ? [] : [...groupBy(same, ({ memberId }) => memberId)]
    return members.flatMap(([id, own]) =>
      members.some(([otherId, other]) => otherId !== id && sharedMs(own, other) >= minSharedMs) ? { id, name } : [],
    )
  })
}

const listedTogetherIn = (listings: readonly Listing[]) =>
  listings.filter((one) =>
    listings.some(
      ({ id, name, steps }) =>
        name === one.name && id !== one.id && new Set(steps).intersection(new Set(one.steps)).size >= minSharedSteps,
    ),
  )
