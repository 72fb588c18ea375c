import { z } from 'zod'
import type { NamedMember } from '../core/cluster/memberName'
import type { ClusterRow } from '../store'

const withMembers = z.object({
  members: z.array(z.object({ id: z.string(), name: z.string(), displayName: z.string().optional() })),
})

/** The members that the collector last saw. Empty for a cluster that is recorded through its API server. */
export const knownMembers = (cluster: ClusterRow): NamedMember[] =>
  withMembers.safeParse(cluster.snapshot?.document).data?.members ?? []
