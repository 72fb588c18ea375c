import { hasMark } from '@/lib/contract/history/kinds'
import { PageCollector } from '@/lib/store/sql/workloads/pageCollector'
import type {
  ChangeFilter,
  ChangeRow,
  ClusterRow,
  EpochRow,
  KeyAtRow,
  SeriesPoints,
  StoreReader,
  ValueRow,
} from '../../../lib/store/store'
import { impliedMarks } from '../history/impliedMarks'

/** The in-memory data that `fakeReader` serves to queries. Rows must be ordered oldest first. */
export interface FakeRecord {
  clusters: ClusterRow[]
  rows: ValueRow[]
  series: SeriesPoints[]
  metricNames: Awaited<ReturnType<StoreReader['metricNames']>>
  memberStates: Awaited<ReturnType<StoreReader['memberStates']>>
  leaderChanges: Awaited<ReturnType<StoreReader['leaderChanges']>>
  authChanges: Awaited<ReturnType<StoreReader['authChanges']>>
  activity: Awaited<ReturnType<StoreReader['activity']>>
  topWriters: Awaited<ReturnType<StoreReader['topWriters']>>
  changeCounters: Awaited<ReturnType<StoreReader['changeCounters']>>
  /** Calls the reader's `onCommit` listener. */
  announce: Parameters<StoreReader['onCommit']>[0]
  /** If set, every read throws this error, which simulates a database failure. */
  broken: Error | null
  /** Why the database is not writable. It is null or omitted if the database is writable. */
  writeError?: string | null
}

export function emptyRecord(): FakeRecord {
  return {
    clusters: [],
    rows: [],
    series: [],
    metricNames: [],
    memberStates: [],
    leaderChanges: [],
    authChanges: [],
    activity: { series: [], labels: 0 },
    topWriters: [],
    changeCounters: [],
    announce: () => {},
    broken: null,
  }
}

export function epochRow(overrides: Partial<EpochRow> = {}): EpochRow {
  return {
    epoch: 1,
    etcdClusterId: 'cafe',
    startedMs: 0,
    reason: null,
    kind: 'first',
    storedRevision: 0n,
    firstRevision: null,
    firstMs: null,
    lastMs: null,
    ...overrides,
  }
}

export function clusterRow(overrides: Partial<ClusterRow> = {}): ClusterRow {
  return {
    id: 1,
    name: 'prod',
    source: 'etcd',
    demo: false,
    epochs: [epochRow()],
    gaps: [],
    snapshot: null,
    ...overrides,
  }
}

const encoder = new TextEncoder()

/** Creates a put of `key` at `revision`. Consecutive revisions are one second apart. */
export function changeRow(key: string, revision: number, overrides: Partial<ValueRow> = {}): ValueRow {
  return {
    epoch: 1,
    revision: BigInt(revision),
    ordinal: 0,
    op: 'update',
    key: encoder.encode(key),
    value: encoder.encode(`value ${revision}`),
    valueBytes: `value ${revision}`.length,
    fingerprint: null,
    createRevision: 1n,
    version: 1n,
    leaseId: 0n,
    atMs: revision * 1000,
    atSource: 'observed',
    origin: 'watch',
    resource: null,
    namespace: null,
    name: null,
    manager: null,
    significance: 'spec',
    summary: null,
    ...impliedMarks(overrides.summary),
    ...overrides,
  }
}

const noCost = { changes: 0, bytes: 0, oldestMs: null, freed: { changes: 0, bytes: 0 } }

export function fakeReader(record: FakeRecord): StoreReader {
  const read = async <T>(getResult: () => T): Promise<T> => {
    if (record.broken) throw record.broken
    return getResult()
  }
  return {
    engine: 'sqlite',
    sizeBytes: () => read(() => 4096),
    writeError: () => read(() => record.writeError ?? null),
    commitMark: () => read(() => ({ epoch: 1, revision: String(record.rows.at(-1)?.revision ?? 0), lateSeq: 0 })),
    changeKinds: () => read(() => null),
    auditPeriods: () => read(() => []),
    apiResources: () => read(() => []),
    clusters: () => read(() => record.clusters),
    cluster: (name) => read(() => record.clusters.find((row) => row.name === name) ?? null),
    revisionAt: (_c, epoch, atMs) =>
      read(() => record.rows.findLast((r) => r.epoch === epoch && r.atMs <= atMs)?.revision ?? null),
    unobserved: () => read(() => []),
    timeOf: (_c, epoch, revision) =>
      read(() => record.rows.findLast((r) => r.epoch === epoch && r.revision <= revision)?.atMs ?? null),
    changes: (_c, filter, page) =>
      read(() => {
        const found = record.rows.filter((row) => matches(row, filter))
        const ordered = page.order === 'asc' ? found : found.toReversed()
        const start = page.after ? ordered.findIndex((r) => r.revision === page.after?.revision) + 1 : 0
        return ordered.slice(start, start + page.limit)
      }),
    keysAt: (_c, epoch, revision, range, page) =>
      read(() =>
        aliveAt(record, epoch, revision)
          .filter(
            (row) => compare(row.key, range.from) >= 0 && (range.to.length === 0 || compare(row.key, range.to) < 0),
          )
          .filter((row) => !page.afterKey || compare(row.key, page.afterKey) > 0)
          .slice(0, page.limit),
      ),
    namedKeys: (_c, resources) =>
      read(() => record.rows.filter(({ resource, name }) => name !== null && resources.includes(resource))),
    findKeys: (_c, terms) =>
      read(() => {
        const newest = new Map(record.rows.map((row) => [Buffer.from(row.key).toString('utf8'), row]))
        return [...newest.values()]
          .filter(({ key }) => terms.every(({ text }) => Buffer.from(key).toString('utf8').includes(text)))
          .map(({ key, op, resource, namespace, name }) => ({
            key,
            resource,
            namespace,
            name,
            isLive: op !== 'delete',
          }))
      }),
    growth: (_c, { by, epoch, from, to }) =>
      read(() => {
        const sizes = (revision: bigint, label: string) =>
          aliveAt(record, epoch, revision).filter((row) => (row[by] ?? '') === label)
        const labels = new Set(record.rows.map((row) => row[by] ?? ''))
        return [...labels].map((label) => {
          const [now, before] = [sizes(to, label), sizes(from, label)]
          const sum = (rows: typeof now) => rows.reduce((total, { valueBytes }) => total + valueBytes, 0)
          return { label, keys: now.length, bytes: sum(now), keysBefore: before.length, bytesBefore: sum(before) }
        })
      }),
    treeAt: (_c, epoch, revision, prefix, delimiter, page) =>
      read(() => treeOf(aliveAt(record, epoch, revision), prefix, delimiter, page)),
    valueAt: (_c, epoch, key, revision) =>
      read(
        () =>
          record.rows.findLast((r) => r.epoch === epoch && r.revision <= revision && compare(r.key, key) === 0) ?? null,
      ),
    chainHead: () => read(() => null),
    valueWritten: () => read(() => null),
    differences: () => read(() => ({ rows: [], nextKey: null })),
    history: (_c, key, page) =>
      read(() => {
        const versions = record.rows.filter((row) => compare(row.key, key) === 0).toReversed()
        const start = page.after ? versions.findIndex((r) => r.revision === page.after?.revision) + 1 : 0
        return versions.slice(start, start + page.limit)
      }),
    horizons: () => read(() => []),
    operatorLog: () => read(() => []),
    verifyOperatorLog: () => read(() => ({ entries: 0, head: '', firstBad: null, holdsKnownHead: null })),
    problems: () => read(() => []),
    problemProgress: () => read(() => null),
    resourcesOf: () => read(() => []),
    storedValues: () => read(() => ({ keys: 0, recordedKeys: 0, examples: [], versions: 0, more: false })),
    prunedRanges: () => read(() => []),
    retentionCost: () => read(() => ({ heartbeats: noCost, events: noCost, status: noCost, configuration: noCost })),
    purgeCount: () => read(() => 0),
    storedSizes: () => read(() => []),
    usage: () => read(() => ({ databaseBytes: 4096, usedBytes: 4096 })),
    uiPolicy: () => read(() => null),
    retentionState: () => read(() => null),
    activity: () => read(() => record.activity),
    topWriters: () => read(() => record.topWriters),
    metricNames: () => read(() => record.metricNames),
    series: () => read(() => record.series),
    memberStates: () => read(() => record.memberStates),
    leaderChanges: () => read(() => record.leaderChanges),
    authChanges: (_, { onlyWidening }) =>
      read(() => record.authChanges.filter(({ widens }) => widens || !onlyWidening)),
    authState: () => read(() => null),
    samples: () => read(() => []),
    alerts: () => read(() => []),
    alert: () => read(() => null),
    alertCounts: () => read(() => []),
    alertHistory: () => read(() => []),
    alertTransitionsAfter: () => read(() => []),
    auditSpan: () => read(() => null),
    lastAuditMs: () => read(() => null),
    auditCoverage: () => read(() => []),
    authorsOf: () => read(() => []),
    authorNames: () => read(() => []),
    notableRequests: () => read(() => []),
    clientLoads: () => read(() => []),
    verifyAudit: () => read(() => ({ pages: 0, head: '', firstBad: null })),
    logEntries: () => read(() => []),
    logCounts: () => read(() => []),
    logSources: () => read(() => []),
    alertRules: () => read(() => []),
    alertEngine: () => read(() => ({ owner: null, rulesRevision: 0, evaluatedMs: null, error: null })),
    incidents: () => read(() => []),
    incident: () => read(() => null),
    incidentNotes: () => read(() => []),
    analysisResults: () => read(() => []),
    analysisProgress: () => read(() => ({ version: 0, throughMs: 0, queued: [] })),
    ruleErrors: () => read(() => []),
    ruleTextChanges: () => read(() => []),
    silences: () => read(() => []),
    silence: () => read(() => null),
    channels: () => read(() => []),
    channel: () => read(() => null),
    channelHealth: () => read(() => []),
    outboxCounts: () => read(() => []),
    notifiedOf: () => read(() => []),
    notifyGroups: () => read(() => []),
    notifyState: () => read(() => ({ cursor: 0, revision: 0 })),
    verify: () =>
      read(() => ({
        checkedChanges: record.rows.length,
        checkedValues: record.rows.length,
        checkedAuthors: 0,
        uncheckedAuthors: 0,
        firstBad: null,
        chain: { links: 1, head: 'ab'.repeat(32), holdsKnownHead: null },
      })),
    derivedThrough: () => read(() => null),
    trackedAt: () => read(() => []),
    trackedStep: () => read(() => null),
    findTracked: () => read(() => null),
    workloadSteps: () => read(() => []),
    isRebuilding: () => read(() => false),
    provisionalPage: async () => null,
    trackedVersions: async () => [],
    trackedPage: (_cluster, _epoch, _revision, _role, query) =>
      read(() => ({ ...new PageCollector(query).counts, rows: [] })),
    failedRuns: async () => [],
    lastSuccessMs: async () => null,
    troubledLanes: () => read(() => []),
    deadlineLanes: () => read(() => []),
    workloadDeltas: () => read(() => ({ states: [], replicas: [] })),
    terminatingPods: () => read(() => []),
    rolloutsWithin: () => read(() => []),
    rollouts: () => read(() => []),
    ownedBy: () => read(() => []),
    lastVersions: () => read(() => []),
    podSteps: () => read(() => []),
    keyNames: () => read(() => new Map()),
    onCommit(listener) {
      record.announce = listener
      return () => {}
    },
    changeCounters: () => read(() => record.changeCounters),
    close: async () => {},
  }
}

function compare(a: Uint8Array, b: Uint8Array): number {
  return Buffer.compare(a, b)
}

function matches(row: ChangeRow, filter: ChangeFilter): boolean {
  const inRange =
    !filter.keyRange ||
    (compare(row.key, filter.keyRange.from) >= 0 &&
      (filter.keyRange.to.length === 0 || compare(row.key, filter.keyRange.to) < 0))
  return (
    inRange &&
    row.revision > BigInt(filter.committed?.after?.revision ?? -1) &&
    (!filter.key || compare(row.key, filter.key) === 0) &&
    (!filter.resources?.length || filter.orUnnamedWriter || filter.resources.includes(row.resource)) &&
    (!filter.namespaces?.length || filter.namespaces.includes(row.namespace)) &&
    (!filter.significances?.length || filter.significances.includes(row.significance)) &&
    (!filter.mark || hasMark(row, filter.mark)) &&
    (!filter.ops || filter.ops.includes(row.op)) &&
    (filter.fromMs === undefined || row.atMs >= filter.fromMs) &&
    (filter.toMs === undefined || row.atMs <= filter.toMs) &&
    (filter.fromRevision === undefined || row.revision >= filter.fromRevision) &&
    (filter.toRevision === undefined || row.revision <= filter.toRevision)
  )
}

function aliveAt(record: FakeRecord, epoch: number, revision: bigint): (KeyAtRow & ValueRow)[] {
  const newest = new Map<string, ValueRow>()
  for (const row of record.rows) {
    if (row.epoch === epoch && row.revision <= revision) newest.set(Buffer.from(row.key).toString('hex'), row)
  }
  return [...newest.values()]
    .filter((row) => row.op !== 'delete')
    .map((row) => ({ ...row, modRevision: row.revision }))
    .sort((a, b) => compare(a.key, b.key))
}

type Branch = { prefix: Uint8Array; count: number; valueBytes: number }

function treeOf(
  rows: readonly KeyAtRow[],
  prefix: Uint8Array,
  delimiter: number,
  page: { limit: number; afterKey: Uint8Array | null },
): (Branch | KeyAtRow)[] {
  const items: (Branch | KeyAtRow)[] = []
  for (const row of rows) {
    if (compare(row.key.subarray(0, prefix.length), prefix) !== 0) continue
    const end = row.key.indexOf(delimiter, prefix.length)
    const branch = end < 0 ? null : row.key.slice(0, end + 1)
    const last = items.at(-1)
    if (!branch) items.push(row)
    else if (last && 'prefix' in last && compare(last.prefix, branch) === 0) {
      last.count += 1
      last.valueBytes += row.valueBytes
    } else items.push({ prefix: branch, count: 1, valueBytes: row.valueBytes })
  }
  const named = (item: Branch | KeyAtRow) => ('prefix' in item ? item.prefix : item.key)
  return items.filter((item) => !page.afterKey || compare(named(item), page.afterKey) > 0).slice(0, page.limit)
}
