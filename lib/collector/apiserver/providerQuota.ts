import type { ApiClient } from '../../apiserver'
import { AppError } from '../../core/errors'

const gib = 1024 ** 3
/** The labels of AKS and of OpenShift, which both have a quota of 8 GiB. */
const labelOf8Gib = /"(kubernetes\.azure\.com\/cluster|node\.openshift\.io\/os_id)"/

/**
 * Returns the limit that the provider documents for etcd, or null if there is no known provider. It is undefined if that
 * cannot be decided yet. AKS and OpenShift have a plain version, so they are recognized by a Node's label.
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
    return labelOf8Gib.test(JSON.stringify(nodes)) ? 8 * gib : null
  } catch (error) {
    return error instanceof AppError && ['PERMISSION_DENIED', 'NOT_FOUND'].includes(error.code) ? null : undefined
  }
}
