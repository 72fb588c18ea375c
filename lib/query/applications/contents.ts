import type { Cluster } from '../../contract'
import { isApplicationResource } from '../../core/resourceLabel'
import { builtInResources } from '../../kubernetes/decode/builtInResources'
import type { ClusterRow, RecordReader } from '../../store/store'
import { applicationResources } from './discover'
import { profilesOf } from './profilesOf'

type Contents = Cluster['contents']

const kubernetesResources = [...new Set([...builtInResources.values()].map(({ resource }) => resource))]
/** The cache expires sooner while a cluster has neither Kubernetes objects nor applications. */
const keptMs = { settled: 15_000, empty: 1_000 } as const

interface Kept {
  atMs: number
  position: string
  contents: Contents
}
const kept = new WeakMap<RecordReader, Map<number, Kept>>()

/** Whether a cluster has Kubernetes objects and applications. Cached, because every cluster list needs it. */
export async function contentsOf(reader: RecordReader, cluster: ClusterRow, nowMs: number): Promise<Contents> {
  if (cluster.source === 'apiserver') return { kubernetes: true, applications: false }
  if (cluster.epochs.every(({ storedRevision }) => storedRevision === 0n))
    return { kubernetes: null, applications: false }
  const ofReader = kept.get(reader) ?? new Map<number, Kept>()
  kept.set(reader, ofReader)
  const position = cluster.epochs.map(({ storedRevision }) => storedRevision).join()
  const known = ofReader.get(cluster.id)
  const isSettled = known?.contents.kubernetes || known?.contents.applications
  if (known && (known.position === position || Math.abs(nowMs - known.atMs) < keptMs[isSettled ? 'settled' : 'empty']))
    return known.contents
  const keys = await reader.namedKeys(cluster, [...kubernetesResources, ...applicationResources(profilesOf(cluster))], {
    limit: 1,
  })
  const ofApplications = keys.filter(({ resource }) => isApplicationResource(resource)).length
  const contents = { kubernetes: keys.length > ofApplications, applications: ofApplications > 0 }
  ofReader.set(cluster.id, { atMs: nowMs, position, contents })
  return contents
}
