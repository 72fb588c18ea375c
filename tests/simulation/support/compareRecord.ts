import type { ClusterRow, GapRow, StoreReader } from '@/lib/store'
import type { WitnessEvent } from '../../support/etcdOracle'
import { allChanges, recordedCluster, recordedEvents, recordedState } from '../../support/recordReading'
import type { Life, Witness } from './witness'

/**
 * Compares the recorded history with the ground truth, and returns one message per violation. Every event must be
 * recorded once and in order, unless it is in a gap. A gap must run from the last recorded revision to a compaction,
 * and the state after it must be exact. Each incarnation of the cluster must have one epoch.
 */
export async function compareRecord(reader: StoreReader, name: string, { lives }: Witness): Promise<string[]> {
  const cluster = await recordedCluster(reader, name)
  const faults: string[] = []
  if (cluster.epochs.length !== lives.length) {
    const reasons = cluster.epochs.map(({ epoch, reason }) => `${epoch} (${reason ?? 'the first'})`).join(', ')
    return [`the cluster had ${lives.length} incarnations, but the history has the epochs ${reasons}`]
  }
  for (const [i, life] of lives.entries()) {
    const epoch = cluster.epochs[i]
    if (epoch === undefined) continue
    if (epoch.etcdClusterId !== life.clusterId) {
      faults.push(`epoch ${epoch.epoch} is of cluster ${epoch.etcdClusterId}, not ${life.clusterId}`)
    }
    const isNewest = i === lives.length - 1
    const through = isNewest ? (life.events.at(-1)?.revision ?? 0n) : epoch.storedRevision
    if (epoch.storedRevision < through)
      faults.push(`epoch ${epoch.epoch} ends at ${epoch.storedRevision}, not ${through}`)
    const found = await compareLife(reader, cluster, epoch.epoch, life, through)
    faults.push(...found.map((fault) => `epoch ${epoch.epoch}: ${fault}`))
  }
  return faults
}

/** The maximum delay of an event whose time is marked as observed. */
const observedWithinMs = 5_000

async function compareLife(
  reader: StoreReader,
  cluster: ClusterRow,
  epoch: number,
  life: Life,
  through: bigint,
): Promise<string[]> {
  const gaps = cluster.gaps.filter((gap) => gap.epoch === epoch)
  const isLost = ({ revision }: { readonly revision: bigint }) =>
    gaps.some((gap) => gap.fromRevision <= revision && revision <= gap.toRevision)
  const told = await recordedEvents(reader, cluster, epoch)
  const happened = life.events.filter(({ revision }) => revision <= through)
  const faults = [
    ...firstDifference(
      told.filter((event) => !isLost(event)),
      happened.filter((event) => !isLost(event)),
    ),
  ]
  const watched = (await allChanges(reader, cluster, epoch)).filter(({ origin }) => origin === 'watch')
  for (const { revision, atMs, atSource } of watched) {
    const writtenMs = life.times.get(revision)
    if (atSource !== 'observed' || writtenMs === undefined) continue
    if (atMs >= writtenMs && atMs - writtenMs <= observedWithinMs) continue
    faults.push(`revision ${revision} is dated ${((atMs - writtenMs) / 1_000).toFixed(1)} s after it was written`)
    break
  }
  for (const gap of gaps) {
    const needless = watched.find((change) => change.revision >= gap.fromRevision && change.revision <= gap.toRevision)
    if (needless !== undefined) faults.push(`${textOf(gap)} holds revision ${needless.revision}, which was watched`)
    if (!life.compactions.includes(gap.toRevision)) faults.push(`${textOf(gap)} ends where nothing was compacted`)
    faults.push(...(await compareState(reader, cluster, epoch, life, gap.toRevision)))
  }
  faults.push(...(await compareState(reader, cluster, epoch, life, through)))
  return faults
}

function textOf(gap: GapRow): string {
  return `the gap ${gap.fromRevision} to ${gap.toRevision}`
}

function firstDifference(told: readonly WitnessEvent[], happened: readonly WitnessEvent[]): string[] {
  for (let i = 0; i < Math.max(told.length, happened.length); i++) {
    const [one, other] = [textOfEvent(told[i]), textOfEvent(happened[i])]
    if (one !== other) return [`event ${i} is recorded as ${one}, and was ${other}`]
  }
  return []
}

function textOfEvent(event: WitnessEvent | undefined): string {
  if (event === undefined) return 'nothing'
  const { revision, ordinal, type, key, value, createRevision, version, leaseId } = event
  const name = Buffer.from(key, 'base64').toString('latin1')
  return `${revision}.${ordinal} ${type} ${name}=${value} v${version} since ${createRevision} lease ${leaseId}`
}

async function compareState(
  reader: StoreReader,
  cluster: ClusterRow,
  epoch: number,
  life: Life,
  revision: bigint,
): Promise<string[]> {
  const state = new Map<string, string>()
  for (const event of life.events) {
    if (event.revision > revision) break
    if (event.type === 'put') state.set(event.key, `${event.value} at ${event.revision}`)
    else state.delete(event.key)
  }
  const recorded = await recordedState(reader, cluster, epoch, revision)
  const keys = new Set([...state.keys(), ...recorded.keys()])
  for (const key of keys) {
    const [value, modRevision] = recorded.get(key) ?? []
    const told = value === undefined ? undefined : `${value} at ${modRevision}`
    if (told !== state.get(key)) {
      const name = Buffer.from(key, 'base64').toString('latin1')
      return [
        `at revision ${revision}, ${name} is recorded as ${told ?? 'missing'}, and was ${state.get(key) ?? 'missing'}`,
      ]
    }
  }
  return []
}
