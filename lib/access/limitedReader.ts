import { type Grant, ofAllClusters, ofAllNamespaces } from '../contract'
import { ScopeError } from '../core/errors'
import type { AlertRow, ClusterRef, KeyPage, RecordReader } from '../store'
import { isLimited, reachesCluster } from './caller'
import { isSilenceShown } from './limitedOperator'

/**
 * Restricts reads to the clusters and namespaces of a grant. This is the only place that enforces that isolation. Every
 * method is listed explicitly, so a new one does not compile until its visibility is decided:
 * - `requireCluster` wraps reads that reveal no keys, such as metrics, or that take the ID of an already visible key.
 * - `requireAllNamespaces` wraps reads that cover the keys of all namespaces.
 * - The other reads are filtered by namespace. Cluster-scoped objects are hidden from a namespace-limited grant.
 */
export function limitedReader(reader: RecordReader, grant: Grant): RecordReader {
  if (!isLimited(grant)) return reader
  const ofReader = kept.get(reader) ?? new Map<string, RecordReader>()
  kept.set(reader, ofReader)
  const limits = JSON.stringify([grant.clusters, grant.namespaces])
  const limited = ofReader.get(limits) ?? limit(reader, grant)
  if (ofReader.size >= keptLimits) ofReader.clear()
  ofReader.set(limits, limited)
  return limited
}

/** Queries cache expensive results per reader, so grants with the same limits share one reader. */
const kept = new WeakMap<RecordReader, Map<string, RecordReader>>()
const keptLimits = 200

function limit(reader: RecordReader, grant: Grant): RecordReader {
  const { clusters, namespaces } = grant
  const isTheirs = (cluster: Pick<ClusterRef, 'name'>) => reachesCluster(grant, cluster.name)

  type Read<A extends readonly unknown[], T> = (cluster: ClusterRef, ...rest: A) => Promise<T>
  const ofCluster =
    <A extends readonly unknown[], T>(read: Read<A, T>): Read<A, T> =>
    async (cluster, ...rest) => {
      // Queries only get references to accessible clusters. This check prevents a leak in case of a bug.
      if (!isTheirs(cluster))
        throw new ScopeError('INTERNAL', 'A query tried to read a cluster that the caller cannot access.')
      return read(cluster, ...rest)
    }
  const ofKeys = <A extends readonly unknown[], T>(read: Read<A, T>): Read<A, T> =>
    namespaces === null ? ofCluster(read) : () => Promise.reject(new ScopeError('PERMISSION_DENIED', ofAllNamespaces))
  const within = { ...(clusters === null ? {} : { clusters }), ...(namespaces === null ? {} : { namespaces }) }

  const inNamespaces = namespaces === null ? {} : { namespaces }
  /** Intersects the requested namespaces with the allowed ones. */
  const inTheirs = (page: KeyPage): KeyPage =>
    namespaces === null
      ? page
      : { ...page, namespaces: namespaces.filter((name) => page.namespaces?.includes(name) ?? true) }
  const isShown = (one: { readonly namespace: string | null } | null) =>
    namespaces === null || (one?.namespace != null && namespaces.includes(one.namespace))

  const changesOfTheirs: RecordReader['changes'] = async (cluster, filter, page) => {
    const allowed = namespaces?.filter((name) => !filter.namespaces?.length || filter.namespaces.includes(name))
    // An empty list would select every namespace.
    if (allowed?.length === 0) return []
    return ofCluster(reader.changes)(cluster, allowed === undefined ? filter : { ...filter, namespaces: allowed }, page)
  }

  async function isTheirKey(cluster: ClusterRef, key: Uint8Array): Promise<boolean> {
    if (namespaces === null) return true
    return (await changesOfTheirs(cluster, { key }, { order: 'desc', limit: 1, after: null })).length > 0
  }

  async function theirKeyNames(keyIds: readonly number[]): ReturnType<RecordReader['keyNames']> {
    const found = await reader.keyNames(keyIds)
    return new Map([...found].filter(([, name]) => isShown(name)))
  }

  async function theirClusterIds(): Promise<ReadonlySet<number>> {
    return new Set((await reader.clusters()).filter(isTheirs).map(({ id }) => id))
  }

  return {
    engine: reader.engine,
    sizeBytes: reader.sizeBytes,
    writeTrouble: reader.writeTrouble,
    usage: reader.usage,
    version: reader.version,
    nextCommit: reader.nextCommit,
    close: reader.close,

    clusters: async () => (await reader.clusters()).filter(isTheirs),
    cluster: async (name) => (isTheirs({ name }) ? reader.cluster(name) : null),
    pulses: async () => (await reader.pulses()).filter(({ cluster }) => isTheirs({ name: cluster })),

    revisionAt: ofCluster(reader.revisionAt),
    timeOf: ofCluster(reader.timeOf),
    chainHead: ofCluster(reader.chainHead),
    metricNames: ofCluster(reader.metricNames),
    series: ofCluster(reader.series),
    samples: ofCluster(reader.samples),
    memberStates: ofCluster(reader.memberStates),
    leaderChanges: ofCluster(reader.leaderChanges),
    horizons: ofCluster(reader.horizons),
    screenPolicy: ofCluster(reader.screenPolicy),
    retentionState: ofCluster(reader.retentionState),
    apiResources: ofCluster(reader.apiResources),
    derivedThrough: ofCluster(reader.derivedThrough),
    auditSpan: ofCluster(reader.auditSpan),
    authorsOf: ofCluster(reader.authorsOf),
    notableRequests: ofCluster(reader.notableRequests),
    clientLoads: ofCluster(reader.clientLoads),
    verifyAudit: ofCluster(reader.verifyAudit),

    changes: changesOfTheirs,
    history: (cluster, key, page) => changesOfTheirs(cluster, { key }, { ...page, order: 'desc' }),
    keysAt: (cluster, epoch, revision, range, page) =>
      ofCluster(reader.keysAt)(cluster, epoch, revision, range, inTheirs(page)),
    namedKeys: async (cluster, resources, options) => {
      const found = await ofCluster(reader.namedKeys)(cluster, resources, options)
      // The resource names are not secret, but their keys can be.
      return namespaces === null ? found : found.map(({ resource }) => ({ resource, key: new Uint8Array(0) }))
    },
    findKeys: (cluster, terms, options) => ofCluster(reader.findKeys)(cluster, terms, { ...options, ...inNamespaces }),
    treeAt: (cluster, epoch, revision, prefix, delimiter, page) =>
      ofCluster(reader.treeAt)(cluster, epoch, revision, prefix, delimiter, { ...page, ...inNamespaces }),
    async valueAt(cluster, epoch, key, revision) {
      if (!(await isTheirKey(cluster, key))) return null
      return ofCluster(reader.valueAt)(cluster, epoch, key, revision)
    },
    async valueWritten(cluster, change) {
      return (await isTheirKey(cluster, change.key)) ? ofCluster(reader.valueWritten)(cluster, change) : null
    },
    async removedOf(cluster, key, limit) {
      return (await isTheirKey(cluster, key)) ? ofCluster(reader.removedOf)(cluster, key, limit) : []
    },
    async differences(cluster, between, range, page) {
      for (let { fromKey } = page; ; ) {
        const found = await ofCluster(reader.differences)(cluster, between, range, { ...page, fromKey })
        if (namespaces === null) return found
        const rows = found.rows.filter(({ before, after }) => isShown(after ?? before))
        const last = rows.at(-1)
        const lastKey = (last?.after ?? last?.before)?.key
        if (found.nextKey === null) return { rows, nextKey: null }
        // The store's cursor may be a key in a forbidden namespace, so the cursor is derived from the last visible key.
        if (lastKey !== undefined) return { rows, nextKey: new Uint8Array([...lastKey, 0]) }
        fromKey = found.nextKey
      }
    },

    trackedAt: async (cluster, epoch, revision, role) =>
      (await ofCluster(reader.trackedAt)(cluster, epoch, revision, role)).filter(isShown),
    async findTracked(cluster, epoch, wanted) {
      const found = await ofCluster(reader.findTracked)(cluster, epoch, wanted)
      return isShown(found) ? found : null
    },
    statusSteps: async (cluster, epoch, role, range) =>
      (await ofCluster(reader.statusSteps)(cluster, epoch, role, range)).filter(isShown),
    async rolloutsWithin(cluster, epoch, range) {
      const found = await ofCluster(reader.rolloutsWithin)(cluster, epoch, range)
      const theirs = await theirKeyNames(found.map(({ keyId }) => keyId))
      return found.filter(({ keyId }) => theirs.has(keyId))
    },
    lastVersions: async (cluster, epoch, keys, range) =>
      (await ofCluster(reader.lastVersions)(cluster, epoch, keys, range)).filter(isShown),
    keyNames: theirKeyNames,
    isRebuilding: ofCluster(reader.isRebuilding),
    trackedStep: ofCluster(reader.trackedStep),
    workloadSteps: ofCluster(reader.workloadSteps),
    rollouts: ofCluster(reader.rollouts),
    ownedBy: ofCluster(reader.ownedBy),
    podSteps: ofCluster(reader.podSteps),
    resourcesOf: ofCluster(reader.resourcesOf),

    activity: ofKeys(reader.activity),
    ledger: ofKeys(reader.ledger),
    growth: ofKeys(reader.growth),
    verify: ofKeys(reader.verify),
    retentionCost: ofKeys(reader.retentionCost),
    storedSizes: ofKeys(reader.storedSizes),
    storedValues: ofKeys(reader.storedValues),

    alerts: (filter, page) => reader.alerts({ ...filter, within }, page),
    async alert(id) {
      const found = await reader.alert(id)
      const isWithin =
        found !== null && isTheirs(found.cluster) && (namespaces?.includes(found.labels.namespace ?? '') ?? true)
      return isWithin ? found : null
    },
    alertHistory: (filter, page) => reader.alertHistory({ ...filter, within }, page),
    alertStepsAfter: () =>
      Promise.reject(new ScopeError('INTERNAL', 'Only the notifier may read all alert state transitions.')),
    async alertCounts() {
      if (namespaces !== null)
        return countsOf(await reader.alerts({ within, phases: ['pending', 'firing'] }, mostAlerts))
      const ids = await theirClusterIds()
      return (await reader.alertCounts()).filter(({ clusterId }) => ids.has(clusterId))
    },
    async ruleFaults() {
      const ids = await theirClusterIds()
      return (await reader.ruleFaults()).filter(({ clusterId }) => ids.has(clusterId))
    },
    alertRules: async () =>
      (await reader.alertRules()).flatMap((row) => {
        const document = ofTheirClusters(row.document, isTheirs)
        return document === null ? [] : [{ ...row, document }]
      }),
    alertEngine: reader.alertEngine,
    operatorLog: () => Promise.reject(new ScopeError('PERMISSION_DENIED', ofAllClusters)),
    verifyOperatorLog: () => Promise.reject(new ScopeError('PERMISSION_DENIED', ofAllClusters)),

    // Showing which silence matches an alert, and which channels were notified, needs all silences and channels. The
    // silence list filters its own results, and the channel list is only available to unrestricted callers.
    silences: reader.silences,
    async silence(id) {
      const found = await reader.silence(id)
      return found !== null && isSilenceShown(grant, found) ? found : null
    },
    channels: reader.channels,
    channel: reader.channel,
    notifiedOf: reader.notifiedOf,
    notifyState: reader.notifyState,
    channelHealth: async () => [],
    outboxCounts: async () => [],
  }
}

/** Counts for a namespace-limited grant stop at this many open alerts. */
const mostAlerts = { limit: 5_000, after: null }

function countsOf(alerts: readonly AlertRow[]): Awaited<ReturnType<RecordReader['alertCounts']>> {
  const counts = new Map<string, { ruleId: string; clusterId: number; pending: number; firing: number }>()
  for (const { ruleId, cluster, phase } of alerts) {
    const key = `${cluster.id} ${ruleId}`
    const count = counts.get(key) ?? { ruleId, clusterId: cluster.id, pending: 0, firing: 0 }
    counts.set(key, count)
    if (phase === 'pending' || phase === 'firing') count[phase]++
  }
  return [...counts.values()]
}

/** Removes the inaccessible clusters from a stored rule. Returns null if none remains. An empty list means all. */
function ofTheirClusters(document: unknown, isTheirs: (cluster: { name: string }) => boolean): unknown {
  if (typeof document !== 'object' || document === null || !('clusters' in document)) return document
  if (!Array.isArray(document.clusters) || document.clusters.length === 0) return document
  const clusters = document.clusters.filter((name) => isTheirs({ name: String(name) }))
  return clusters.length === 0 ? null : { ...document, clusters }
}
