import type { Member } from '@/lib/contract'
import { memberName } from '@/lib/core/cluster/memberName'

/** The member fields that charts need. They stay stable while the member's status changes every second. */
export type NamedMember = Pick<Member, 'id' | 'name' | 'displayName'>

export const namedMember = ({ id, name, displayName }: NamedMember): NamedMember => ({ id, name, displayName })

/** Sorts by name in natural order. The order determines the colours, so it must not depend on the leader. */
export function sortMembers<T extends NamedMember>(members: readonly T[]): readonly T[] {
  return [...members].sort((a, b) => memberName(a).localeCompare(memberName(b), 'en', { numeric: true }))
}

const LEGEND_CHARS = 9

/** Returns the hosts of members that all have one name, or their ports if they share a host. */
export function namesakeAddresses(names: readonly string[]): readonly string[] | undefined {
  const matches = names.map((name) => /^(?<name>.*)@(?<host>[^@]+)(?<port>:\d+)$/.exec(name))
  const valuesOf = (part: string) => [...new Set(matches.flatMap((one) => one?.groups?.[part] ?? []))]
  if (valuesOf('name').length !== 1) return undefined
  return ['host', 'port'].map(valuesOf).find((values) => values.length === names.length)
}

/**
 * Strips the common prefix if a name is too long for a legend: `etcd-eu-1a` and `etcd-eu-1b` become `1a` and `1b`. The
 * prefix must end at a separator, and at least two characters of each name must remain.
 */
export function shortNames(names: readonly string[]): readonly string[] {
  const [first = '', ...rest] = names
  if (rest.length === 0 || names.every((name) => name.length <= LEGEND_CHARS)) return names
  const addresses = namesakeAddresses(names)
  if (addresses !== undefined) return addresses
  let shared = 0
  while (shared < first.length && rest.every((name) => name[shared] === first[shared])) shared++
  const prefixLength = Math.max(...['-', '.', '_'].map((separator) => first.lastIndexOf(separator, shared - 1))) + 1
  const cut = names.map((name) => name.slice(prefixLength))
  return prefixLength > 0 && cut.every((name) => name.length >= 2) ? cut : names
}
