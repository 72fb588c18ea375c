import { z } from 'zod'
import { type ApiClient, apiLimits, createApiClient } from '../../apiserver'
import { queryClient } from '../../archive/prometheus/client'
import { findTargets } from '../../archive/prometheus/targets'
import { findPods } from '../../collector/logs/podLogs'
import { scrapedMemberId } from '../../collector/members/metrics/memberScrape'
import { findMetricsTargets } from '../../collector/members/scraped/metricsTargets'
import { prometheusOf } from '../../config/clusters/prometheusSettings'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import type { ClusterSettings, KubernetesSettings } from '../../config/settings'
import { systemClock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { type Distribution, findDistribution } from './distributions'

const deadlineMs = 30_000
const scrapeDeadlineMs = 15_000
const limits = { ...apiLimits, responseTimeoutMs: 5_000 }
const idMetric = 'etcd_server_id'
const maxServices = 5

/**
 * Finds what the API server can reach of etcd without etcd's certificates. It returns only sources that delivered data.
 * `notes` says what the others need.
 */
export async function findEtcdSources(
  kubernetes: KubernetesSettings,
  { metricsUrls, tls }: Pick<ClusterSettings, 'metricsUrls' | 'tls'>,
) {
  const client = createApiClient({ settings: kubernetes, clock: systemClock, limits })
  const signal = AbortSignal.timeout(deadlineMs)
  const { name: distribution, pods, advice } = await findDistribution(client, signal)
  const notes: string[] = []
  /** Turns a failure into a note. A source that does not exist needs none. */
  const attempt = <T>(what: string, permission: string, work: Promise<T>) =>
    work.catch((error: unknown) => {
      const code = error instanceof AppError ? error.code : null
      const reason = code === 'PERMISSION_DENIED' ? `Grant ${permission}, and connect again.` : errorMessage(error)
      if (code !== 'NOT_FOUND') notes.push(`${what} cannot be read. ${reason}`)
      return undefined
    })

  const onPods = (rule: string) => `list on pods, and ${rule} in ${pods?.namespace}`
  const metricsPods = metricsUrls.length === 0 && distribution !== 'OpenShift' ? pods : undefined
  const scraping = scrapeMemberIds({ metricsPods, metricsUrls, tls }, client, notes)
  const [ids = [], logs] = await Promise.all([
    // URLs that the user named must work.
    metricsPods ? attempt("etcd's members", onPods('get and create on pods/portforward'), scraping) : scraping,
    pods && attempt("etcd's log", onPods('get on pods/log'), readableLogs(pods, client, signal)),
  ])
  const onServices = 'list on services, and get on services/proxy'
  const prometheus = await attempt('Prometheus', onServices, findPrometheus(ids, kubernetes, client, signal))
  if (ids.length === 0 && !prometheus) {
    notes.push(
      advice ??
        'The members, leader changes and incidents of etcd are not recorded. --metrics-urls or --endpoints adds them.',
    )
  }
  const settings: Partial<ConfigCluster> = {
    ...(ids.length > 0 && metricsPods && { metricsPods }),
    ...(logs && { logs }),
    ...(prometheus && { prometheus }),
  }
  const found = [
    ...(ids.length > 0 ? [`${ids.length} etcd ${ids.length === 1 ? 'member' : 'members'}`] : []),
    ...(logs ? ["etcd's log"] : []),
    ...(prometheus ? [`etcd's metrics from ${prometheus.service}`] : []),
  ]
  return { distribution, settings, found, notes: notes.sort() }
}

/** Rejects if there are targets but none responds. If only some do, `notes` names the others. */
async function scrapeMemberIds(
  wanted: Pick<ClusterSettings, 'metricsPods' | 'metricsUrls' | 'tls'>,
  client: ApiClient,
  notes: string[],
) {
  const signal = AbortSignal.timeout(scrapeDeadlineMs)
  const targets = await findMetricsTargets(wanted, client, signal)
  const scrapes = targets.map(async (target) => {
    const families = await target
      .scrape(new Set([idMetric]), signal)
      .finally(target.close)
      .catch((error: unknown) => {
        throw signal.aborted
          ? new AppError('UNREACHABLE', `No metrics from ${target.name} within ${scrapeDeadlineMs / 1000} s.`)
          : error
      })
    const id = scrapedMemberId(families)
    if (id === null) throw new AppError('UNSUPPORTED', `${target.address} does not serve the metrics of etcd.`)
    return id
  })
  const results = await Promise.allSettled(scrapes)
  const ids = results.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  if (ids.length === 0) return Promise.all(scrapes)
  for (const [index, one] of results.entries())
    if (one.status === 'rejected')
      notes.push(`${targets[index]?.name} did not respond, and is recorded once it does. ${errorMessage(one.reason)}`)
  return ids
}

async function readableLogs(pods: NonNullable<Distribution['pods']>, client: ApiClient, signal: AbortSignal) {
  const reads = (await findPods(client, pods, [], signal)).map(({ namespace, pod, container }) =>
    client.text(`/api/v1/namespaces/${namespace}/pods/${pod}/log`, { container, tailLines: '1' }, signal, '*/*'),
  )
  await Promise.any(reads).catch(() => reads[0])
  return [{ ...pods }]
}

const servicePort = z.object({ name: z.string().optional(), port: z.number(), targetPort: z.unknown().optional() })
const serviceList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), namespace: z.string() }),
      spec: z.object({ ports: z.array(servicePort).default([]) }),
    }),
  ),
})

/** Applications run etcd too. So a job must have a known member's ID, or else kube-prometheus-stack's job name. */
async function findPrometheus(
  ids: readonly string[],
  kubernetes: KubernetesSettings,
  client: ApiClient,
  signal: AbortSignal,
) {
  const { items } = serviceList.parse(await client.json('/api/v1/services', { resourceVersion: '0' }, signal))
  const services = items.flatMap(({ metadata: { namespace, name }, spec }) => {
    const web = spec.ports.find(({ port, targetPort }) => port === 9090 || targetPort === 9090)
    return web && name.includes('prom') ? `${namespace}/${name}:${web.port}` : []
  })
  const tries = services.slice(0, maxServices).map(async (service) => {
    const query = queryClient(prometheusOf({ service }, String, { folder: '.', hasEtcd: true, kubernetes }), signal)
    const toMs = systemClock.nowMs()
    const job = (await query(idMetric, toMs)).find(({ labels }) =>
      ids.length > 0 ? ids.includes(labels.server_id ?? '') : labels.job === 'kube-etcd',
    )?.labels.job
    if (job === undefined) throw new AppError('NOT_FOUND', `${service} does not scrape this etcd.`)
    // This rejects if the job covers several clusters.
    if (ids.length === 0) await findTargets(query, { match: { job }, members: null }, { fromMs: toMs - 300_000, toMs })
    return { service, match: { job } }
  })
  return (await Promise.allSettled(tries)).find((one) => one.status === 'fulfilled')?.value ?? tries[0]
}
