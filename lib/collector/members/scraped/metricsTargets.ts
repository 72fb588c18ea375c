import { get, type IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { type ApiClient, readBody } from '../../../apiserver/apiClient'
import type { PodPort } from '../../../apiserver/portForward'
import type { ClusterSettings } from '../../../config/settings'
import { metricsTextLimitBytes } from '../../../etcd/limits'
import { parseMetricsText } from '../../../etcd/metrics/metricsText'
import { scrapeMetrics } from '../../../etcd/metrics/scrapeMetrics'
import { findPods } from '../../logs/podLogs'
import type { ScrapedFamily } from '../memberTransport'
import { scrapedMemberId } from '../metrics/memberScrape'
import { createScrapeConnections } from '../metrics/scrapeConnections'
import { sparseFamilies } from '../metrics/wantedMetrics'

/** The metrics port of one member. Nothing is opened until the first scrape. */
export interface MetricsTarget {
  /** The member's name. */
  readonly name: string
  /** Changes if the target must be opened again. */
  readonly address: string
  readonly node?: string | undefined
  scrape(wanted: ReadonlySet<string>, signal: AbortSignal): Promise<readonly ScrapedFamily[]>
  close(): void
}

/** It is long, because the scrapes of an overloaded member are the ones that matter most. */
export const deadlineMs = 30_000
/** kubeadm, RKE2 and k3s all use this port. */
const usualPort = 2381

export async function findMetricsTargets(
  { metricsPods, metricsUrls, tls }: Pick<ClusterSettings, 'metricsPods' | 'metricsUrls' | 'tls'>,
  client: ApiClient,
  signal: AbortSignal,
): Promise<MetricsTarget[]> {
  if (metricsPods === undefined) return metricsUrls.map((url) => urlTarget(url, metricsUrls, tls))
  const pods = await findPods(client, metricsPods, [], signal)
  return pods.map((pod) => ({
    ...podTarget(client, pod.member, { ...pod, port: metricsPods.port ?? pod.metricsPort ?? usualPort }),
    node: pod.node,
  }))
}

const nodeList = z.object({
  items: z.array(
    z.object({
      status: z.object({ conditions: z.array(z.object({ type: z.string(), status: z.string() })) }),
    }),
  ),
})

/** Returns the names of the targets whose Node is known not to be ready. */
export async function onSilentNodes(targets: readonly MetricsTarget[], client: ApiClient, signal: AbortSignal) {
  const names = targets.map(async ({ name, node }) => {
    // The documented role may list Nodes, but not get one.
    const query = { fieldSelector: `metadata.name=${node}` }
    const found = node && (await client.json('/api/v1/nodes', query, signal).catch(() => null))
    const ready = nodeList.safeParse(found).data?.items[0]?.status.conditions.find(({ type }) => type === 'Ready')
    return ready === undefined || ready.status === 'True' ? [] : [name]
  })
  return new Set((await Promise.all(names)).flat())
}

function urlTarget(url: string, all: readonly string[], tls: ClusterSettings['tls']): MetricsTarget {
  const { host, pathname } = new URL(url)
  const sharesHost = all.some((other) => other !== url && new URL(other).host === host)
  const connections = createScrapeConnections()
  return {
    name: sharesHost ? `${host}${pathname}` : host,
    address: url,
    close: connections.close,
    async scrape(wanted, signal) {
      const agent = connections.agentFor(url)
      const families = await scrapeMetrics(url, tls, { wanted, sparse: sparseFamilies, signal, deadlineMs, agent })
      connections.noteMember(url, scrapedMemberId(families))
      return families
    },
  }
}

/** The port forward stays open, because the API server cannot open another one while etcd has no quorum. */
function podTarget(client: ApiClient, name: string, target: PodPort): MetricsTarget {
  let kept: Duplex | undefined
  return {
    name,
    address: `${target.pod}:${target.port}`,
    close: () => void kept?.destroy(),
    async scrape(wanted, signal) {
      try {
        const stream = kept?.destroyed === false ? kept : await client.portForward(target, signal)
        kept = stream
        const response = await new Promise<IncomingMessage>((resolve, reject) => {
          const headers = { connection: 'keep-alive', 'accept-encoding': 'gzip' }
          get({ path: '/metrics', headers, signal, createConnection: () => stream }, resolve).on('error', reject)
        })
        if (response.statusCode !== 200)
          throw new Error(`${target.pod} returned HTTP ${response.statusCode} for /metrics.`)
        return parseMetricsText(String(await readBody(response, metricsTextLimitBytes)), wanted, sparseFamilies)
      } catch (error) {
        kept?.destroy()
        throw error
      }
    },
  }
}
