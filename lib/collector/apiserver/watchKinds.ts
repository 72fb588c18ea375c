import { type ApiLimits, apiLimits, createApiClient, discover } from '../../apiserver'
import type { KubernetesSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import { Troubles } from '../../core/troubles'
import { recordedResource } from '../../kubernetes'
import type { ClusterRef, Ownership, RecordWriter } from '../../store'

/**
 * Asks an apiserver for the names of its kinds and keeps them beside the record, whichever source that has. Without
 * it nothing is missing but names, so a failure is told once and tried again with the next look.
 */
export interface KindsContext {
  readonly kubernetes: KubernetesSettings
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: Pick<RecordWriter, 'saveApiResources'>
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly limits?: ApiLimits
}

export async function watchKinds(context: KindsContext): Promise<void> {
  const { clock, signal, limits = apiLimits, cluster } = context
  const client = createApiClient({ settings: context.kubernetes, clock, limits })
  let known = ''
  const troubles = new Troubles((message, level) => context.log(`${cluster.name}: ${message}`, level))
  const part = 'failed to discover resource kinds'
  while (!signal.aborted) {
    try {
      const { resources } = await discover(client, signal)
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
      troubles.over(part)
    } catch (error) {
      if (!signal.aborted) troubles.failed(part, error)
    }
    await clock.sleep(limits.discoverEveryMs, signal)
  }
}
