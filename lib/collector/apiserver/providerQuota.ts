import type { ApiClient } from '../../apiserver'
import { AppError } from '../../core/errors'

const gib = 1024 ** 3
const aksLabel = 'kubernetes.azure.com/cluster'

/**
 * Returns the limit that the cloud provider documents for etcd, or null if there is no known provider. It is undefined
 * if that cannot be decided yet. AKS has a plain version, so it is recognized by a Node's label.
 */
export async function providerQuotaBytes(
  client: Pick<ApiClient, 'json'>,
  version: string | null,
  signal: AbortSignal,
): Promise<number | null | undefined> {
  if (version?.includes('-eks')) return 8 * gib
  if (version?.includes('-gke')) return 6 * gib
  try {
    const nodes = await client.json('/api/v1/nodes', { limit: '1' }, signal)
    return JSON.stringify(nodes).includes(`"${aksLabel}"`) ? 8 * gib : null
  } catch (error) {
    return error instanceof AppError && ['PERMISSION_DENIED', 'NOT_FOUND'].includes(error.code) ? null : undefined
  }
}
