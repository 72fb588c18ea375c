import type { Grant } from '../contract'

/** The identity of a request's sender, and its grant: a role and the clusters and namespaces that it may access. */
export interface Caller extends Grant {
  /** Null for an anonymous caller. */
  readonly name: string | null
  readonly via: 'open' | 'guest' | 'nobody' | 'session' | 'token' | 'proxy'
  /** Only set for a session. */
  readonly userId?: string
  readonly hasPassword?: boolean
  /** Why an unauthenticated caller or a guest was not admitted, and what to do. */
  readonly authError?: string
}

/** The server's own account, or every caller if authentication is disabled. */
export const anonymousAdmin: Caller = { name: null, via: 'open', role: 'admin', clusters: null, namespaces: null }

/** A caller that has not signed in although sign-in is required. It has access to no cluster. */
export const unauthenticatedCaller: Caller = { name: null, via: 'nobody', role: 'viewer', clusters: [], namespaces: [] }

export function canAccessCluster({ clusters }: Pick<Grant, 'clusters'>, name: string): boolean {
  return clusters?.includes(name) ?? true
}

export function isLimited({ clusters, namespaces }: Pick<Grant, 'clusters' | 'namespaces'>): boolean {
  return clusters !== null || namespaces !== null
}

/** Returns the name under which the caller's changes are logged. */
export function actorOf({ name, via }: Caller): string | null {
  return via === 'token' ? `API token ${name}` : name
}
