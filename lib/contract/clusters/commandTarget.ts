import { z } from 'zod'
import { isDefaultEtcdUrl, isLocalUrl } from '../../core/system/loopback'

export const commandTarget = z
  .object({
    cluster: z.string(),
    context: z.string().nullable().describe('The kubeconfig context. Null if none is known to identify the cluster.'),
    endpoint: z.string().nullable().describe('A client URL of etcd. Null if none is known to identify the cluster.'),
  })
  .describe('What a printed command names, so that it acts only on this cluster.')
export type CommandTarget = z.infer<typeof commandTarget>

const recorded = z.object({
  state: z.string().optional(),
  commandContext: z.string().nullish(),
  endpoint: z.string().nullish(),
  members: z
    .array(z.object({ healthy: z.boolean(), isLearner: z.boolean(), clientUrls: z.array(z.string()) }))
    .catch([]),
})

interface StoredCluster {
  readonly name: string
  readonly source: 'etcd' | 'apiserver'
  readonly archivedMs?: number | null
  readonly snapshot: { readonly document: unknown } | null
}

/** Reads the target from the collector's status document, so that it needs no configuration and no running server. */
export function commandTargetOf({ name, source, archivedMs, snapshot }: StoredCluster): CommandTarget {
  // The context and the addresses of an archived cluster can belong to another cluster by now.
  const status = archivedMs == null ? recorded.safeParse(snapshot?.document).data : undefined
  const { state, endpoint, members = [], commandContext = null } = status ?? {}
  // While it connects, the collector can try an endpoint of another cluster.
  const isOwn = (url: string) => state === 'live' || members.some(({ clientUrls }) => clientUrls.includes(url))
  const watched = source === 'etcd' && endpoint && isOwn(endpoint) && !isDefaultEtcdUrl(endpoint) ? endpoint : null
  const advertised = members
    .flatMap(({ healthy, isLearner, clientUrls }) => (healthy && !isLearner ? clientUrls : []))
    .find((url) => !isLocalUrl(url))
  return { cluster: name, context: commandContext, endpoint: watched ?? advertised ?? null }
}
