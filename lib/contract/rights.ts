/** What somebody may do, each word with all of the one before it. */
export const roles = ['viewer', 'editor', 'admin'] as const
/** Tokens may also be for sending audit events alone, as an apiserver does. */
export const tokenRoles = [...roles, 'sender'] as const
export type Role = (typeof tokenRoles)[number]

/** Who may ask an endpoint. Checked before its handler runs, by app/api/_http/routeOf.ts. */
export interface Rights {
  readonly needs: 'anyone' | Role
  /**
   * What somebody gets who is limited to some clusters or namespaces:
   * - `filtered`: what is theirs;
   * - `byCluster`: what is of their clusters, and nothing where they may see only some namespaces;
   * - `refused`: the same under `/clusters/{cluster}`, and elsewhere nothing;
   * - `never`: nothing, not even for their own clusters.
   */
  readonly limited: 'filtered' | 'byCluster' | 'refused' | 'never'
}

const whoMay = {
  viewer: 'signed-in users',
  editor: 'editors and admins',
  admin: 'admins',
  sender: 'sender tokens and admins',
} as const
const whatIs = { viewer: 'a viewer', editor: 'an editor', admin: 'an admin', sender: 'using a sender token' } as const
export const ofAllNamespaces = 'This shows the whole cluster, and you are limited to some namespaces.'
export const ofAllClusters = 'This concerns all clusters, and you are limited to some.'

/** What somebody was given; null: of all clusters, of all namespaces. */
interface Given {
  readonly role: Role
  readonly clusters: readonly string[] | null
  readonly namespaces: readonly string[] | null
}

function reaches(role: Role, needs: Role): boolean {
  if (role === 'sender' || needs === 'sender') return needs === 'sender' && role !== 'viewer' && role !== 'editor'
  return roles.indexOf(role) >= roles.indexOf(needs)
}

/** Why somebody may not ask this endpoint at all, in one sentence; null: they may. The same for server and screens. */
export function refusalOf({ needs, limited, path }: Rights & { readonly path: string }, of: Given): string | null {
  if (needs === 'anyone') return null
  if (!reaches(of.role, needs)) return `Only ${whoMay[needs]} may do this, and you are ${whatIs[of.role]}.`
  if (limited === 'filtered') return null
  if (of.namespaces !== null) return ofAllNamespaces
  if (limited === 'never' && of.clusters !== null) return 'Only an admin of all clusters may do this.'
  const isByCluster = limited === 'byCluster' || path.includes('{cluster}')
  return of.clusters !== null && !isByCluster ? ofAllClusters : null
}
