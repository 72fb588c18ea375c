import { withDisplayNames } from '../core/cluster/memberName'
import { intersect, lengthOf, type TimeSpan } from '../core/time/timeSpan'

/** Decides which sources describe the same member. An ambiguous match is no match. */

type Texts = readonly string[] | undefined

/** What one source, such as a log file or a metrics target, shows about the identity of one member. */
export interface Identity {
  /** In the form that `memberIdOf` returns. A member that was replaced under the same name has several. */
  readonly ids: readonly string[]
  /** An ID that a tool such as jq has rounded to a double. */
  readonly roundedId?: number | undefined
  readonly name?: string | undefined
  readonly clientUrls?: Texts
  readonly peerUrls?: Texts
  /** The address from which metrics were scraped. */
  readonly target?: string | undefined
  readonly pod?: string | undefined
  /** The path of a log without the suffixes of rotation, its period, and the IDs of the peers that it mentions. */
  readonly stream?: (TimeSpan & { readonly path: string; readonly peers: readonly string[] }) | undefined
  /** A text that may be the member's name or host, such as the name of a file. */
  readonly hint?: string | undefined
  /** The source may describe a former member or a proxy. It adds to what is known about a member, but adds no member. */
  readonly isHearsay?: boolean
}

type Group = readonly Identity[]

/** Returns an ID as etcd logs it, or undefined if it is invalid. etcd uses 0 for "no member". */
export function memberIdOf(text = '', notation: 'hex' | 'decimal' = 'hex'): string | undefined {
  if (!(notation === 'hex' ? /^(0x)?[\da-f]+$/i : /^\d+$/).test(text)) return undefined
  const id = BigInt(notation === 'hex' ? text.replace(/^(0x)?/i, '0x') : text)
  return id > 0n && id < 2n ** 64n ? id.toString(16) : undefined
}

const all = <T>(group: Group, read: (one: Identity) => T | readonly T[] | undefined) =>
  group.flatMap((one) => read(one) ?? []) as T[]
const idsOf = (group: Group) => all(group, ({ ids }) => ids)
const podsOf = (group: Group) => all(group, ({ pod }) => pod)
const targetsOf = (group: Group) => all(group, ({ target }) => target)
const roundedIdsOf = (group: Group) => all(group, (one) => one.roundedId ?? one.ids.map((id) => Number(`0x${id}`)))
const addressesOf = (group: Group) =>
  [...targetsOf(group), ...all(group, ({ clientUrls = [], peerUrls = [] }) => [...clientUrls, ...peerUrls])].map(
    (url) => url.replace(/^\w+:\/\/|\/(metrics)?$/g, '').toLowerCase(),
  )
/** A member's own name overrides what its peers were configured to call it. */
const nameOf = (group: Group) =>
  (group.findLast((one) => one.name && !one.isHearsay) ?? group.find((one) => one.name))?.name

/** Members are usually named after their host, and their Pods and log files after the member. */
const hostsOf = (group: Group) =>
  [nameOf(group) ?? [], podsOf(group), addressesOf(group), all(group, ({ hint }) => hint)]
    .flat()
    .map((text) => text.toLowerCase().replace(/:\d+$/, ''))
    .flatMap((host) => [host, host.replace(/^etcd-(member-|metrics-)?/, '')])
const shortHostsOf = (group: Group) => hostsOf(group).map((host) => host.replace(/\.[a-z].*/, ''))

type Rule = (a: Group, b: Group) => boolean
const share =
  (keysOf: (group: Group) => readonly unknown[]): Rule =>
  (a, b) => {
    const keys = new Set(keysOf(a))
    return keysOf(b).some((key) => keys.has(key))
  }
/** The files of one log follow each other. Files that were written at the same time are from different processes. */
const areConcurrent: Rule = (a, b) =>
  a.some((one) => b.some(({ stream }) => one.stream && stream && lengthOf(intersect(one.stream, stream)) > 1_000))
const isPeerOf: Rule = (a, b) => all(a, ({ stream }) => stream?.peers).some((id) => idsOf(b).includes(id))
const sameId = share(idsOf)
const sameName: Rule = (a, b) => nameOf(a) !== undefined && nameOf(a) === nameOf(b)
const listedUrlsOf = (group: Group) => all(group, (one) => (one.stream || one.isHearsay ? undefined : one.peerUrls))
/** Members with one name are different if they existed at the same time. Otherwise, one has replaced the other. */
const areNamesakes: Rule = (a, b) =>
  [a, b].every((group) => idsOf(group).length > 0) &&
  (areConcurrent(a, b) ||
    (isPeerOf(a, b) && isPeerOf(b, a)) ||
    ([a, b].every((group) => listedUrlsOf(group).length > 0) && !share(listedUrlsOf)(a, b)))
const samePath = share((group) => all(group, ({ stream }) => stream?.path))
const exactRules: readonly Rule[] = [
  share(roundedIdsOf),
  share(podsOf),
  share(addressesOf),
  (a, b) => samePath(a, b) && !areConcurrent(a, b),
]
/** Several members can run on one host, so these rules never join two sources that both lack an ID and a name. */
const hostRules = [share(hostsOf), share(shortHostsOf)]

/** Returns the one candidate that the strongest rule with any match selects. */
function onlyMatch<T extends Group>(group: Group, candidates: readonly T[], rules: readonly Rule[]): T | undefined {
  for (const rule of rules) {
    const found = candidates.filter((other) => rule(group, other))
    if (found.length === 1) return found[0]
  }
  return undefined
}

/** Finds a source's member. A source with an unknown ID matches the member that has since taken its place. */
export function findMember<T extends Identity>(source: Identity, members: readonly T[]): T | undefined {
  const candidates = members.map((one) => [one])
  return onlyMatch([source], candidates, [sameId, ...exactRules.slice(1), ...hostRules])?.[0]
}

const isKnown = (group: Group) => idsOf(group).length > 0 || nameOf(group) !== undefined

/** Whether two groups that no rule has joined must be different members. */
const areDistinct: Rule = (a, b) =>
  isPeerOf(a, b) ||
  (nameOf(a) !== undefined && nameOf(b) !== undefined && !sameName(a, b)) ||
  [roundedIdsOf, podsOf].some((keysOf) => keysOf(a).length > 0 && keysOf(b).length > 0) ||
  (!isKnown(b) && (areConcurrent(a, b) || (targetsOf(a).length > 0 && targetsOf(b).length > 0)))

/** Adds an address or the ID to a name that repeats. Sources that may belong to any of the namesakes keep the name. */
function shownNames(groups: readonly Group[]): Map<Group, string | undefined> {
  const members = withDisplayNames(
    groups.map((group, at) => ({
      id: idsOf(group).at(-1) ?? `${at}`,
      name: (idsOf(group).length > 0 && nameOf(group)) || '',
      clientUrls: all(group, ({ clientUrls }) => clientUrls),
      peerUrls: all(group, ({ peerUrls }) => peerUrls),
    })),
  )
  return new Map(groups.map((group, at) => [group, members[at]?.displayName ?? nameOf(group)]))
}

export interface Joined<T> {
  /** It is unique, and never a file's path. */
  readonly name: string
  readonly ids: readonly string[]
  readonly sources: readonly T[]
  /** False if the sources may belong to one of the members, or to none. They must not count as a voter. */
  readonly isMember: boolean
}

/** Groups the sources by member. Pass them oldest first, so that the last ID and name are the current ones. */
export function joinSources<T extends Identity>(sources: readonly T[]): Joined<T>[] {
  const groups = new Set(sources.map((one) => [one]))
  const order = new Map(sources.map((one, at) => [one, at]))
  function join(choose: (group: T[], others: T[][]) => readonly T[][]) {
    for (const group of groups) {
      const others = [...groups].filter((other) => other !== group)
      for (const other of choose(group, others)) if (groups.delete(other)) group.push(...other)
      group.sort((a, b) => (order.get(a) ?? 0) - (order.get(b) ?? 0))
    }
  }
  join((group, others) => others.filter((other) => sameId(group, other)))
  join((group, others) => {
    const same = [group, ...others.filter((other) => sameName(group, other))]
    // A name that several members have identifies none of them.
    return same.some((a) => same.some((b) => a !== b && areNamesakes(a, b))) ? [] : same.slice(1)
  })
  join((group, others) => {
    const mayBeSame = (other: Group) =>
      !isPeerOf(group, other) && (sameName(group, other) || !(nameOf(group) && nameOf(other)))
    const known = idsOf(group).length > 0 ? [] : others.filter((other) => isKnown(other) && mayBeSame(other))
    const found = onlyMatch(group, known, [...exactRules, ...hostRules])
    return found ? [found] : []
  })
  // A file that has just been joined can identify its older parts.
  join((group, others) => {
    const same = isKnown(group) ? [] : others.filter((other) => exactRules.some((rule) => rule(group, other)))
    const known = same.filter(isKnown)
    if (known.length === 0) return same
    return known.length === 1 && !known.some((other) => isPeerOf(group, other)) ? known : []
  })
  const rank = (group: Group) => (idsOf(group).length > 0 ? 0 : isKnown(group) ? 1 : 2)
  const members: Group[] = []
  const names = new Set([...groups].map(nameOf))
  const shown = shownNames([...groups])
  let unnamed = 0
  return [...groups]
    .sort((a, b) => rank(a) - rank(b))
    .map((group) => {
      const ids = [
        ...new Set(idsOf(group.toSorted((a, b) => Number(!a.isHearsay) - Number(!b.isHearsay))).reverse()),
      ].reverse()
      const isMember = group.some((one) => !one.isHearsay) && members.every((other) => areDistinct(group, other))
      if (isMember) members.push(group)
      const labels = [...podsOf(group), ...targetsOf(group), ...all(group, (one) => one.clientUrls), ...ids]
      const name = shown.get(group) ?? labels.find((label) => !names.has(label)) ?? `unidentified-${++unnamed}`
      names.add(name)
      return { name, ids, sources: group, isMember }
    })
}
