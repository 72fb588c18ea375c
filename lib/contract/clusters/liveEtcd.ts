import { z } from 'zod'
import { keyFields, leaseId, time } from '../api/common'
import { apiServerSteps, connectionSteps, prometheusSteps } from '../api/constants'

/** Fields shared by responses that are read from etcd on demand. This data is not recorded. */
const liveReadFields = {
  at: time,
  problem: z.string().nullable().describe('Why etcd could not be queried. If set, the other fields contain no data.'),
}

export const lease = z.object({
  leaseId,
  ttlSeconds: z.number().describe('Time until the lease expires, unless it is renewed.'),
  grantedTtlSeconds: z.number().describe('TTL granted by each renewal.'),
  keys: z.number().int().describe('Number of attached keys.'),
  firstKeys: z.array(z.object(keyFields)),
  holder: z
    .string()
    .nullable()
    .describe('The lock holder or election leader, if the lease is used for a lock or an election.'),
})
export type Lease = z.infer<typeof lease>

export const etcdLeasesResponse = z.object({
  ...liveReadFields,
  total: z.number().int().nullable().describe('Total number of leases, which can exceed the number listed.'),
  items: z.array(lease).describe('Earliest expiry first.'),
})
export type EtcdLeasesResponse = z.infer<typeof etcdLeasesResponse>

export const etcdPermission = z.object({
  type: z.enum(['read', 'write', 'readwrite']),
  from: z.object(keyFields).describe('The key, or the start of the range.'),
  to: z.object(keyFields).nullable().describe('Exclusive end of the range. Null for a single key.'),
  prefix: z.boolean().describe('True if the range covers all keys that begin with `from`.'),
})
export type EtcdPermission = z.infer<typeof etcdPermission>

export const etcdUsersResponse = z.object({
  ...liveReadFields,
  enabled: z.boolean().nullable().describe('Whether etcd authentication is enabled. Null if unknown.'),
  users: z.array(z.object({ name: z.string(), roles: z.array(z.string()) })),
  roles: z.array(z.object({ name: z.string(), permissions: z.array(etcdPermission) })),
})
export type EtcdUsersResponse = z.infer<typeof etcdUsersResponse>
export type EtcdAccess = Pick<EtcdUsersResponse, 'users' | 'roles'>

/** The fields correspond to etcdctl's settings, so that tested values can be copied to the configuration unchanged. */
export const connectionInput = z.object({
  cluster: z
    .string()
    .max(100)
    .optional()
    .describe('Name of a configured cluster. If omitted, the other fields define the connection.'),
  endpoints: z.string().max(4000).optional().describe('URLs or host:port pairs, as in ETCDCTL_ENDPOINTS.'),
  user: z.string().max(200).optional(),
  password: z.string().max(1000).optional(),
  caFile: z.string().max(1000).optional().describe('Path on the etcdscope server, as in ETCDCTL_CACERT.'),
  certFile: z.string().max(1000).optional(),
  keyFile: z.string().max(1000).optional(),
  include: z.string().max(4000).optional().describe('Comma-separated key prefixes to record. The default is all keys.'),
})
export type ConnectionInput = z.infer<typeof connectionInput>

const checkedEndpoint = z.object({
  endpoint: z.string(),
  steps: z.array(
    z.object({
      step: z.enum([...new Set([...connectionSteps, ...apiServerSteps, ...prometheusSteps])]),
      outcome: z.enum(['passed', 'failed', 'not-needed', 'not-tried']),
      detail: z.string(),
      remedy: z.string().nullable().describe('How to fix the failure.'),
      readablePrefixes: z
        .array(z.string())
        .optional()
        .describe("After a denied read, the prefixes that the user's roles may read."),
    }),
  ),
})

export const connectionResponse = z.object({
  endpoints: z.array(checkedEndpoint).describe('The etcd endpoints, or the API server if that is the source.'),
  prometheus: checkedEndpoint.optional().describe('Present for a configured cluster that uses Prometheus.'),
  discovered: z
    .array(z.string())
    .describe('The advertised client URLs of the members that no tested endpoint belongs to.'),
})
export type ConnectionResponse = z.infer<typeof connectionResponse>

export const kubeContextsResponse = z.object({
  items: z.array(z.object({ name: z.string(), isCurrent: z.boolean() })),
  problem: z.string().nullable().describe('Why the kubeconfig was not read.'),
})

export const connectInput = z.strictObject({
  name: z.string().max(100).optional().describe('Name of the new cluster. Required with `endpoints`.'),
  context: z.string().max(1000).optional().describe('A context of the local kubeconfig. Set this or `endpoints`.'),
  replace: z.boolean().optional().describe('Replaces the connection of the saved cluster with this name.'),
  otherCluster: z
    .boolean()
    .optional()
    .describe('Confirms that the history of this name continues with another cluster. Without it, that is rejected.'),
  ...connectionInput.pick({ endpoints: true, user: true, password: true, include: true }).shape,
})
export type ConnectInput = z.infer<typeof connectInput>

export const clusterConnection = z.object({
  origin: z
    .enum(['saved', 'file', 'environment', 'none'])
    .describe('saved: connected in the browser or with `connect`. none: not configured.'),
  file: z.string().nullable().describe('The configuration file that lists the cluster.'),
  editable: z
    .object({
      endpoints: z.string(),
      user: z.string(),
      include: z.string(),
      passwordVersion: z
        .string()
        .nullable()
        .describe('Changes with the password, and when etcdscope restarts. Null if there is none.'),
    })
    .nullable()
    .describe('The saved connection without its password. Null if only the command line can change it.'),
})

export const connectResponse = z.object({
  name: z.string(),
  summary: z.string(),
  notes: z.array(z.string()).describe('What cannot be read, and how to change that.'),
  snippet: z.string().nullable().describe('The lines to add to the configuration file. Null if the cluster was saved.'),
})
export type ConnectResponse = z.infer<typeof connectResponse>
