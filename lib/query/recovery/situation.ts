import { type Cluster, healthOf, type Incident, type InputOf, type Member, type RecoveryMember } from '../../contract'
import { isRestoreReason } from '../../core/cluster/epochReason'
import { compareVersions } from '../../core/cluster/serverVersion'
import { maxBigInt } from '../../core/int64'
import { dayMs } from '../../core/time/lengths'
import type { Distribution } from '../../format/recovery/distribution'
import { distributions } from '../../format/recovery/distributions'
import { findIncidents } from '../../incidents/findIncidents'
import type { ClusterRow } from '../../store/store'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import type { Installation } from './installation'
import { named, namesIn, newAddressesOf } from './memberInput'
import { restorePointOf } from './restorePoint'

/** What is known about a cluster that may need recovery. */
export interface Situation {
  readonly cluster: Cluster
  readonly members: readonly Candidate[]
  /** True if no member is known, and `members` has one placeholder. */
  readonly isAssumed?: boolean
  readonly distribution: Distribution
  readonly isKubernetes: boolean
  readonly kubernetesVersion: string | null
  /** True for a day after a reset that kept none of the recorded data. */
  readonly wasWiped: boolean
  /** The lowest version among the members, which the operator's tools probably have. */
  readonly version: string | null
  /** The newest revision that is known in the current epoch. */
  readonly newestRevision: bigint
  /** The highest revision in any epoch, which a client can still remember. */
  readonly highestRevision: bigint
  /** The new cluster token. It stays the same during an outage, because every member must be given the same one. */
  readonly token: string
}

export interface Candidate extends RecoveryMember, Pick<Member, 'clientUrls' | 'peerUrls'> {
  readonly dataDirectory: string | null
  /** True if the URLs are those that the operator gave for the new cluster. */
  readonly isMoved?: boolean
}

type StartFlags = Installation['pods'][number]['flags']

interface Known {
  readonly row: ClusterRow
  readonly cluster: Cluster
  readonly members: readonly Member[]
  readonly installation: Installation
}

export async function situationOf(scope: Scope, known: Known, input: InputOf<'recovery'>): Promise<Situation> {
  const { row, cluster, installation } = known
  const isPlanned = cluster.quorum.state !== 'available' || input.all === 'true'
  const incidents = await findIncidents(scope, row, { fromMs: scope.nowMs, toMs: scope.nowMs }, 20)
  const open = incidents.filter(({ to }) => to === null)
  const observed = await Promise.all(
    known.members.map(async (member) => {
      // Members shows the plan of a healthy cluster too, which has no commands and must not search the log.
      const flags = isPlanned ? await startFlagsOf(scope, known, member.name) : {}
      return candidateOf(known, member, flags, open)
    }),
  )
  const pods =
    installation.pods.length > 0 ? installation.pods : namesIn(input.members).map((node) => ({ node, flags: {} }))
  const listed = observed.length > 0 ? observed : pods.map(candidateOfPod)
  // A page that was open during the recovery still names the members that were left out.
  const gone = named(listed, input.gone, 'gone', isPlanned)
  const damaged = named(listed, input.damaged, 'damaged', isPlanned)
  const moved = newAddressesOf(listed, input.newAddresses, isPlanned)
  const members = listed
    .map((old): Candidate => {
      const one = { ...old, ...moved.get(old) }
      if (gone.has(old)) return { ...one, state: 'gone' }
      return damaged.has(old) ? { ...one, state: 'damaged', reason: one.reason ?? 'You marked it as damaged.' } : one
    })
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  const versions = members.flatMap(({ lastKnown }) => lastKnown?.version ?? [])
  const newestRevision = listed
    .filter(({ state }) => state !== 'damaged')
    .map(({ lastKnown }) => BigInt(lastKnown?.revision ?? 0))
    .reduce(maxBigInt, BigInt(cluster.storedRevision ?? 0))
  return {
    cluster,
    members,
    distribution: distributions[input.distribution ?? installation.distribution],
    isKubernetes: installation.isKubernetes,
    kubernetesVersion: installation.kubernetesVersion,
    wasWiped: await wasWiped(scope, row),
    version: versions.sort(compareVersions)[0] ?? null,
    newestRevision,
    highestRevision: row.epochs.map(({ storedRevision }) => storedRevision).reduce(maxBigInt, newestRevision),
    token: `recovery-${cluster.epoch}-${(cluster.clusterId ?? 'etcd').slice(0, 8)}`,
  }
}

async function wasWiped(scope: Scope, row: ClusterRow): Promise<boolean> {
  const reset = row.epochs.findLast(({ reason }) => isRestoreReason(reason))
  if (reset === undefined || scope.nowMs - reset.startedMs > dayMs) return false
  // A restored cluster has no revision either, until it has been read.
  if (reset.storedRevision === 0n && snapshotOf(row, scope.nowMs)?.document.state !== 'live') return false
  return (await restorePointOf(scope, row))?.kept === 0n
}

/** A restore can keep the member IDs. Members are polled up to this long before its epoch starts. */
const epochSlackMs = 10_000

function candidateOf(known: Known, member: Member, flags: StartFlags, open: readonly Incident[]): Candidate {
  const { id, name, isLearner, lastKnown } = member
  const restoredMs = known.row.epochs.findLast(({ reason }) => isRestoreReason(reason))?.startedMs ?? 0
  const isCurrent = lastKnown !== undefined && Date.parse(lastKnown.at) >= restoredMs - epochSlackMs
  const reason = damageOf(known.cluster, member, open)
  const silence = healthOf(member) === 'unknown' ? 'unknown' : 'silent'
  const urls = candidateOfPod({ node: name, flags })
  return {
    id,
    // A member that is known only from its metrics is not named by etcd.
    name: member.peerUrls.length === 0 ? (flags.name ?? name) : name,
    isLearner,
    state: reason !== null ? 'damaged' : member.latencyMs === null ? silence : 'responding',
    reason,
    ...(isCurrent && { lastKnown }),
    clientUrls: member.clientUrls.length > 0 ? member.clientUrls : urls.clientUrls,
    peerUrls: member.peerUrls.length > 0 ? member.peerUrls : urls.peerUrls,
    dataDirectory: urls.dataDirectory,
  }
}

/** A member that is known only from its metrics has no URLs. Its Pod or the first line of its log has them. */
async function startFlagsOf({ reader, nowMs }: Scope, { row, installation }: Known, name: string) {
  const pod = installation.pods.find(({ node, flags }) => node === name || flags.name === name)
  const query = { fromMs: 0, toMs: nowMs, limit: 1, kinds: ['starting'], member: name, order: 'desc' } as const
  const [line] = await reader.logEntries(row, query)
  return { ...line?.fields.details, ...pod?.flags }
}

function candidateOfPod({ node, flags }: Installation['pods'][number]): Candidate {
  const urlsIn = (flag: string) => (flags[flag] ?? '').split(/,\s*/).filter((url) => URL.canParse(url))
  return {
    id: null,
    name: flags.name ?? node,
    isLearner: false,
    state: 'unknown',
    reason: null,
    clientUrls: urlsIn('advertise-client-urls'),
    peerUrls: urlsIn('initial-advertise-peer-urls'),
    dataDirectory: flags['data-dir'] ?? null,
  }
}

function damageOf({ foreign }: Cluster, member: Member, open: readonly Incident[]): string | null {
  if (member.agrees === false) return 'Its data differs from that of the other members.'
  if (member.latencyMs !== null) return null
  if (foreign.some(({ endpoint }) => member.clientUrls.includes(endpoint)))
    return 'Another cluster responds at its address, so it has probably lost its data.'
  const cause = open.flatMap(({ causes }) => causes).find((one) => one.damagedMemberIds?.includes(member.id))
  return cause === undefined ? null : `${cause.title}.`
}
