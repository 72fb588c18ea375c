/** Each role includes all permissions of the previous one. */
export const roles = ['viewer', 'editor', 'admin'] as const
/** A `sender` token can only send audit events and etcd's log. It is meant for the audit webhook and log shippers. */
export const tokenRoles = [...roles, 'sender'] as const
export type Role = (typeof tokenRoles)[number]

/** Who can call an endpoint. The route wrapper in lib/api/http checks this before the handler runs. */
export interface RequiredPermissions {
  readonly needs: 'anyone' | Role
  /**
   * What the endpoint gives a caller who is limited to some clusters or namespaces:
   * - `filtered`: only the data that the caller has access to.
   * - `byCluster`: the data of the caller's clusters. Callers limited to namespaces are denied.
   * - `refused`: the same as `byCluster` if the path contains `{cluster}`. On any other path, the caller is denied.
   * - `never`: nothing. The caller is denied, even for the caller's own clusters.
   */
  readonly limited: 'filtered' | 'byCluster' | 'refused' | 'never'
}

const allowedCallers = {
  viewer: 'signed-in users',
  editor: 'editors and admins',
  admin: 'admins',
  sender: 'sender tokens and admins',
} as const
const callerDescriptions = {
  viewer: 'a viewer',
  editor: 'an editor',
  admin: 'an admin',
  sender: 'using a sender token',
} as const
export const needsAllNamespacesMessage = 'This shows the whole cluster, and you are limited to some namespaces.'
export const needsAllClustersMessage = 'This concerns all clusters, and you are limited to some.'

/** A caller's role and scope. Null means all clusters or all namespaces. */
interface CallerGrant {
  readonly role: Role
  readonly clusters: readonly string[] | null
  readonly namespaces: readonly string[] | null
}

function satisfiesRole(role: Role, needs: Role): boolean {
  if (role === 'sender' || needs === 'sender') return needs === 'sender' && role !== 'viewer' && role !== 'editor'
  return roles.indexOf(role) >= roles.indexOf(needs)
}

/** Returns why the caller is denied access to an endpoint, or null if it is allowed. The server and UI both use it. */
export function endpointDenialReason(
  { needs, limited, path }: RequiredPermissions & { readonly path: string },
  grant: CallerGrant,
): string | null {
  if (needs === 'anyone') return null
  if (!satisfiesRole(grant.role, needs))
    return `Only ${allowedCallers[needs]} may do this, and you are ${callerDescriptions[grant.role]}.`
  if (limited === 'filtered') return null
  if (grant.namespaces !== null) return needsAllNamespacesMessage
  if (limited === 'never' && grant.clusters !== null) return 'Only an admin of all clusters may do this.'
  const isByCluster = limited === 'byCluster' || path.includes('{cluster}')
  return grant.clusters !== null && !isByCluster ? needsAllClustersMessage : null
}

/** Whether the caller may open the sealed credentials of the clusters that they can see. */
export const mayUnseal = ({ role, namespaces }: CallerGrant): boolean => role === 'admin' && namespaces === null
