import { type ApiLimits, apiLimits, createApiClient, discover } from '../../apiserver'
import type { KubernetesSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { recordedResource } from '../../kubernetes'
import type { ClusterRef, Ownership, StoreWriter } from '../../store'

export interface KindsContext {
  readonly kubernetes: KubernetesSettings
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: Pick<StoreWriter, 'saveApiResources'>
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly limits?: ApiLimits
}

/**
 * Periodically stores the API server's resource kinds, whichever source records the history. Only the names of kinds
 * depend on this, so a failure is logged once and retried at the next discovery.
 */
export async function watchKinds(context: KindsContext): Promise<void> {
  const { clock, signal, limits = apiLimits, cluster } = context
  const client = createApiClient({ settings: context.kubernetes, clock, limits })
  let known = ''
  const failureLog = new FailureLog((message, level) => context.log(`${cluster.name}: ${message}`, level))
  const failureMessage = 'failed to discover resource kinds'
  while (!signal.aborted) {
    try {
      const { resources } = await discover({ client, limits, clock, signal })
      const rows = resources.map(({ group, version, plural, kind, namespaced, shortNames }) => ({
        resource: recordedResource({ group, plural }),
        apiVersion: group === '' ? version : `${group}/${version}`,
        kind,
        namespaced,
        shortNames,
      }))
      const text = JSON.stringify(rows)
      if (text !== known) await context.writer.saveApiResources(cluster, context.ownership(), rows)
      known = text
      failureLog.succeeded(failureMessage)
    } catch (error) {
      if (!signal.aborted) failureLog.failed(failureMessage, error)
    }
    await clock.sleep(limits.discoverEveryMs, signal)
  }
}
