import { apiLimits, createApiClient } from '../../apiserver'
import { contextTargetOf } from '../../config/clusters/commandContext'
import { type ClusterSettings, hasMetricsPorts, type KubernetesSettings } from '../../config/settings'
import { apiServerScrapeMs, type Restriction, storageMetricsMessage } from '../../contract'
import type { Clock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { type ContextTarget, kubectl } from '../../format/clusterCommands'
import type { ClusterRef, StoreWriter } from '../../store'
import type { ApiView } from './apiView'
import { providerQuotaBytes } from './providerQuota'
import { createStorageSampler } from './storageSampler'
import { storageScrape, storageText } from './storageScrape'

interface StorageContext {
  readonly kubernetes: KubernetesSettings
  readonly settings: Pick<
    ClusterSettings,
    'name' | 'kubernetes' | 'commandContext' | 'metricsIntervalMs' | 'prometheus'
  > &
    Parameters<typeof hasMetricsPorts>[0]
  readonly cluster: ClusterRef
  readonly view: Pick<ApiView, 'view' | 'setStorage'>
  readonly writer: Pick<StoreWriter, 'writeSamples'>
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly onStored?: (atMs: number) => void
}

/** The delay between scrapes starts this low, because latencies and rates need two scrapes of the same process. */
const firstDelayMs = 2_000

/** Periodically stores what the API server's metrics say about etcd. History is recorded whether or not this works. */
export async function pollStorageMetrics(context: StorageContext): Promise<void> {
  const { kubernetes, settings, cluster, view, writer, clock, signal } = context
  const client = createApiClient({ settings: kubernetes, clock, limits: apiLimits })
  const sample = createStorageSampler(kubernetes.etcdQuotaBytes)
  const failureLog = new FailureLog((message, level) => context.log(`${cluster.name}: ${message}`, level))
  const intervalMs = Math.max(apiServerScrapeMs, settings.metricsIntervalMs)
  /** Undefined until the provider is known. */
  let providerBytes: number | null | undefined
  let hasRates = false
  let lacksCredential = false

  async function scrape(): Promise<void> {
    const text = await client.metrics(signal).then(storageText, (error: unknown) => {
      if (signal.aborted) return null
      lacksCredential = error instanceof AppError && error.detail?.isUnsent === true
      const restriction = restrictionOf(error, contextTargetOf(settings))
      view.setStorage(null, [restriction])
      throw new AppError('UNREACHABLE', restriction.what, { cause: error })
    })
    if (text === null) return
    const atMs = clock.nowMs()
    if (providerBytes === undefined)
      providerBytes = await providerQuotaBytes(client, view.view()?.version ?? null, signal)
    const { samples, storage } = sample(storageScrape(text, atMs), providerBytes ?? null)
    hasRates = storage !== null && samples.some(({ kind }) => kind !== 'gauge')
    const noSize = { what: `${storageMetricsMessage}: the API server reports no database size`, remedy: null }
    // Prometheus and the metrics ports supply each member's size and real quota, so the estimates are not needed.
    const isOnlySource = settings.prometheus === undefined && !hasMetricsPorts(settings)
    view.setStorage(storage, storage === null && isOnlySource ? [noSize] : [])
    const stored = isOnlySource ? samples : samples.filter(({ labels }) => !('member' in labels))
    await writer.writeSamples(cluster, atMs, stored)
    context.onStored?.(atMs)
  }

  // The assumed quota depends on the version, which is known after the first contact.
  while (!signal.aborted && view.view()?.revision == null) await clock.sleep(firstDelayMs / 2, signal)
  for (let delayMs = firstDelayMs; !signal.aborted; delayMs = Math.min(intervalMs, 2 * delayMs)) {
    const hadStorage = view.view()?.storage !== undefined
    hasRates = false
    lacksCredential = false
    await failureLog.run("failed to store the API server's metrics", scrape)
    if (!hadStorage && view.view()?.storage !== undefined) delayMs = firstDelayMs
    // Each scrape is megabytes of text, so the short delays end as soon as they have served their purpose.
    if (hasRates) delayMs = intervalMs
    // Such an attempt sends no request, and its error must not be shown for long after a sign-in.
    if (lacksCredential) delayMs = firstDelayMs
    await clock.sleep(delayMs, signal)
  }
}

export function restrictionOf(error: unknown, target: ContextTarget): Restriction {
  if (!(error instanceof AppError && error.code === 'PERMISSION_DENIED')) {
    return { what: `${storageMetricsMessage}. ${errorMessage(error).replace(/\.$/, '')}`, remedy: null }
  }
  return {
    what: `${storageMetricsMessage}: grant get on the non-resource URL /metrics`,
    remedy:
      `${kubectl(target)} create clusterrole etcdscope-metrics --verb=get --non-resource-url=/metrics && ` +
      `${kubectl(target)} create clusterrolebinding etcdscope-metrics --clusterrole=etcdscope-metrics --serviceaccount=NAMESPACE:NAME`,
  }
}
