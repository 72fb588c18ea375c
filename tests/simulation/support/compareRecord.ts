import type { ClusterRow, GapRow, StoreReader } from '@/lib/store'
import type { EtcdctlEvent } from '../../support/etcd/etcdOracle'
import { allChanges, recordedCluster, recordedEvents, recordedState } from '../../support/history/readHistory'
import type { GroundTruth, Incarnation } from './groundTruth'

/**
 * Compares the recorded history with the ground truth, and returns one message per violation. Every event must be
 * recorded once and in order, unless it is in a gap. A gap must run from the last recorded revision to a compaction,
 * and the keyspace after it must be exact. The cluster must have one epoch at the start and one more for each restore.
 */
export async function compareRecord(
  reader: StoreReader,
  name: string,
  { incarnations }: GroundTruth,
): Promise<string[]> {
  const cluster = await recordedCluster(reader, name)
  const violations: string[] = []
  if (cluster.epochs.length !== incarnations.length) {
    const reasons = cluster.epochs.map(({ epoch, reason }) => `${epoch} (${reason ?? 'the first'})`).join(', ')
    return [`the cluster had ${incarnations.length} incarnations, but the history has the epochs ${reasons}`]
  }
  for (const [i, incarnation] of incarnations.entries()) {
    const epoch = cluster.epochs[i]
    if (epoch === undefined) continue
    if (epoch.etcdClusterId !== incarnation.clusterId) {
      violations.push(`epoch ${epoch.epoch} is of cluster ${epoch.etcdClusterId}, not ${incarnation.clusterId}`)
    }
    const isNewest = i === incarnations.length - 1
    const through = isNewest ? (incarnation.events.at(-1)?.revision ?? 0n) : epoch.storedRevision
    if (epoch.storedRevision < through)
      violations.push(`epoch ${epoch.epoch} ends at ${epoch.storedRevision}, not ${through}`)
    const found = await compareEpoch(reader, cluster, epoch.epoch, incarnation, through)
    violations.push(...found.map((violation) => `epoch ${epoch.epoch}: ${violation}`))
  }
  return violations
}

/** If a change's time is marked as `observed`, it may be at most this long after the actual write. */
const observedWithinMs = 5_000

async function compareEpoch(
  reader: StoreReader,
  cluster: ClusterRow,
  epoch: number,
  incarnation: Incarnation,
  through: bigint,
): Promise<string[]> {
  const gaps = cluster.gaps.filter((gap) => gap.epoch === epoch)
  const isLost = ({ revision }: { readonly revision: bigint }) =>
    gaps.some((gap) => gap.fromRevision <= revision && revision <= gap.toRevision)
  const actual = await recordedEvents(reader, cluster, epoch)
  const expected = incarnation.events.filter(({ revision }) => revision <= through)
  const changes = await allChanges(reader, cluster, epoch)
  // A single compacted revision is recovered from the keyspace without a gap. That cannot show the order of its events.
  const recovered = new Set(changes.filter(({ origin }) => origin === 'resync').map(({ revision }) => revision))
  const comparable = (events: readonly EtcdctlEvent[]) =>
    events
      .filter((event) => !isLost(event))
      .map((event) => (recovered.has(event.revision) ? { ...event, ordinal: 0 } : event))
      .sort((a, b) => Number(a.revision - b.revision) || a.ordinal - b.ordinal || (a.key < b.key ? -1 : 1))
  const violations = firstDifference(comparable(actual), comparable(expected))
  const watched = changes.filter(({ origin }) => origin === 'watch')
  for (const { revision, atMs, atSource } of watched) {
    const writtenMs = incarnation.times.get(revision)
    if (atSource !== 'observed' || writtenMs === undefined) continue
    if (atMs >= writtenMs && atMs - writtenMs <= observedWithinMs) continue
    violations.push(`revision ${revision} is dated ${((atMs - writtenMs) / 1_000).toFixed(1)} s after it was written`)
    break
  }
  for (const gap of gaps) {
    const needless = watched.find((change) => change.revision >= gap.fromRevision && change.revision <= gap.toRevision)
    if (needless !== undefined) violations.push(`${textOf(gap)} holds revision ${needless.revision}, which was watched`)
    if (!incarnation.compactions.includes(gap.toRevision))
      violations.push(`${textOf(gap)} ends where nothing was compacted`)
    violations.push(...(await compareState(reader, cluster, epoch, incarnation, gap.toRevision)))
  }
  violations.push(...(await compareState(reader, cluster, epoch, incarnation, through)))
  return violations
}

function textOf(gap: GapRow): string {
  return `the gap ${gap.fromRevision} to ${gap.toRevision}`
}

function firstDifference(actual: readonly EtcdctlEvent[], expected: readonly EtcdctlEvent[]): string[] {
  for (let i = 0; i < Math.max(actual.length, expected.length); i++) {
    const [one, other] = [textOfEvent(actual[i]), textOfEvent(expected[i])]
    if (one !== other) return [`event ${i} is recorded as ${one}, and was ${other}`]
  }
  return []
}

function textOfEvent(event: EtcdctlEvent | undefined): string {
  if (event === undefined) return 'nothing'
  const { revision, ordinal, type, key, value, createRevision, version, leaseId } = event
  const name = Buffer.from(key, 'base64').toString('latin1')
  return `${revision}.${ordinal} ${type} ${name}=${value} v${version} since ${createRevision} lease ${leaseId}`
}

async function compareState(
  reader: StoreReader,
  cluster: ClusterRow,
  epoch: number,
  incarnation: Incarnation,
  revision: bigint,
): Promise<string[]> {
  const state = new Map<string, string>()
  for (const event of incarnation.events) {
    if (event.revision > revision) break
    if (event.type === 'put') state.set(event.key, `${event.value} at ${event.revision}`)
    else state.delete(event.key)
  }
  const recorded = await recordedState(reader, cluster, epoch, revision)
  const keys = new Set([...state.keys(), ...recorded.keys()])
  for (const key of keys) {
    const [value, modRevision] = recorded.get(key) ?? []
    const actual = value === undefined ? undefined : `${value} at ${modRevision}`
    if (actual !== state.get(key)) {
      const name = Buffer.from(key, 'base64').toString('latin1')
      return [
        `at revision ${revision}, ${name} is recorded as ${actual ?? 'missing'}, and was ${state.get(key) ?? 'missing'}`,
      ]
    }
  }
  return []
}
