import { writeFile } from 'node:fs/promises'
import { onTestFinished } from 'vitest'
import type { AlertRule, Cluster, LeaderChange, Member, MemberState } from '@/lib/contract'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'
import type { TestCluster } from './testCluster'

export const quorumRule = 'etcdInsufficientMembers'
export const foreignRule = 'etcdClusterIdMismatch'
/** Replaces the pending period of the two rules above, whose defaults are too long to wait for at every fault. */
const pendingMs = 5_000

/** A firing warning or critical alert, as the webhook received it. */
export interface ReceivedAlert {
  readonly id: string
  readonly status: string
  readonly startsAt: string
  readonly threshold: number
  readonly labels: { readonly alertname: string; readonly severity: string }
  readonly annotations: { readonly summary: string }
}

const newestMs = (times: (string | null)[]) => Math.max(0, ...times.map((time) => (time ? Date.parse(time) : 0)))

export type Observer = Awaited<ReturnType<typeof startObserver>>

/** Starts the built product with a configuration that is never edited, and reads it through its API and a webhook. */
export async function startObserver({ nodes, pki }: TestCluster) {
  const receiver = await startHttpReceiver()
  const tls = { caFile: pki.file('client.ca'), certFile: pki.file('client.crt'), keyFile: pki.file('client.key') }
  // The scenarios check each rule's own notification, so alerts must not join that of an incident.
  const channel = {
    name: 'pager',
    target: { kind: 'webhook', url: receiver.url },
    groupIntervalMs: 0,
    groupBy: ['alertname'],
  }
  const config = {
    clusters: [{ name: 'prod', endpoints: nodes.map(({ endpoint }) => endpoint), tls }],
    alerts: { allowTargets: ['127.0.0.1'], channels: [channel] },
  }
  await writeFile(pki.file('etcdscope.yaml'), JSON.stringify(config))
  const product = await startProduct({ ETCDSCOPE_CONFIG: pki.file('etcdscope.yaml') })
  onTestFinished(() => product.dispose())

  async function api<T>(route: string, init: RequestInit = {}): Promise<T> {
    const response = await fetch(`${product.address}/api/v1/${route}`, init)
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`)
    return (await response.json()) as T
  }
  const items = async <T>(route: string) => (await api<{ items: T[] }>(route)).items
  const cluster = () => api<Cluster>('clusters/prod')
  const members = () => items<Member>('clusters/prod/members')

  for (const rule of [quorumRule, foreignRule]) {
    const findRule = async () => (await items<AlertRule>('alert-rules')).find(({ name }) => name === rule)
    const { id, name, measure, comparison, thresholds, annotations, missingData } = await until(
      'the built-in rules',
      findRule,
    )
    const shortened = thresholds.map((threshold) => ({ ...threshold, forMs: pendingMs }))
    await api(`alert-rules/${id}`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ name, measure, comparison, annotations, missingData, thresholds: shortened }),
    })
  }
  await until('recording to start', async () => (await cluster().catch(() => null))?.state === 'live')

  return {
    product,
    api,
    cluster,
    members,
    polls: { intervalMs: 1_000, lastRunMs: async () => newestMs((await members()).map(({ seenAt }) => seenAt)) },
    evaluations: {
      intervalMs: 5_000,
      lastRunMs: async () => newestMs((await items<AlertRule>('alert-rules')).map(({ evaluatedAt }) => evaluatedAt)),
    },
    memberStates: (fromMs: number) => items<MemberState>(`clusters/prod/member-states?from=${fromMs}`),
    leaderChanges: (fromMs: number) => items<LeaderChange>(`clusters/prod/leader-changes?from=${fromMs}`),
    pages(): ReceivedAlert[] {
      const alerts = receiver.requests.flatMap(({ body }) => (JSON.parse(body) as { alerts: ReceivedAlert[] }).alerts)
      const firing = alerts.filter(({ status }) => status === 'firing')
      // The first notification is kept, because the title of an incident can change.
      return [
        ...new Map(firing.toReversed().map((page) => [`${page.id} ${page.labels.severity}`, page])).values(),
      ].reverse()
    },
  }
}
