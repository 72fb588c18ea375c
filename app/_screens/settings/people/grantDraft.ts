import type { Grant, Role } from '@/lib/contract'

/** The form state of a role and its cluster and namespace limits. */
export interface GrantDraft {
  readonly role: Role
  /** Names separated by commas or spaces. Empty means all. */
  readonly clusters: string
  readonly namespaces: string
}

export const newGrant: GrantDraft = { role: 'viewer', clusters: '', namespaces: '' }

export function draftOfGrant({ role, clusters, namespaces }: Grant): GrantDraft {
  return { role, clusters: clusters?.join(', ') ?? '', namespaces: namespaces?.join(', ') ?? '' }
}

export function grantOfDraft({ role, clusters, namespaces }: GrantDraft): Grant {
  return { role, clusters: namesIn(clusters), namespaces: namesIn(namespaces) }
}

function namesIn(typed: string): string[] | null {
  const names = typed.split(/[\s,;]+/).filter((name) => name !== '')
  return names.length === 0 ? null : names
}
