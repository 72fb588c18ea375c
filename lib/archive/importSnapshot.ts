import { createDescriber } from '../applications'
import {
  createChangeWriter,
  createCollectorStatus,
  createEtcdSource,
  findDivergence,
  snapshotOf,
  superviseRecording,
} from '../collector'
import type { ClusterSettings } from '../config/settings'
import { clusterSnapshot } from '../contract'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import { ownerName } from '../core/system/ownerName'
import { every } from '../core/time/scheduler'
import { withLease } from '../core/time/withLease'
import { connectMember, linearizableRead, RevisionCompactedError } from '../etcd'
import type { ClusterRef, Ownership, StoreReader, StoreWriter } from '../store'
import { createDeriver } from '../workloads/deriver'
import { badFile } from './badFile'
import { type RestoredEtcd, startRestored } from './restoredEtcd'

/**
 * Imports an etcd snapshot as an archived cluster. All uncompacted revisions are recorded by the same code as for a
 * live cluster. Snapshots of one cluster must be imported oldest first. Revisions that were compacted between two
 * snapshots become a gap.
 */

export interface ImportOptions {
  readonly file: string
  /** The cluster's settings. Their endpoints are replaced by the endpoint of the restored etcd. */
  readonly settings: ClusterSettings
  readonly writer: StoreWriter
  readonly reader: StoreReader
  readonly fingerprintKey: Buffer
  readonly env: Readonly<Record<string, string | undefined>>
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: (line: string) => void
}

export interface ImportResult {
  readonly fromRevision: bigint
  readonly throughRevision: bigint
}

const progressEveryMs = 2_000

/** Rejects before any write if the snapshot is unreadable or does not continue the archive. */
export async function importSnapshot(options: ImportOptions): Promise<ImportResult> {
  const { settings, reader, log } = options
  await checkNotWatched(settings.name, reader)
  log(`Restoring ${options.file} …`)
  const etcd = await startRestored(options)
  try {
    const local = { ...settings, endpoints: [etcd.endpoint] }
    const known = await storedThrough(settings.name, reader)
    if (known > etcd.lastRevision) throw outOfOrder(options, etcd.lastRevision, known)
    await checkSameHistory(local, known, options)
    if (known < etcd.lastRevision) {
      log(`Recording ${settings.name} from revision ${known + 1n} to ${etcd.lastRevision} …`)
    }
    await record(local, etcd, options)
    return { fromRevision: known + 1n, throughRevision: etcd.lastRevision }
  } finally {
    await etcd.stop()
  }
}

async function storedThrough(name: string, reader: StoreReader): Promise<bigint> {
  return (await reader.cluster(name))?.epochs.at(-1)?.storedRevision ?? 0n
}

/** Rejects a cluster that is recorded live, because the import and the next watch would each start a new epoch. */
async function checkNotWatched(name: string, reader: StoreReader): Promise<void> {
  const row = await reader.cluster(name)
  if (row === null || (row.snapshot === null && row.epochs.every((epoch) => epoch.storedRevision === 0n))) return
  const document = clusterSnapshot.safeParse(row.snapshot?.document)
  if (document.success && document.data.state === 'archived') return
  throw new AppError(
    'BAD_SETTING',
    `--cluster: ${name} is a watched cluster. Choose a different name for the archive.`,
    { subject: 'cluster' },
  )
}

function outOfOrder({ file, settings }: ImportOptions, last: bigint, known: bigint): AppError {
  return badFile(
    `${file} ends at revision ${last}, but ${settings.name} is already recorded up to revision ${known}. Import a cluster's snapshots oldest first.`,
  )
}

/** Checks that the snapshot continues the history up to revision `known`, unless that revision was compacted. */
async function checkSameHistory(settings: ClusterSettings, known: bigint, options: ImportOptions): Promise<void> {
  const { reader, writer, clock } = options
  const cluster = await reader.cluster(settings.name)
  const epoch = cluster?.epochs.at(-1)?.epoch
  if (cluster === null || epoch === undefined || known === 0n) return
  const connection = connectMember(settings.endpoints[0] ?? '', settings, clock)
  try {
    const header = await linearizableRead(connection)
    const reason = await findDivergence(connection, header, { epoch, through: known }, { cluster, writer })
    if (reason === null) return
    throw new AppError(
      'BAD_SETTING',
      `The snapshot does not belong to the cluster recorded as ${settings.name}: ${reason}.`,
      { subject: 'cluster' },
    )
  } catch (error) {
    if (!(error instanceof RevisionCompactedError)) throw error
  } finally {
    connection.close()
  }
}

async function record(
  settings: ClusterSettings,
  { lastRevision, notAfterMs }: Pick<RestoredEtcd, 'lastRevision' | 'notAfterMs'>,
  options: ImportOptions,
): Promise<void> {
  const { writer, clock, log } = options
  const cluster = await writer.ensureCluster(settings.name, 'etcd', false)
  const owner = ownerName()
  const acquire = (ttlMs: number) => writer.acquire(cluster, owner, ttlMs, clock.nowMs())
  const release = (held: Ownership) => writer.release(cluster, held)
  const status = createCollectorStatus(clock.nowMs, () => undefined)
  const result = await withLease({ clock, signal: options.signal, acquire, release }, async (ownership, signal) => {
    void every(clock, progressEveryMs, signal, () => {
      const { storedRevision, eventsPerSecond } = status.view(lastRevision)
      log(`  revision ${storedRevision ?? 0n} of ${lastRevision}, ${Math.round(eventsPerSecond ?? 0)} changes/s`)
    })
    const describer = createDescriber({
      prefixes: settings.kubernetesPrefixes,
      redact: settings.redact,
      profiles: settings.profiles,
      fingerprintKey: options.fingerprintKey,
    })
    await superviseRecording(createEtcdSource({ settings, cluster, writer, clock, headRevision: () => lastRevision }), {
      cluster,
      ownership,
      writer,
      changeWriter: createChangeWriter(writer, describer),
      status,
      clock,
      signal,
      log,
      failureLog: new FailureLog(log),
      lastRevision,
      notAfterMs,
    })
    signal.throwIfAborted()
    await createDeriver({ cluster, writer, clock, signal, log, ownership }).catchUp()
    signal.throwIfAborted()
    await writeArchived(cluster, status, lastRevision, options)
  })
  if (result !== null) return
  const message = `Another process is writing to ${settings.name}. Try again when it has finished.`
  throw new AppError('NOT_OWNER', message, { subject: 'cluster' })
}

/** Marks the cluster as archived since its last revision, which is where its charts end. */
async function writeArchived(
  cluster: ClusterRef,
  status: ReturnType<typeof createCollectorStatus>,
  lastRevision: bigint,
  { writer, reader, clock }: ImportOptions,
): Promise<void> {
  const atMs = clock.nowMs()
  const lastMs = (await reader.cluster(cluster.name))?.epochs.at(-1)?.lastMs ?? atMs
  const document = {
    ...snapshotOf(null, status, lastRevision),
    state: 'archived' as const,
    since: new Date(lastMs).toISOString(),
    error: null,
    endpoint: null,
    lagMs: null,
    eventsPerSecond: null,
  }
  await writer.writeStatusDocument(cluster, { state: document.state, document, atMs })
}
