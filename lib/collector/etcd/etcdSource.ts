import type { ClusterSettings } from '../../config/settings'
import type { GapKind } from '../../contract/history/kindIds'
import type { Clock } from '../../core/clock'
import { earlierScope } from '../../core/cluster/recordingScope'
import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import {
  connectMember,
  findCompactRevision,
  foreignCluster,
  type HeadObserver,
  historyTooLarge,
  isUnconfirmed,
  linearizableRead,
  type MajorityOptions,
  type MemberConnection,
  mostSpecific,
  RevisionCompactedError,
  readKeyspace,
  unconfirmedError,
  type WatchHold,
  type WatchItem,
  watchPermittedRanges,
} from '../../etcd'
import { scopeFilter } from '../../kubernetes'
import type { ClusterRef, Cursor, KeySpan, StoreWriter } from '../../store'
import type { ResyncPage } from '../ingest/storePage'
import { withContinuedGap } from '../recording/continuedEpoch'
import type { KeyspaceSnapshot, RecordSource } from '../recording/recordSource'
import { findDivergence } from './findDivergence'
import { firstReadPages } from './firstReadPages'
import { hasHistoryOf } from './hasHistoryOf'
import { identifyCluster } from './identifyCluster'
import { Membership } from './membership'
import { resumedPages } from './resumedPages'

export interface EtcdSourceOptions extends Pick<MajorityOptions, 'newestRevision' | 'hasDiverged'> {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'cursor' | 'lastChanged' | 'newest' | 'liveKeys'>
  /** Supplies the URLs of discovered members. Without it, only the configured endpoints are used. */
  readonly membership?: Membership
  readonly hold?: WatchHold
  readonly headObserver?: HeadObserver
  /** Returns the newest revision that a majority of members has reached, or null if it is unknown. */
  readonly headRevision: () => bigint | null
  readonly clock: Clock
}

interface ConnectOptions extends Pick<EtcdSourceOptions, 'settings' | 'clock'> {
  readonly clusterId: string
  readonly membership: Membership
  /** In the order in which they are tried. */
  readonly endpoints: readonly string[]
}

interface Skipped {
  readonly through: bigint
  readonly kind: GapKind
  readonly reason: string
}

const overtakenMessage =
  'etcd compacted its history before all keys were read. The read continues with the keys that are missing. ' +
  'If it does not end, record fewer keys with scope.include, or run etcdscope closer to the cluster.'

/** Records etcd directly, with range reads and watches. It needs only read permission. See lib/collector/README.md. */
export function createEtcdSource(options: EtcdSourceOptions): RecordSource {
  /** Set if the watches on all endpoints skipped revisions up to `through`. The keyspace is then read in full. */
  let omitted: { readonly epoch: number; readonly through: bigint } | null = null
  /** The last watched endpoint. It is tried first, because other members may have a different history than this one. */
  let lastEndpoint: string | null = null
  const { membership = new Membership(options.settings.endpoints), settings, writer, cluster } = options
  /** The epoch whose last read of the keyspace did not reach its end. */
  let interruptedEpoch: number | null = null

  async function* pagesAt(
    revision: bigint,
    cursor: Cursor,
    connectOptions: ConnectOptions,
  ): AsyncGenerator<ResyncPage> {
    const { connection } = await connectToHealthyMember(connectOptions)
    const stored = {
      liveKeys: async (span: KeySpan) => (await writer.liveKeys(cluster, cursor.epoch, [span])).flat(),
      isRecorded: scopeFilter(settings.scope ?? null, settings.kubernetesPrefixes),
    }
    const pages =
      interruptedEpoch === cursor.epoch
        ? resumedPages(connection, revision, stored)
        : cursor.revision === 0n
          ? firstReadPages(connection, revision, settings.kubernetesPrefixes)
          : readKeyspace(connection, { revision })
    interruptedEpoch = cursor.epoch
    try {
      for await (const page of pages) {
        if (page.nextKey === null) interruptedEpoch = null
        yield page
      }
    } catch (error) {
      throw error instanceof RevisionCompactedError ? new AppError(error.code, overtakenMessage) : error
    } finally {
      connection.close()
    }
  }

  return {
    async contact(signal) {
      const { clusterId, endpoints: responding } = await identifyCluster({ ...options, membership }, signal)
      membership.follow(clusterId)
      const preferred = [...responding.filter((endpoint) => endpoint === lastEndpoint), ...responding]
      const endpoints = [...new Set([...preferred, ...membership.endpoints])]
      const inOrder = { ...options, membership, clusterId, endpoints }
      const { connection, header } = await connectToHealthyMember(inOrder, options)
      connection.close()
      const connectOptions = { ...inOrder, endpoints: [...new Set([connection.endpoint, ...endpoints])] }
      return {
        clusterId: header.clusterId,
        headRevision: header.revision,
        async hasHistoryOf(cursor) {
          const member = await connectToHealthyMember(connectOptions)
          return hasHistoryOf(member.connection, member.header, cursor, options).finally(() =>
            member.connection.close(),
          )
        },
        async missed(cursor) {
          const { epoch, revision, resumesAfter = 0n } = cursor
          const through = omitted?.epoch === epoch ? omitted.through : 0n
          const skipped: Skipped =
            revision === 0n && resumesAfter > 0n && resumesAfter <= header.revision
              ? { through: resumesAfter, kind: 'earlier-scope', reason: earlierScope }
              : { through, kind: 'lost', reason: 'left out by every watch, though later ones came' }
          const found = await missedAfter(revision, skipped, connectOptions)
          return found && { ...withContinuedGap(found, cursor), pages: pagesAt(found.revision, cursor, connectOptions) }
        },
        canReplay: true,
        async *keysAt(cursor) {
          const { connection, header } = await connectToHealthyMember(connectOptions)
          const recorded = { epoch: cursor.epoch, through: cursor.revision }
          const divergence = await findDivergence(connection, header, recorded, options).finally(() =>
            connection.close(),
          )
          if (divergence !== null) throw new AppError('NOT_COVERED', divergence)
          yield* pagesAt(cursor.revision, cursor, connectOptions)
        },
        async *watch(cursor, signal) {
          for await (const item of watch(cursor, signal, connectOptions)) {
            if (item.kind === 'connection') lastEndpoint = item.endpoint
            if (item.kind === 'missing') omitted = { epoch: cursor.epoch, through: item.through }
            yield item
          }
        },
      }
    },
  }
}

/** Returns the revision at which to read the keyspace, if revisions were compacted, omitted by the watch, or too large to backfill. */
async function missedAfter(
  recorded: bigint,
  skipped: Skipped,
  options: ConnectOptions,
): Promise<Omit<KeyspaceSnapshot, 'pages'> | null> {
  const { connection } = await connectToHealthyMember(options)
  try {
    const compacted = await findCompactRevision(connection)
    const lost = compacted > recorded && (recorded > 0n || compacted > skipped.through) ? compacted : skipped.through
    const after = lost > recorded ? lost : recorded
    const tooLarge = await historyTooLarge(connection, options.settings, { after, compacted })
    const revision = tooLarge?.through ?? lost
    if (revision <= recorded) return null
    const gapKind = tooLarge === null && lost === skipped.through ? skipped.kind : 'lost'
    return { revision, gapKind, gapReason: gapReason() }

    function gapReason(): string {
      if (tooLarge !== null) {
        const size = `${(tooLarge.bytes / 1024 ** 3).toFixed(1)} GiB`
        return `not asked for, since etcd would have taken up to ${size} of history into its memory`
      }
      if (lost === skipped.through) return skipped.reason
      return recorded === 0n ? 'compacted before this record began' : 'compacted before the collector reconnected'
    }
  } finally {
    connection.close()
  }
}

/** How often to check whether delivered revisions have been stored. */
const cursorPollMs = 20

async function* watch(
  cursor: Cursor,
  signal: AbortSignal,
  options: EtcdSourceOptions & ConnectOptions,
): AsyncGenerator<WatchItem> {
  const { settings, cluster, writer, headRevision, newestRevision, hasDiverged, clock, membership } = options
  const [first] = options.endpoints
  // The first write to etcd has revision 2, so the history of an empty cluster is already complete.
  if (cursor.revision === 0n) yield { kind: 'progress', through: 1n }
  const abandoned = linkedAbort(signal)
  const items = watchPermittedRanges({
    settings,
    endpoints: () => membership.endpoints.toSorted((a, b) => Number(b === first) - Number(a === first)),
    isReplacedBy: async (clusterId) => (await identifyCluster(options, signal)).clusterId === clusterId,
    afterRevision: cursor.revision,
    expectedClusterId: cursor.etcdClusterId,
    clock,
    signal: abandoned.signal,
    headRevision,
    newestRevision,
    hasDiverged,
    hold: options.hold,
    heads: options.headObserver,
    async continues(connection, header, through, ended) {
      // Wait until `through` is stored or the watch ends. With one watch per prefix, `through` may never be stored.
      while (!ended.aborted && (await writer.cursor(cluster)).revision < through) await clock.sleep(cursorPollMs, ended)
      if (ended.aborted) return null
      try {
        return await findDivergence(connection, header, { through, epoch: cursor.epoch }, options)
      } catch (error) {
        if (!(error instanceof RevisionCompactedError)) throw error
        // Later revisions may be compacted too, so abandon the watch. The next connection determines what was missed.
        abandoned.abort()
        return null
      }
    },
  })
  try {
    yield* items
  } finally {
    abandoned.release()
  }
}

/** Connects to the first endpoint that has a quorum and, if `others` is given, has not diverged from the majority. */
async function connectToHealthyMember(options: ConnectOptions, others?: Omit<MajorityOptions, 'endpoints'>) {
  const { settings, clock, endpoints, clusterId } = options
  const failures: AppError[] = []
  for (const endpoint of endpoints) {
    const connection = pinnedTo(clusterId, connectMember(endpoint, settings, clock))
    try {
      const header = await linearizableRead(connection)
      const lacksConfirmation = others && (await isUnconfirmed(header, endpoint, { ...others, endpoints }))
      if (lacksConfirmation) throw unconfirmedError(header, endpoint)
      return { connection, header }
    } catch (error) {
      connection.close()
      if (!(error instanceof AppError)) throw error
      failures.push(error)
    }
  }
  throw mostSpecific(failures)
}

/** Checks the cluster ID of every read, because a load balancer can switch backends between two pages of keys. */
function pinnedTo(clusterId: string, connection: MemberConnection): MemberConnection {
  return {
    ...connection,
    async range(request, call) {
      const response = await connection.range(request, call)
      const found = response.header.clusterId
      if (found !== clusterId) throw foreignCluster(connection.endpoint, found, clusterId)
      return response
    },
  }
}
