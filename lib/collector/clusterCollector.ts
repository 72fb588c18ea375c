import { setMaxListeners } from 'node:events'
import { apiLimits, createApiClient } from '../apiserver'
import { clusterDefaults } from '../config/clusters/clusterDefaults'
import { commandContextOf } from '../config/clusters/commandContext'
import { type ClusterSettings, hasMetricsPorts, type KubernetesSettings, sourceOf } from '../config/settings'
import { type ClusterSnapshot, clusterSnapshot } from '../contract'
import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import type { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import { type LinkedAbort, linkedAbort } from '../core/time/linkedAbort'
import { WatchHold } from '../etcd'
import { scopeFilter } from '../kubernetes'
import type { AsyncReader, ClusterRef, Ownership, StoreWriter } from '../store'
import { createApiSource } from './apiserver/apiSource'
import { createApiView } from './apiserver/apiView'
import { ReadEvidence } from './apiserver/readEvidence'
import { WatchGuard } from './apiserver/watchGuard'
import { watchKinds } from './apiserver/watchKinds'
import { pollStorageMetrics } from './apiserver/watchStorage'
import { AuthRecorder } from './auth/authRecorder'
import { type CollectorStatus, createCollectorStatus } from './collectorStatus'
import { Confirmations } from './confirmations'
import { createCertificateSampler } from './etcd/certificateExpiry'
import { createEtcdSource } from './etcd/etcdSource'
import { Membership } from './etcd/membership'
import { maxEvidenceAgeMs } from './evidenceAge'
import { createFreshnessEvidence } from './freshnessEvidence'
import type { Ingest } from './ingest/ingest'
import { MemberSight } from './memberSight'
import { type MembersView, startMembers } from './members'
import { withLastKnown } from './members/lastKnown'
import { intervalMsOf } from './members/memberWatch'
import type { NamedMetrics } from './members/metrics/namedMetrics'
import { followMissedElections } from './members/missedElections'
import { withScrapedMembers } from './members/scraped/withScrapedMembers'
import type { Overload } from './overload'
import { createPeriodicWrites, writeIntervalMs } from './periodicWrites'
import type { PrometheusSource, StartPrometheus } from './prometheusSource'
import { HeadTimeline } from './recording/headTimeline'
import { RenewalTracker } from './recording/renewalTracker'
import { scopedSource } from './recording/scopedSource'
import { superviseRecording } from './recording/superviseRecording'
import { WriteSilence } from './recording/writeSilence'
import type { Shares } from './shares'

/**
 * Collects one cluster while this process owns it: members, history, and the snapshot. The snapshot is the JSON status
 * document that the web UI reads, not an etcd snapshot. Ownership is a lease in the database. Only the holder writes,
 * so an accidental second instance just stands by.
 */

/** A dead collector's cluster is taken over after this long. Every periodic write renews the lease. */
const leaseTtlMs = 8_000
/** How often a standby tries to get the lease. With the lease TTL, this keeps a takeover under ten seconds. */
const standbyMs = 1_000

export interface CollectorContext {
  readonly settings: ClusterSettings
  readonly writer: StoreWriter
  readonly reader?: Pick<AsyncReader, 'logEntries' | 'leaderChanges' | 'cluster'> | undefined
  readonly ingest: Ingest
  readonly fingerprintKey: Buffer
  readonly secretKey: Uint8Array
  readonly owner: string
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly shares: Shares
  readonly overload: Overload
  readonly namedMetrics: () => NamedMetrics
  readonly startPrometheus?: StartPrometheus | undefined
  /** The cluster's failure log. It outlives restarts of the collection. */
  readonly failureLog: FailureLog
}

/** Collects until the signal aborts. Resolves when all tasks have stopped and the lease is released. */
export async function collectCluster(context: CollectorContext): Promise<void> {
  const { settings, writer, clock, signal, log, shares } = context
  const cluster = await writer.ensureCluster(settings.name, sourceOf(settings), settings.demo)
  let waiting = false
  while (!signal.aborted) {
    const ownership = await shares.take(settings.name, async () =>
      signal.aborted ? null : writer.acquire(cluster, context.owner, leaseTtlMs, clock.nowMs()),
    )
    if (ownership === null) {
      if (!waiting) log(`${settings.name}: another collector is recording this cluster, standing by`)
      waiting = true
      await clock.sleep(standbyMs, signal)
      continue
    }
    waiting = false
    const ownedAbort = linkedAbort(signal)
    try {
      await collectOwned(cluster, ownership, ownedAbort, context)
    } finally {
      ownedAbort.release()
      shares.ended(settings.name)
    }
  }
}

async function collectOwned(
  cluster: ClusterRef,
  ownership: Ownership,
  ownedAbort: LinkedAbort,
  context: CollectorContext,
): Promise<void> {
  const { settings, writer, ingest, clock, log, failureLog, overload } = context
  const { signal } = ownedAbort
  // Each of the cluster's loops waits on this signal, and Node would report more than ten as a leak.
  setMaxListeners(0, signal)
  const lastSnapshot = await writer.snapshotDocument(cluster)
  const membership = new Membership(settings.endpoints, lastSnapshot)
  let prometheus: PrometheusSource | undefined
  /** The endpoint of the open watch. */
  let endpoint: string | null = null
  // An endpoint that delivers events is alive, even if it does not respond to polls.
  const noteActivity = (atMs: number) => endpoint !== null && members.noteActivity(endpoint, atMs)
  const stored = clusterSnapshot
    .pick({
      members: true,
      formerMembers: true,
      lastSeen: true,
      writesStoppedAt: true,
      kubernetesWrites: true,
      confirmed: true,
      outdatedResources: true,
      unreadable: true,
      lostSight: true,
      prometheus: true,
      auth: true,
    })
    .safeParse(lastSnapshot).data
  const isDirect = sourceOf(settings) === 'etcd'
  const confirmations = new Confirmations(
    () => clock.nowMs(),
    (part) => maxEvidenceAgeMs(part, settings, overload),
    // Only an API server reads each resource by itself.
    isDirect ? { ...stored, outdatedResources: [] } : stored,
  )
  if (stored?.prometheus && settings.prometheus === undefined) confirmations.forget('metrics')
  const silence = new WriteSilence(settings.kubernetesPrefixes, stored, settings.scope)
  const renewals = new RenewalTracker(settings.kubernetesPrefixes, () => void noteActivity(clock.nowMs()), silence)
  const commitIntervalMs = settings.commitIntervalMs ?? clusterDefaults.commitIntervalMs
  const heads = new HeadTimeline(clock)
  const notePolled = (revision: bigint, fromMs: number) =>
    heads.note({ revision, fromMs, toMs: clock.nowMs(), intervalMs: intervalMsOf('status', settings, overload) })

  const newClient = () => createApiClient({ settings: kubernetesOf(settings), clock, limits: apiLimits })
  const evidence =
    sourceOf(settings) === 'apiserver'
      ? new ReadEvidence({
          newClient,
          heads,
          clock,
          log: (message, level) => log(`${settings.name}: ${message}`, level),
        })
      : undefined
  const guard =
    evidence &&
    new WatchGuard({
      client: evidence.client,
      clock,
      log: (message, level) => log(`${settings.name}: ${message}`, level),
      onReport: (report, stalledSinceMs) => confirmations.noteWatches(report, stalledSinceMs, evidence.readMs),
    })
  const status = createCollectorStatus(
    () => clock.nowMs(),
    () => {
      sampledMs = Number.NEGATIVE_INFINITY
      periodicWrites.now()
    },
    renewals,
    stored?.lastSeen?.map(({ epoch, at, revision }) => [epoch, { atMs: Date.parse(at), revision: BigInt(revision) }]),
    evidence,
    () => confirmations.isOverdue('keys'),
  )
  const auth = new AuthRecorder({
    ...context,
    cluster,
    ownership,
    signal,
    stored: stored?.auth,
    onAllowed: (): void => members.retryDenied?.(),
  })
  const ownSnapshot = (): ClusterSnapshot => ({
    ...freshness.toStored(),
    ...auth.toStored(),
    ...snapshotOf(members.view(), status, members.headRevision()),
    membership: membership.toStored(),
    labels: settings.labels ?? {},
    commandContext: commandContextOf(settings),
    ...(settings.links && { links: [...settings.links] }),
    ...(overload.slowdown() > 1 && { overloaded: true }),
    ...(overload.intervalFactor() > 1 && { intervalFactor: overload.intervalFactor() }),
    ...(settings.logs?.length && { readsLog: true }),
    ...((hasMetricsPorts(settings) || settings.prometheus) && { readsMemberMetrics: true }),
    ...((settings.automation ?? settings.corrections) && {
      automation: [...(settings.automation ?? []), ...(settings.corrections?.automation ?? [])],
    }),
    ...(settings.corrections && { corrections: settings.corrections }),
    ...(settings.peopleClients && { peopleClients: [...settings.peopleClients] }),
    ...(settings.profiles && { profiles: settings.profiles }),
    // These settings are stored because they still apply after the cluster is removed from the configuration.
    ...{
      redact: settings.redact,
      kubernetesPrefixes: settings.kubernetesPrefixes,
      hasFileRetention: settings.retention !== undefined,
    },
  })
  let knownMembers = stored?.formerMembers ?? stored?.members ?? []
  const snapshot = createSnapshotWriter(context, cluster, () => {
    const document = prometheus?.complete(ownSnapshot()) ?? ownSnapshot()
    if (document.prometheus?.error === null) confirmations.confirm('metrics', document.prometheusCursor?.toMs)
    if (document.members.length === 0) return { ...document, formerMembers: knownMembers }
    knownMembers = withLastKnown(document.members, knownMembers)
    return { ...document, members: knownMembers }
  })
  const api = sourceOf(settings) === 'apiserver' ? createApiView() : null
  const { kubernetes } = settings
  const scraped =
    api && kubernetes && hasMetricsPorts(settings)
      ? withScrapedMembers(api, { ...context, cluster, kubernetes, lastSnapshot, signal })
      : null
  const members =
    scraped ??
    api ??
    startMembers({
      settings,
      cluster,
      writer,
      clock,
      log,
      failureLog,
      membership,
      renewals,
      reader: context.reader,
      namedMetrics: context.namedMetrics,
      onView: () => {
        if (snapshot.hasChanged()) periodicWrites.now()
      },
      onHead: notePolled,
      onAuthSigns: (signs) => auth.noteScrape(signs),
      slot: cluster.id,
      overload,
    })
  const freshness = createFreshnessEvidence({
    confirmations,
    heads,
    renewals,
    commitIntervalMs,
    silence,
    status,
    members,
    guard,
    evidence,
    clock,
    sight: new MemberSight(stored?.lostSight, clock.nowMs()),
    lostInPrometheus: () => prometheus?.lostSight() ?? null,
  })

  if (settings.prometheus !== undefined) {
    prometheus = context.startPrometheus?.({
      cluster,
      writer,
      clock,
      signal,
      failureLog,
      settings: settings.prometheus,
      saveStatus: snapshot.write,
      members: api === null ? members : scraped,
      namedMetrics: context.namedMetrics,
      storedCursor: clusterSnapshot.pick({ prometheusCursor: true }).safeParse(lastSnapshot).data?.prometheusCursor,
      log: (message, level) => log(`${settings.name}: ${message}`, level),
    })
  }

  const write = () => failureLog.run('failed to store the cluster status', () => overload.timed(snapshot.write))
  let sampledMs = Number.NEGATIVE_INFINITY
  let sampled = ''
  const certificateSamples = createCertificateSampler({ settings, membership, clock, signal, log })
  const sample = () =>
    failureLog.run('failed to store the recording lag', async () => {
      const atMs = clock.nowMs()
      if (Math.abs(atMs - sampledMs) < settings.metricsIntervalMs - writeIntervalMs / 2) return
      const found = [...freshness.samples(overload.slowdown() > 1), ...certificateSamples()]
      // A notification starts an evaluation of the rules, so the milliseconds of the lag must not cause one.
      const values = found.map(({ value }) => Math.floor(value)).join()
      await writer.writeSamples(cluster, atMs, found, values !== sampled)
      sampled = values
      sampledMs = atMs
    })
  const renew = async () => {
    if (context.shares.shouldRelease(settings.name)) {
      log(`${settings.name}: handing the cluster over to a collector with spare capacity`)
      return ownedAbort.abort()
    }
    if (!(await writer.renew(cluster, ownership, leaseTtlMs, clock.nowMs()))) ownedAbort.abort()
  }
  // Checks whether a database failover lost commits. The next write would detect that too, but etcd may be idle.
  const checkCursor = async () => {
    const { state, storedRevision } = status.view(members.headRevision())
    if (state !== 'live' || storedRevision === null) return
    const { revision } = await writer.cursor(cluster)
    // A cursor of 0 means that a new epoch has started, not that commits were lost.
    if (revision === 0n || revision >= storedRevision) return
    const message = `the database lost its latest transactions, reading etcd again from revision ${revision}`
    log(`${settings.name}: ${message}`, 'warn')
    ownedAbort.abort()
  }
  const readAcceptance = () =>
    failureLog.run('failed to read whether the role was accepted', async () => {
      if (confirmations.hasLostPermissions) confirmations.acceptRole(await writer.roleAcceptedMs(cluster.id))
    })
  const periodicWrites = createPeriodicWrites(
    clock,
    [
      write,
      sample,
      readAcceptance,
      () => failureLog.run('failed to check the stored cursor', checkCursor),
      members.extendStates,
    ],
    {
      renewLease: () => failureLog.run('failed to renew the collector lease', renew),
      intervalFactor: overload.intervalFactor,
      slot: cluster.id,
    },
  )
  const writing = periodicWrites.run(signal)

  const owned = { cluster, writer, clock, signal, log, ownership: () => ownership }
  // `ingest` stores the changes. It has its own signal, because a stopping recorder must still store what it received.
  const ingestAbort = new AbortController()
  const { kubernetesPrefixes: prefixes, redact, profiles, heartbeats, healthRules, healthScripts } = settings
  const { routine, automation, peopleClients } = settings
  const { fingerprintKey, secretKey } = context
  const ingesting = failureLog
    .run('the writer failed', () =>
      ingest.follow(
        { cluster, ownership, healthRules, healthScripts },
        { prefixes, redact, profiles, heartbeats, routine, automation, peopleClients, fingerprintKey, secretKey },
        async ([message, level]) => log(`${settings.name}: ${message}`, level),
        ingestAbort.signal,
      ),
    )
    .finally(() => ownedAbort.abort())
  const kinds = kubernetes && watchKinds({ ...owned, kubernetes })
  const storage =
    kubernetes &&
    api &&
    pollStorageMetrics({ ...owned, kubernetes, settings, view: api, onStored: freshness.noteApiScrape })
  const probing = Promise.all([evidence?.run(signal), guard?.run(signal)])
  const { reader } = context
  const elections = reader && settings.logs?.length && followMissedElections({ ...owned, reader, failureLog, members })

  try {
    const forwardingStatus: CollectorStatus = {
      ...status,
      reached(storedRevision, headRevision, epoch) {
        if (headRevision <= 1n) silence.forget()
        status.reached(storedRevision, headRevision, epoch)
      },
      connection(item) {
        endpoint = item.state === 'open' ? item.endpoint : null
        status.connection(item)
      },
      durable(progress) {
        status.durable(progress)
        heads.forgetThrough(progress.through)
        if (progress.changes > 0 && !progress.catchingUp && !progress.isLate)
          freshness.noteChange(clock.nowMs() - progress.lagMs)
        if (progress.renewals === 'only') return
        periodicWrites.soon()
        // The evidence dates from the arrival of the events, because the member may have died before the commit.
        if (progress.renewals === undefined) noteActivity(clock.nowMs() - progress.lagMs)
      },
    }
    const recording = {
      ...context,
      ...owned,
      status: forwardingStatus,
      lastPause: overload.lastPause,
      knownUntilMs: () => confirmations.atMs('keys'),
      heads,
      members,
      changeWriter: ingest,
      hold: new WatchHold(),
    }
    const { headRevision, newestRevision, hasDiverged } = members
    const headObserver = { note: notePolled, untilDueMs: () => heads.untilDueMs() }
    const source =
      api === null || evidence === undefined || guard === undefined
        ? createEtcdSource({ ...recording, membership, headRevision, newestRevision, hasDiverged, headObserver })
        : evidence.observe(
            guard.observe(
              createApiSource({
                ...recording,
                view: api,
                kubernetes: kubernetesOf(settings),
                client: guard.client,
                onHeadRead: evidence.headWasRead,
                onHead: evidence.noteHead,
                onLease: evidence.noteLease,
                unreadableBefore: api.view()?.unreadable ?? stored?.unreadable,
              }),
            ),
          )
    const { scope = null } = settings
    await superviseRecording(
      scope === null ? source : scopedSource(source, scopeFilter(scope, settings.kubernetesPrefixes)),
      {
        ...recording,
        scope,
        commitIntervalMs,
        // A configured interval applies to renewals too.
        renewals: { tracker: renewals, clock, canWait: settings.commitIntervalMs === undefined },
      },
    )
  } catch (error) {
    if (!(error instanceof AppError && error.code === 'NOT_OWNER')) throw error
    log(`${settings.name}: ${errorMessage(error)}`, 'warn')
  } finally {
    ownedAbort.abort()
    ingestAbort.abort()
    await Promise.all([writing, ingesting, kinds, storage, probing, elections, prometheus?.stopped, members.stop()])
    await auth.settle()
    status.stopped()
    await write()
    await writer.release(cluster, ownership)
  }
}

function kubernetesOf({ name, kubernetes }: ClusterSettings): KubernetesSettings {
  if (kubernetes) return kubernetes
  const message = `Cluster ${name} has neither etcd endpoints nor an apiserver. Configure one of them.`
  throw new AppError('BAD_SETTING', message)
}

/** Numbers and timestamps change with every poll, so they are ignored when snapshots are compared. */
const withoutNumbers = (_name: string, value: unknown) =>
  typeof value === 'number' || (typeof value === 'string' && /^\d[\dTZ:.-]*$/.test(value)) ? null : value

function createSnapshotWriter(
  { writer, clock }: Pick<CollectorContext, 'writer' | 'clock'>,
  cluster: ClusterRef,
  build: () => ClusterSnapshot,
) {
  let written = ''
  const signatureOf = (document: ClusterSnapshot) => JSON.stringify(document, withoutNumbers)
  return {
    hasChanged: () => signatureOf(build()) !== written,
    async write(): Promise<void> {
      const document = build()
      const signature = signatureOf(document)
      // Always notify readers during a backfill. Its progress consists of numbers and times, which `signatureOf` omits.
      const { reached, from } = document.prometheus?.backfill ?? {}
      const shouldNotify = signature !== written || document.backfill?.keys != null || reached !== from
      await writer.writeStatusDocument(cluster, { state: document.state, document, atMs: clock.nowMs(), shouldNotify })
      written = signature
    },
  }
}

/** An older epoch is readable by time only up to its last write. */
const maxSeenEpochs = 20

const isoOf = (ms: number) => new Date(ms).toISOString()

export function snapshotOf(
  view: MembersView | null,
  status: CollectorStatus,
  head: bigint | null,
): Omit<ClusterSnapshot, 'labels'> {
  const collector = status.view(head)
  const leader = view?.leader ?? null
  return {
    state: collector.state,
    since: isoOf(collector.sinceMs),
    error: collector.error ?? view?.error ?? null,
    version: view?.version ?? null,
    clusterId: view?.clusterId ?? null,
    leader: leader && {
      memberId: leader.memberId,
      name: leader.name,
      since: leader.sinceMs === null ? null : isoOf(leader.sinceMs),
    },
    raftTerm: view?.raftTerm?.toString() ?? null,
    revision: collector.headRevision?.toString() ?? null,
    compactRevision: view?.compactRevision?.toString() ?? null,
    storedRevision: collector.storedRevision?.toString() ?? null,
    lagMs: collector.lagMs,
    lastSeen: [...status.lastSeen()]
      .slice(-maxSeenEpochs)
      .map(([epoch, { atMs, revision }]) => ({ epoch, at: isoOf(atMs), revision: String(revision) })),
    ...(collector.backfill && { backfill: collector.backfill }),
    eventsPerSecond: collector.eventsPerSecond,
    healthy: view?.healthy ?? null,
    members: [...(view?.members ?? [])],
    foreign: [...(view?.foreign ?? [])],
    alarms: [...(view?.alarms ?? [])],
    alarmsKnown: view?.alarmsKnown ?? false,
    endpoint: collector.endpoint,
    restrictions: [...(view?.restrictions ?? [])],
    ...(view?.unreadable && { unreadable: [...view.unreadable] }),
    ...(view?.lastObserved && { lastObserved: view.lastObserved }),
    ...(view?.storage && { storage: view.storage }),
  }
}
