import type { GroupGrant } from '../config/settings'
import type { Grant } from '../contract'
import type { Identity } from './identity'

export type GrantMatch = { readonly grant: Grant } | { readonly grant: null; readonly lacks: MissingClaim | null }

/** A claim that is needed to choose the user's grant, but that the identity provider did not send. */
export type MissingClaim = 'groups' | 'email'

/**
 * Returns the grant of the first entry that matches. An entry is undecided if it tests a claim that the identity lacks.
 * Access is denied if the matching entry grants more than an earlier undecided entry. For example, suppose that the
 * group `interns` gets viewer, and then `*` gets admin. An intern whose token lacks the groups must not become admin.
 */
export function matchGrant(entries: readonly GroupGrant[], identity: Identity): GrantMatch {
  const undecided: GroupGrant[] = []
  for (const entry of entries) {
    const isMatch = matches(entry, identity)
    if (isMatch === null) undecided.push(entry)
    if (isMatch !== true) continue
    // `hasGroupOverage` means that the user has too many groups for the token, and may well be in the undecided group.
    // An undecided group entry then blocks every later match, even one that grants less.
    const blocking = undecided.find(
      (earlier) => !isWithin(entry, earlier) || (identity.hasGroupOverage && earlier.group !== undefined),
    )
    if (blocking !== undefined) return denied(blocking)
    const { role, clusters, namespaces } = entry
    return { grant: { role, clusters, namespaces } }
  }
  return denied(undecided[0])
}

function denied(undecided: GroupGrant | undefined): GrantMatch {
  return { grant: null, lacks: undecided === undefined ? null : undecided.group === undefined ? 'email' : 'groups' }
}

/** Returns null if the identity lacks the groups or email address that the entry tests. */
function matches({ group, email, domain }: GroupGrant, identity: Identity): boolean | null {
  if (group !== undefined) return group === '*' || (identity.groups?.includes(group) ?? null)
  if (identity.email === null) return null
  return email === undefined ? identity.domain === domain : identity.email === email
}

const rolesWithin: Readonly<Record<Grant['role'], readonly Grant['role'][]>> = {
  sender: ['sender'],
  viewer: ['viewer'],
  editor: ['viewer', 'editor'],
  admin: ['sender', 'viewer', 'editor', 'admin'],
}

function isWithin(inner: Grant, outer: Grant): boolean {
  const isSubset = (some: readonly string[] | null, all: readonly string[] | null) =>
    all === null || (some?.every((name) => all.includes(name)) ?? false)
  return (
    rolesWithin[outer.role].includes(inner.role) &&
    isSubset(inner.clusters, outer.clusters) &&
    isSubset(inner.namespaces, outer.namespaces)
  )
}
