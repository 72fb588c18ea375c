import { createChangeWriter, createCollectorStatus, snapshotOf, superviseRecording } from '../collector'
import { createRecordingDescriber } from '../collector/ingest/recordingDescriber'
import { contradictionAtRevision } from '../collector/recording/contradictions'
import type { ClusterRedaction } from '../config/clusters/redactSettings'
import { clusterSnapshot } from '../contract'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import { ownerName } from '../core/system/ownerName'
import { byteText } from '../core/text/byteText'
import { every } from '../core/time/scheduler'
import { withLease } from '../core/time/withLease'
import type { ClusterRef, Ownership, StoreReader, StoreWriter } from '../store'
import { createDeriver } from '../workloads/deriver'
import { badFile, DamagedFile } from './badFile'
import { type Snapshot, withSnapshot } from './snapshot/readSnapshot'
import { snapshotSource } from './snapshot/snapshotSource'

/**
 * Imports an etcd snapshot as an archived cluster. All uncompacted revisions are recorded by the same code as for a
 * live cluster. Snapshots of one cluster must be imported oldest first. Revisions that were compacted between two
 * snapshots become a gap.
 */

export interface ImportOptions {
  readonly file: string
  readonly settings: ClusterRedaction & { readonly name: string }
  /** Skips the derivation of workloads, for a database from which only objects are read. */
  readonly withoutWorkloads?: boolean
  readonly writer: StoreWriter
  readonly reader: StoreReader
  readonly fingerprintKey: Buffer
  readonly secretKey: Uint8Array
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
/** The number of recently changed keys that must agree with the archive. */
const comparedKeys = 4

/** Rejects before any write if the snapshot is unreadable or does not continue the archive. */
export async function importSnapshot(options: ImportOptions): Promise<ImportResult> {
  const { settings, reader, log } = options
  await checkNotWatched(settings.name, reader)
  log(`Reading ${options.file} …`)
  return withSnapshot(options.file, options, async (snapshot) => {
    if (snapshot.missingRecord !== null)
      throw new DamagedFile(
        `${options.file} is damaged: ${snapshot.missingRecord}. It was probably copied while etcd was running.`,
      )
    const { revision } = snapshot
    if (snapshot.hasDamagedMeta) log('A meta page is damaged, so the last transaction may be missing.')
    const known = await storedThrough(settings.name, reader)
    if (known > revision) throw outOfOrder(options, revision, known)
    await checkSameHistory(snapshot, known, options)
    if (known < revision) log(`Recording ${settings.name} from revision ${known + 1n} to ${revision} …`)
    await record(snapshot, options)
    return { fromRevision: known + 1n, throughRevision: revision }
  })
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
async function checkSameHistory(snapshot: Snapshot, known: bigint, options: ImportOptions): Promise<void> {
  const { settings, reader, writer } = options
  const cluster = await reader.cluster(settings.name)
  const epoch = cluster?.epochs.at(-1)?.epoch
  if (cluster === null || epoch === undefined || known === 0n || known < snapshot.compactRevision) return
  const keyspace = await snapshot.keyspaceAt(known)
  for (const change of await writer.lastChanged(cluster, epoch, known, comparedKeys)) {
    const position = keyspace.get(byteText(change.key))
    const reason = contradictionAtRevision(change, position === undefined ? undefined : snapshot.read(position))
    if (reason === null) continue
    const message = `The snapshot does not belong to the cluster recorded as ${settings.name}: ${reason}.`
    throw new AppError('BAD_SETTING', message, { subject: 'cluster' })
  }
}

async function record(snapshot: Snapshot, options: ImportOptions): Promise<void> {
  const { settings, writer, clock, log } = options
  const { revision: lastRevision, notAfterMs } = snapshot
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
    const describer = await createRecordingDescriber(writer, cluster, {
      secretKey: options.secretKey,
      prefixes: settings.kubernetesPrefixes,
      redact: settings.redact,
      profiles: settings.profiles,
      fingerprintKey: options.fingerprintKey,
    })
    await superviseRecording(snapshotSource(snapshot, clock), {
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
    const { fingerprintKey, withoutWorkloads } = options
    if (!withoutWorkloads)
      await createDeriver({ cluster, writer, clock, signal, log, ownership, fingerprintKey }).catchUp()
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
