import { readFileSync } from 'node:fs'
import { apiLimits } from '../../../lib/apiserver'
import type { RecordSource } from '../../../lib/collector/recording/recordSource'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { startWatch } from '../../support/etcd/watchSession'
import type { ExplainCase, SituationRecording, SourceRecording } from '../../support/history/situationRecording'
import { until } from '../../support/until'
import { admissionSituations } from './admissionSituations'
import { benchmarkSituations } from './benchmarkSituations'
import { blockedSituations } from './blockedSituations'
import { type Cluster, people, startCluster } from './cluster'
import { evidenceSituations } from './evidenceSituations'
import { helmSituations } from './helmSituations'
import { inferenceSituations } from './inferenceSituations'
import { startKubelets } from './kubelets'
import { nodes, platformSituations } from './platformSituations'
import { podSituations } from './podSituations'
import { reportedSituations } from './reportedSituations'
import { Scene, type Situation, type Stage } from './scene'

export const allSituations = {
  ...inferenceSituations,
  ...evidenceSituations,
  ...helmSituations,
  ...admissionSituations,
  ...platformSituations,
  ...podSituations,
  ...reportedSituations,
  ...benchmarkSituations,
  ...blockedSituations,
}

/** The Nodes of a recording, and the order in which the situations run on them. */
export interface Site {
  readonly nodes: readonly string[]
  readonly timeoutMs?: number
  start(cluster: Cluster, nodes: readonly string[], signal: AbortSignal): Promise<Stage['kubelets']>
  run(scripts: readonly (readonly [Scene, () => Promise<void>])[]): Promise<unknown>
}

const simulatedSite: Site = {
  nodes,
  start: startKubelets,
  run: (scripts) => Promise.all(scripts.map(([scene, play], index) => scene.pause(index * 700).then(play))),
}

/** Runs situations on a new control plane. Returns what both sources delivered, and the ground truth. */
export async function recordSituations(
  seed: number,
  situations: Record<string, Situation> = allSituations,
  site = simulatedSite,
): Promise<SituationRecording> {
  const cluster = await startCluster(site.nodes)
  const { plane } = cluster
  const ending = new AbortController()
  const tls = { ca: plane.etcd.certificates.ca, cert: null, key: null, serverName: null }
  const etcd = startWatch({ settings: clusterSettings(plane.etcd.endpoints, { tls }) })
  const apiserver: SourceRecording = { snapshot: null, items: [] }
  const collector = await createApiRecording(plane.address, {
    kubernetes: { kubeconfig: plane.kubeconfig, context: null },
    limits: apiLimits,
    wrapSource: (source) => copying(source, apiserver),
  })
  /** Waits until both sources have delivered every write so far, and returns the revision. */
  const caughtUp = async (name: string) => {
    const marker = { metadata: { name } }
    const { metadata } = await cluster.call(people[0], 'POST', '/api/v1/namespaces/default/configmaps', marker)
    const revision = BigInt(metadata.resourceVersion)
    await Promise.all([etcd.through(revision), collector.recorded(revision)])
    return revision
  }
  try {
    collector.start()
    await caughtUp('start')
    const kubelets = await site.start(cluster, site.nodes, ending.signal)
    const questions: ExplainCase[] = []
    const writesTo: Stage['writesTo'] = (key, after) =>
      until(`a write to ${key}`, () => {
        const writes = etcd.events.filter((one) => one.modRevision > BigInt(after) && `${Buffer.from(one.key)}` === key)
        return writes.length > 0 && writes.map(({ modRevision }) => String(modRevision))
      })
    const stage = { cluster, kubelets, questions, writesTo, signal: ending.signal, timeoutMs: site.timeoutMs }
    const failures: string[] = []
    await site.run(
      Object.entries(situations).map(([name, situation], index) => {
        const scene = new Scene(name, stage, seed * 1_000 + index)
        const play = async () => {
          await scene.create('namespaces', name)
          await scene.until(scene.ref('serviceaccounts', 'default'), () => true)
          await situation(scene)
        }
        return [scene, () => play().catch((error) => void failures.push(String(error)))]
      }),
    )
    const endMs = Date.now()
    ending.abort()
    await kubelets.stopped
    const lastRevision = await caughtUp('end')
    const sources = { etcd: { snapshot: null, items: etcd.items.filter(hasChanges) }, apiserver }
    return { seed, endMs, lastRevision, failures, questions, sources, audit: auditEvents(cluster) }
  } finally {
    ending.abort()
    await Promise.all([etcd.stop(), collector.dispose()])
    await cluster.stop()
  }
}

const hasChanges = ({ kind }: { kind: string }) => ['events', 'late', 'gap'].includes(kind)

/** Copies everything that a source delivers into `copy`. */
function copying(source: RecordSource, copy: SourceRecording): RecordSource {
  async function* tap<T>(items: AsyncIterable<T>, keep: (item: T) => unknown) {
    for await (const item of items) {
      keep(item)
      yield item
    }
  }
  return {
    async contact(signal) {
      const contact = await source.contact(signal)
      return {
        ...contact,
        async missed(cursor) {
          const snapshot = await contact.missed(cursor)
          if (snapshot === null) return null
          copy.snapshot = { revision: snapshot.revision, gapReason: snapshot.gapReason, atMs: Date.now(), pages: [] }
          return { ...snapshot, pages: tap(snapshot.pages, (page) => copy.snapshot.pages.push(page)) }
        },
        watch: (...args) => tap(contact.watch(...args), (item) => hasChanges(item) && copy.items.push(item)),
      }
    },
  }
}

/** Omits the successful reads of users and Kubernetes components, which are most of the log. */
function auditEvents({ file }: Cluster): object[] {
  const events = readFileSync(file('audit.log'), 'utf8').split('\n').slice(0, -1)
  return events
    .map((line) => JSON.parse(line))
    .filter(({ verb, responseStatus, userAgent = '' }) => {
      const isRead = ['get', 'list', 'watch'].includes(verb)
      return !isRead || [401, 403].includes(responseStatus?.code) || userAgent.startsWith('sync/')
    })
}
