import type { Facts } from '../../doctor/facts'
import type { StartSettings } from '../../doctor/settings'
import { type Identity, joinSources } from '../../members/identity'
import type { Line } from '../../members/observations'
import { membershipKinds } from '../../members/readLine'
import { badFile } from '../badFile'
import type { SavedScrape } from './lastScrape'

/** What one file shows about one member. */
export interface MemberFacts extends Identity {
  /** Newer facts replace older ones. Files without times count as the newest. */
  atMs?: number
  version?: string | undefined
  dbSizeBytes?: number | undefined
  quotaBytes?: number | undefined
  /** The sizes in etcdctl's text have two digits, so the sizes in any other file replace them. */
  rounded?: Pick<MemberFacts, 'dbSizeBytes' | 'quotaBytes'>
  isLearner?: boolean | undefined
  /** What the log shows of the command line and the environment at the last start. */
  start?: Partial<StartSettings>
  /** The error with which it rejected its settings at its last start. Null clears the error of an older file. */
  startError?: string | null
  mistypedKeys?: Facts['members'][number]['mistypedKeys']
  /** Its saved configuration. The defaults depend on the version, which only other files show. */
  config?: { settingsAt(version: string | undefined): Partial<StartSettings>; readonly quotaBytes: number | undefined }
  scrape?: SavedScrape
  alarms?: NonNullable<Facts['alarms']>
  /** True if a saved member list has this member. */
  isListed?: boolean
  problem?: string | undefined
  /** The last ID that its log gives for its own cluster. */
  clusterId?: string
  /** True if its log ends while a peer ignores it because of that ID. */
  isIgnored?: boolean
  /** The target under which a metrics file has the samples. It is the file's name if they have no target label. */
  instance?: string
  /** When the member started with an empty data directory. */
  createdMs?: number
  log?: { origin: string | undefined; events: Line[]; clusterIds: Set<string> }
}

export const failedHealthCheck = 'failed its health check'

/** Combines the facts of each member, and adds the peers that only other members mention. */
export function combineFacts(facts: readonly MemberFacts[]) {
  const events = facts.flatMap(({ log }) => log?.events ?? [])
  const clusters = facts.flatMap(({ log }) => (log?.clusterIds.size ? [[...log.clusterIds]] : []))
  const isOneCluster = clusters[0]?.some((id) => clusters.every((ids) => ids.includes(id))) ?? true
  if (!isOneCluster && !events.some(({ kind }) => kind === 'cluster-mismatch'))
    throw badFile(
      `The logs have the cluster IDs ${[...new Set(clusters.flat())].join(', ')}. Analyze each cluster separately.`,
    )
  const removed = new Set(events.flatMap(({ kind, peer }) => (kind === 'peer-removed' ? peer : [])))
  const peers = new Map<string, number>()
  for (const { kind, peer, atMs } of events) {
    // A starting member replays the changes of former members, and a mismatched sender may be from another cluster.
    const isForeign = kind === 'cluster-mismatch' || (membershipKinds.includes(kind) && removed.has(peer))
    if (peer !== undefined && !isForeign) peers.set(peer, Math.max(atMs, peers.get(peer) ?? 0))
  }
  const all: MemberFacts[] = [...[...peers].map(([id, atMs]) => ({ ids: [id], atMs })), ...facts]
  return joinSources(all.sort((a, b) => (a.atMs ?? Number.MAX_VALUE) - (b.atMs ?? Number.MAX_VALUE)))
    .map((joined) => {
      const { sources } = joined
      const stated = [...sources.map(({ rounded = {} }) => rounded), ...sources].flatMap(Object.entries)
      const latest: Partial<MemberFacts> = Object.fromEntries(stated.filter(([, value]) => value !== undefined))
      const problems = new Set(sources.flatMap(({ problem }) => problem ?? []))
      // A learner rejects the read that the check consists of.
      if (latest.isLearner) problems.delete(failedHealthCheck)
      // A file without an ID that ends before the member was created does not show an earlier run of this member.
      const createdMs = sources.find((one) => one.createdMs)?.createdMs ?? 0
      const runs = sources.filter((one) => one.ids.length > 0 || one.name || (one.atMs ?? 0) >= createdMs)
      return {
        ...latest,
        ...joined,
        isRemoved: removed.has(joined.ids.at(-1)),
        clientUrls: sources.flatMap(({ clientUrls = [] }) => clientUrls),
        events: runs.flatMap(({ log }) => log?.events ?? []).sort((a, b) => a.atMs - b.atMs),
        problem: [...problems].join(' and '),
      }
    })
    .sort((a, b) => a.name.localeCompare(b.name))
}
