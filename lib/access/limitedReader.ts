import { type Grant, needsAllClustersMessage, needsAllNamespacesMessage } from '../contract'
import { AppError } from '../core/errors'
import { overlaps } from '../core/time/timeSpan'
import type { AlertRow, ChangeFilter, ClusterRef, ClusterRow, StoreReader } from '../store'
import { spanOfEpisodes } from '../store/interfaces/problems'
import { canAccessCluster, isLimited } from './caller'
import { createAlertLimiter } from './limitedAlerts'
import { withoutClient } from './limitedLogEntry'
import { isSilenceShown } from './limitedOperator'
import { limitedProblem } from './limitedProblem'
import { ruleWithinClusters, ruleWithinNamespaces } from './limitedRules'
import { kubernetesRootsOf, withVisibleScopes } from './limitedScope'
import { withinNamespaces } from './limitedStatus'

/**
 * Restricts reads to the clusters and namespaces of a grant. This is the only place that enforces that isolation. Every
 * method is listed explicitly, so a new one does not compile until its visibility is decided:
 * - `requireCluster` wraps reads that reveal no keys, or that take the ID of an already visible key.
 * - `requireAllNamespaces` wraps reads that cover the keys of all namespaces, or the members and their metrics.
 * - The other reads are filtered by namespace. Cluster-scoped objects are hidden from a namespace-limited grant.
 */
export function limitedReader(reader: StoreReader, grant: Grant): StoreReader {
  if (!isLimited(grant)) return reader
  const readerCache = limitedReaders.get(reader) ?? new Map<string, StoreReader>()
  limitedReaders.set(reader, readerCache)
  const limits = JSON.stringify([grant.clusters, grant.namespaces])
  const limited = readerCache.get(limits) ?? limit(reader, grant)
  if (readerCache.size >= maxCachedReaders) readerCache.clear()
  readerCache.set(limits, limited)
  return limited
}

/** Queries cache expensive results per reader, so grants with the same limits share one reader. */
const limitedReaders = new WeakMap<StoreReader, Map<string, StoreReader>>()
const maxCachedReaders = 200
/** The incidents of other namespaces are read and dropped, up to this many for each one that is asked for. */
const hiddenPerShown = 25

function limit(reader: StoreReader, grant: Grant): StoreReader {
  const { clusters, namespaces } = grant
  const isAllowed = (cluster: Pick<ClusterRef, 'name'>) => canAccessCluster(grant, cluster.name)

  type Read<A extends readonly unknown[], T> = (cluster: ClusterRef, ...rest: A) => Promise<T>
  const requireCluster =
    <A extends readonly unknown[], T>(read: Read<A, T>): Read<A, T> =>
    async (cluster, ...rest) => {
      // Queries should only ever get accessible clusters. This check prevents a data leak if a bug breaks that rule.
      if (!isAllowed(cluster))
        throw new AppError('INTERNAL', 'A query tried to read a cluster that the caller cannot access.')
      return read(cluster, ...rest)
    }
  const requireAllNamespaces = <A extends readonly unknown[], T>(read: Read<A, T>): Read<A, T> =>
    namespaces === null
      ? requireCluster(read)
      : () => Promise.reject(new AppError('PERMISSION_DENIED', needsAllNamespacesMessage))
  const within = { ...(clusters === null ? {} : { clusters }), ...(namespaces === null ? {} : { namespaces }) }

  const inNamespaces = namespaces === null ? {} : { namespaces }
  /** Intersects the requested namespaces with the allowed ones. */
  const restrict = <T extends { readonly namespaces?: readonly string[] | undefined }>(page: T): T =>
    namespaces === null
      ? page
      : { ...page, namespaces: namespaces.filter((name) => page.namespaces?.includes(name) ?? true) }
  const isVisible = (one: { readonly namespace: string | null } | null) =>
    namespaces === null || (one?.namespace != null && namespaces.includes(one.namespace))

  const withVisibleFilter =
    <A extends readonly unknown[], T>(read: Read<[ChangeFilter, ...A], T[]>): typeof read =>
    async (cluster, filter, ...rest) => {
      const allowed = namespaces?.filter((name) => !filter.namespaces?.length || filter.namespaces.includes(name))
      // Return early, because the store treats an empty list as all namespaces.
      if (allowed?.length === 0) return []
      const limitedFilter = allowed === undefined ? filter : { ...filter, namespaces: allowed }
      return requireCluster(read)(cluster, limitedFilter, ...rest)
    }
  const visibleChanges: StoreReader['changes'] = withVisibleFilter(reader.changes)

  async function isKeyVisible(cluster: ClusterRef, key: Uint8Array): Promise<boolean> {
    if (namespaces === null) return true
    return (await visibleChanges(cluster, { key }, { order: 'desc', limit: 1, after: null })).length > 0
  }

  async function visibleKeyNames(cluster: ClusterRef, keyIds: readonly number[]): ReturnType<StoreReader['keyNames']> {
    const found = await requireCluster(reader.keyNames)(cluster, keyIds)
    return new Map([...found].filter(([, name]) => isVisible(name)))
  }

  async function allowedClusterIds(): Promise<ReadonlySet<number>> {
    return new Set((await reader.clusters()).filter(isAllowed).map(({ id }) => id))
  }

  const visibleCluster = (row: ClusterRow) => withVisibleScopes(withinNamespaces(row, namespaces), namespaces)

  return {
    engine: reader.engine,
    writeError: reader.writeError,
    // The database has the objects of all namespaces. Its size is a required field of responses, so it is given as 0.
    sizeBytes: async () => (namespaces === null ? reader.sizeBytes() : 0),
    usage: async () => ({ ...(await reader.usage()), ...(namespaces !== null && { databaseBytes: 0, usedBytes: 0 }) }),
    usedSpace: async () => (namespaces === null ? reader.usedSpace() : []),
    onCommit: reader.onCommit,
    // They count the commits of all clusters.
    topicCounters: async () => [],
    close: reader.close,

    clusters: async () => (await reader.clusters()).filter(isAllowed).map(visibleCluster),
    async cluster(name) {
      const row = isAllowed({ name }) ? await reader.cluster(name) : null
      return row && visibleCluster(row)
    },
    changeCounters: async () => (await reader.changeCounters()).filter(({ cluster }) => isAllowed({ name: cluster })),

    revisionAt: requireCluster(reader.revisionAt),
    timeOf: requireCluster(reader.timeOf),
    unobserved: requireCluster(reader.unobserved),
    commitMark: requireCluster(reader.commitMark),
    chainHead: requireCluster(reader.chainHead),
    metricNames: requireCluster(reader.metricNames),
    horizons: requireCluster(reader.horizons),
    purgeCount: requireCluster(reader.purgeCount),
    uiPolicy: requireCluster(reader.uiPolicy),
    retentionState: requireCluster(reader.retentionState),
    apiResources: requireCluster(reader.apiResources),
    derivedThrough: requireCluster(reader.derivedThrough),
    auditSpan: requireCluster(reader.auditSpan),
    lastAuditMs: requireCluster(reader.lastAuditMs),
    auditPeriods: requireCluster(reader.auditPeriods),
    auditCoverage: requireCluster(reader.auditCoverage),
    authorsOf: requireCluster(reader.authorsOf),
    authorNames: requireCluster(reader.authorNames),
    notableRequests: async (cluster, query) =>
      (await requireCluster(reader.notableRequests)(cluster, query)).filter(({ request }) => {
        // A workload's own requests explain its failures, even if they are for cluster-scoped objects.
        const [, namespace = null] = /^system:serviceaccount:([^:]+):/.exec(request.actingAs || request.user) ?? []
        return isVisible(request) || isVisible({ namespace })
      }),
    verifyAudit: requireCluster(reader.verifyAudit),
    logCounts: requireCluster(reader.logCounts),
    logSources: requireCluster(reader.logSources),
    logEntries: async (cluster, query) =>
      (await requireCluster(reader.logEntries)(cluster, query)).map((entry) =>
        isVisible({ namespace: entry.fields.namespace ?? null }) ? entry : withoutClient(entry),
      ),

    changes: visibleChanges,
    changeKinds: namespaces === null ? requireCluster(reader.changeKinds) : async () => null,
    countChanges: withVisibleFilter(reader.countChanges),
    history: (cluster, key, page) => visibleChanges(cluster, { key }, { ...page, order: 'desc' }),
    keysAt: (cluster, epoch, revision, range, page) =>
      requireCluster(reader.keysAt)(cluster, epoch, revision, range, restrict(page)),
    namedKeys: async (cluster, resources, options) => {
      const found = await requireCluster(reader.namedKeys)(cluster, resources, options)
      // A namespace-limited caller gets only the resource names, because a key can belong to a forbidden namespace.
      return namespaces === null ? found : found.map(({ resource }) => ({ resource, key: new Uint8Array(0) }))
    },
    findKeys: (cluster, terms, options) =>
      requireCluster(reader.findKeys)(cluster, terms, { ...options, ...inNamespaces }),
    treeAt: (cluster, epoch, revision, prefix, delimiter, page) =>
      requireCluster(reader.treeAt)(cluster, epoch, revision, prefix, delimiter, { ...page, ...inNamespaces }),
    async valueAt(cluster, epoch, key, ...rest) {
      if (!(await isKeyVisible(cluster, key))) return null
      return requireCluster(reader.valueAt)(cluster, epoch, key, ...rest)
    },
    async valueWritten(cluster, change) {
      return (await isKeyVisible(cluster, change.key)) ? requireCluster(reader.valueWritten)(cluster, change) : null
    },
    async prunedRanges(cluster, key, limit) {
      return (await isKeyVisible(cluster, key)) ? requireCluster(reader.prunedRanges)(cluster, key, limit) : []
    },
    async differences(cluster, between, range, page) {
      for (let { fromKey } = page; ;) {
        const found = await requireCluster(reader.differences)(cluster, between, range, { ...page, fromKey })
        if (namespaces === null) return found
        const rows = found.rows.filter(({ before, after, subject }) => isVisible(subject ?? after ?? before))
        const last = rows.at(-1)
        const lastKey = (last?.subject ?? last?.after ?? last?.before)?.key
        if (found.nextKey === null) return { rows, nextKey: null }
        // The store's cursor may be a key in a forbidden namespace, so the cursor is derived from the last visible key.
        if (lastKey !== undefined) return { rows, nextKey: new Uint8Array([...lastKey, 0]) }
        fromKey = found.nextKey
      }
    },

    trackedAt: (cluster, epoch, revision, role, filter = {}) =>
      requireCluster(reader.trackedAt)(cluster, epoch, revision, role, restrict(filter)),
    trackedVersions: (cluster, epoch, revision, role, filter = {}) =>
      requireCluster(reader.trackedVersions)(cluster, epoch, revision, role, restrict(filter)),
    trackedPage: (cluster, epoch, revision, role, query) =>
      requireCluster(reader.trackedPage)(cluster, epoch, revision, role, restrict(query)),
    provisionalPage: (cluster, epoch, query) => requireCluster(reader.provisionalPage)(cluster, epoch, restrict(query)),
    workloadDeltas: (cluster, epoch, query) => requireCluster(reader.workloadDeltas)(cluster, epoch, restrict(query)),
    terminatingPods: async (cluster, epoch, revision) =>
      (await requireCluster(reader.terminatingPods)(cluster, epoch, revision)).filter(isVisible),
    async findTracked(cluster, epoch, wanted) {
      const found = await requireCluster(reader.findTracked)(cluster, epoch, wanted)
      return isVisible(found) ? found : null
    },
    troubledLanes: async (cluster, epoch, role, range) =>
      (await requireCluster(reader.troubledLanes)(cluster, epoch, role, range)).filter(isVisible),
    deadlineLanes: async (cluster, epoch, range) =>
      (await requireCluster(reader.deadlineLanes)(cluster, epoch, range)).filter(isVisible),
    failedRuns: async (cluster, epoch, range) =>
      (await requireCluster(reader.failedRuns)(cluster, epoch, range)).filter(isVisible),
    lastSuccessMs: requireCluster(reader.lastSuccessMs),
    rolloutsWithin: async (cluster, epoch, range) =>
      (await requireCluster(reader.rolloutsWithin)(cluster, epoch, range)).filter(isVisible),
    lastVersions: async (cluster, epoch, keys, range) =>
      (await requireCluster(reader.lastVersions)(cluster, epoch, keys, range)).filter(isVisible),
    keyNames: visibleKeyNames,
    isRebuilding: requireCluster(reader.isRebuilding),
    trackedStep: requireCluster(reader.trackedStep),
    workloadSteps: requireCluster(reader.workloadSteps),
    latestRollouts: requireCluster(reader.latestRollouts),
    rollouts: requireCluster(reader.rollouts),
    ownedBy: requireCluster(reader.ownedBy),
    podSteps: requireCluster(reader.podSteps),
    resourcesOf: requireCluster(reader.resourcesOf),

    series: requireAllNamespaces(reader.series),
    samples: requireAllNamespaces(reader.samples),
    memberStates: requireAllNamespaces(reader.memberStates),
    leaderChanges: requireAllNamespaces(reader.leaderChanges),
    authChanges: requireAllNamespaces(reader.authChanges),
    authState: requireAllNamespaces(reader.authState),
    clientLoads: requireAllNamespaces(reader.clientLoads),
    activity: requireAllNamespaces(reader.activity),
    topWriters: requireAllNamespaces(reader.topWriters),
    growth: requireAllNamespaces(reader.growth),
    verify: requireAllNamespaces(reader.verify),
    retentionCost: requireAllNamespaces(reader.retentionCost),
    storedSizes: requireAllNamespaces(reader.storedSizes),
    storedNames: requireAllNamespaces(reader.storedNames),
    storedValues: requireAllNamespaces(reader.storedValues),
    sealOf: requireAllNamespaces(reader.sealOf),
    sealKeyIds: requireAllNamespaces(reader.sealKeyIds),
    lastSealKey: reader.lastSealKey,
    sealingSinceMs: reader.sealingSinceMs,
    firstFingerprintKey: reader.firstFingerprintKey,

    // A filter must not confirm the name of a hidden rule.
    alerts: async (filter, page) =>
      (await reader.alerts({ ...filter, within }, page))
        .map(await createAlertLimiter(reader, namespaces))
        .filter(({ rule }) => rule === (filter.rule ?? rule)),
    async alert(id) {
      const found = await reader.alert(id)
      const isWithin =
        found !== null && isAllowed(found.cluster) && (namespaces?.includes(found.labels.namespace ?? '') ?? true)
      return isWithin ? (await createAlertLimiter(reader, namespaces))(found) : null
    },
    async alertHistory(filter, page) {
      const limit = await createAlertLimiter(reader, namespaces)
      return (await reader.alertHistory({ ...filter, within }, page))
        .map((transition) => ({
          ...transition,
          alert: limit(transition.alert),
          summary: limit({ ...transition.alert, summary: transition.summary }).summary,
        }))
        .filter(({ alert: { rule } }) => rule === (filter.rule ?? rule))
    },
    earlierTexts: () => Promise.reject(new AppError('INTERNAL', 'An alert gets its texts before it is limited.')),
    alertTransitionsAfter: () =>
      Promise.reject(new AppError('INTERNAL', 'Only the notifier may read all alert state transitions.')),
    async alertCounts() {
      if (namespaces !== null)
        return countsOf(await reader.alerts({ within, phases: ['pending', 'firing'] }, countedAlertsPage))
      const ids = await allowedClusterIds()
      return (await reader.alertCounts()).filter(({ clusterId }) => ids.has(clusterId))
    },
    ruleTextChanges: () =>
      Promise.reject(new AppError('INTERNAL', 'Only the access check may read the changes of rules.')),
    async ruleErrors() {
      const ids = await allowedClusterIds()
      return (await reader.ruleErrors()).filter(({ clusterId }) => ids.has(clusterId))
    },
    async alertRules() {
      const rules = (await reader.alertRules()).flatMap((row) => ruleWithinClusters(row, clusters) ?? [])
      if (namespaces === null || rules.length === 0) return rules
      const roots = kubernetesRootsOf(await reader.clusters())
      return rules.flatMap((row) => ruleWithinNamespaces(row, namespaces, roots) ?? [])
    },
    alertEngine: reader.alertEngine,
    incidents: requireAllNamespaces(reader.incidents),
    incident: requireAllNamespaces(reader.incident),
    // A note is free text, and can name a cause in any namespace.
    incidentNotes: namespaces === null ? requireCluster(reader.incidentNotes) : async () => [],
    analysisResults: requireAllNamespaces(reader.analysisResults),
    analysisProgress: requireAllNamespaces(reader.analysisProgress),
    async problems(cluster, range, limit) {
      if (namespaces === null) return requireCluster(reader.problems)(cluster, range, limit)
      // The limit must not count what is hidden.
      return (await requireCluster(reader.problems)(cluster, range, hiddenPerShown * limit))
        .flatMap((record) => limitedProblem(record, isVisible) ?? [])
        .filter(({ episodes }) => overlaps(spanOfEpisodes(episodes), range))
        .slice(0, limit)
    },
    async problem(cluster, id) {
      const record = await requireCluster(reader.problem)(cluster, id)
      return record && (namespaces === null ? record : limitedProblem(record, isVisible))
    },
    problemProgress: requireCluster(reader.problemProgress),
    operatorLog: () => Promise.reject(new AppError('PERMISSION_DENIED', needsAllClustersMessage)),
    verifyOperatorLog: () => Promise.reject(new AppError('PERMISSION_DENIED', needsAllClustersMessage)),

    // Silences and channels are not filtered here, because an alert shows its silence and its notified channels. The
    // silence list filters its own results, and the channel list is only available to unrestricted callers.
    silences: reader.silences,
    async silence(id) {
      const found = await reader.silence(id)
      return found !== null && isSilenceShown(grant, found) ? found : null
    },
    channels: reader.channels,
    channel: reader.channel,
    notifiedOf: reader.notifiedOf,
    messagesAbout: reader.messagesAbout,
    notifyGroups: reader.notifyGroups,
    notifyState: reader.notifyState,
    channelHealth: async () => [],
    outboxCounts: async () => [],
  }
}

/** Counts for a namespace-limited grant stop at this many open alerts. */
const countedAlertsPage = { limit: 5_000, after: null, withoutQuotes: true }

function countsOf(alerts: readonly AlertRow[]): Awaited<ReturnType<StoreReader['alertCounts']>> {
  const counts = new Map<string, { ruleId: string; clusterId: number; pending: number; firing: number }>()
  for (const { ruleId, cluster, phase } of alerts) {
    const key = `${cluster.id} ${ruleId}`
    const count = counts.get(key) ?? { ruleId, clusterId: cluster.id, pending: 0, firing: 0 }
    counts.set(key, count)
    if (phase === 'pending' || phase === 'firing') count[phase]++
  }
  return [...counts.values()]
}
