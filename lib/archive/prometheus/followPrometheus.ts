import type { PrometheusContext, PrometheusSource } from '../../collector'
import { withLines } from '../../collector/logs/readLines'
import { noMetricsMessage, type PrometheusCursor, type PrometheusStatus, prometheusCursor } from '../../contract'
import { AppError, errorMessage } from '../../core/errors'
import { nextTick } from '../../core/time/scheduler'
import type { RoleReport } from '../../members/scrapedChanges'
import type { AsyncReader } from '../../store'
import { type Period, queryClient } from './client'
import { histogramProblem } from './histograms'
import { knownMembers } from './knownMembers'
import { maxLagMs, type PeriodData, type Progress, readPeriod } from './readPeriod'
import { type ClusterIdentity, findTargets, intervalsOf, newestScrapeMs, noTargetsMessage } from './targets'

/**
 * Copies from Prometheus the data that etcdscope did not record itself (ADR 0041). It backfills the past, newest first.
 * It also polls for new host metrics, and for the metrics of members that etcdscope cannot scrape.
 */

/**
 * Reading stays this far behind the current time. A sample's timestamp is the start of its scrape, so the sample can
 * appear in Prometheus up to one scrape timeout later.
 */
const settleMs = 15_000
const pollMs = 10_000
/** A delay of up to this much is usual for remote write. A longer one is reported. */
const usualDelayMs = 60_000
/** The longest period that is backfilled at once. The store keeps this much of a series in one storage page. */
const periodMs = 2 * 3_600_000
/** After an outage, at most this much is copied, because the store keeps raw samples for only a day. */
const maxCatchUpMs = 12 * 3_600_000
/** Samples older than this go through `importSamples`, because the store may already have computed their rollups. */
const rolledUpAfterMs = 45_000
const scrapesPerWrite = 120
const memberMetric = 'etcd_server_has_leader'
const quotaMetric = 'etcd_server_quota_backend_bytes'
const unscrapedMessage = 'Prometheus has no recent samples of them, although their peers are connected to them.'
const operation = 'failed to read from Prometheus'

const isoOf = (ms: number) => new Date(ms).toISOString()

export function followPrometheus(reader: AsyncReader, context: PrometheusContext): PrometheusSource {
  const { settings, cluster, writer, clock, signal, log, failureLog, members } = context
  const { url, match, headers, backfillMs } = settings
  const query = queryClient(settings, signal)
  const source = JSON.stringify([url, match, headers])
  const runningSinceMs = clock.nowMs()
  const stored = prometheusCursor.safeParse(context.storedCursor).data
  let cursor = stored?.source === source ? stored : undefined
  let error: string | null = null
  let targets: PeriodData['targets'] = []
  let missingHistograms: PeriodData['missingHistograms'] = []
  const quotaBytes = new Map<string, number>()
  const lastScrapedMs = new Map<string, number>()
  let lastScrapes: Progress['lastScrapes'] = new Map()
  let baselines = lastScrapes
  let readMs = 0
  let firstLeader: RoleReport | null = null

  /** Returns when etcdscope last scraped the member, or `runningSinceMs` if there has been no scrape yet. */
  function scrapedUntilMs(memberId: string, { startedMs }: PrometheusCursor): number {
    if (members === null) return startedMs - 1
    // The time is remembered, because the scraper forgets a member as soon as it is removed.
    const atMs = members.scrapedMs(memberId) ?? lastScrapedMs.get(memberId) ?? runningSinceMs
    lastScrapedMs.set(memberId, atMs)
    return atMs
  }
  const goalOf = ({ startedMs }: PrometheusCursor) => startedMs - backfillMs
  const overdueMsAt = (atMs: number) => atMs - usualDelayMs - 2 * Math.max(...intervalsOf(targets))

  /** Returns undefined until the members have been polled once, because the backfill extends up to that poll. */
  async function newCursor(): Promise<PrometheusCursor | undefined> {
    const states = await reader.memberStates(cluster, 0, clock.nowMs())
    if (members !== null && states.length === 0) return undefined
    const startedMs = members === null ? runningSinceMs : clock.nowMs()
    const firstStateMs = states.reduce((first, { fromMs }) => Math.min(first, fromMs), startedMs)
    const firstMetricMs = Math.min(runningSinceMs, (await writer.firstSampleMs(cluster, memberMetric)) ?? startedMs)
    const atMs = startedMs - Math.min(settleMs, backfillMs)
    return { source, startedMs, fromMs: atMs, toMs: atMs, oldestSampleMs: null, firstStateMs, firstMetricMs }
  }

  async function firstLeaderOf({ firstStateMs }: PrometheusCursor): Promise<RoleReport | null> {
    const states = await reader.memberStates(cluster, firstStateMs, firstStateMs)
    const first = states.find(({ state, term }) => state === 'leader' && term !== null)
    if (first === undefined) return null
    const member = { id: first.memberId, name: first.name }
    return { member, atMs: firstStateMs - 1, state: 'leader', changesSeen: Number.NaN }
  }

  async function copy(known: PrometheusCursor, identity: ClusterIdentity, period: Period, live: Progress | null) {
    const data = await readPeriod(query, {
      identity,
      period,
      live,
      baselines,
      firstLeader,
      named: context.namedMetrics(),
      withLines: async (some, span) => (await withLines(some, reader, cluster, span)).members,
      lacksStates: (atMs) => atMs < known.firstStateMs || (members === null && atMs >= known.startedMs),
      lacksMetrics: (id, fromMs, toMs) =>
        toMs < known.firstMetricMs || (members === null ? toMs : fromMs) > scrapedUntilMs(id, known),
    })
    const lists = data.samples.filter((list) => list.length > 0)
    const range = { fromMs: Math.min(...lists.flatMap(([first]) => first?.atMs ?? [])), toMs: data.period.toMs }
    const isHistory = range.fromMs < known.startedMs
    if (isHistory) await writer.keepRawSamples(cluster, Math.min(range.toMs, known.startedMs))
    if (range.fromMs > clock.nowMs() - rolledUpAfterMs) {
      for (const { atMs, samples } of lists.flat()) await writer.writeSamples(cluster, atMs, samples)
    } else {
      for (const list of lists) {
        for (let first = 0; first < list.length; first += scrapesPerWrite) {
          signal.throwIfAborted()
          await writer.importSamples(cluster, list.slice(first, first + scrapesPerWrite))
        }
      }
      await writer.finishMetricImport(cluster, range)
    }
    if (data.states.length > 0) await writer.importMemberStates(cluster, null, data.states)
    for (const change of data.leaderChanges) await writer.recordLeaderChange(cluster, change)
    if (data.period.fromMs <= known.fromMs) baselines = data.baselines
    const oldestSampleMs = isHistory
      ? Math.min(range.fromMs, known.oldestSampleMs ?? range.fromMs)
      : known.oldestSampleMs
    return { ...data, oldestSampleMs }
  }

  /** Throws if samples are overdue for the whole cluster, or for a member that depends on them. */
  function checkDelivery({ copiedMs = {} }: PrometheusCursor, identity: ClusterIdentity, dueMs: number): void {
    if (targets.length === 0) throw new AppError('NOT_FOUND', noTargetsMessage(identity))
    const overdueMs = overdueMsAt(dueMs)
    const late = (identity.members ?? targets).filter(({ id }) => (copiedMs[id] ?? newestScrapeMs(targets)) < overdueMs)
    if (late.length === 0) return
    const names = [...new Set(late.map(({ name }) => name))].join(', ')
    const advice = 'Check its scrapes and remote write. The metrics have a gap unless the samples arrive later'
    throw new AppError('NOT_FOUND', `Prometheus has no recent samples of ${names}. ${advice}.`)
  }

  /** Reads the newest samples if they are due, and one period of the backfill. Returns true if more remains to read. */
  async function step(): Promise<boolean> {
    // This call starts loading the alert rules in the background, so that the loading begins before the first read.
    context.namedMetrics()
    const current = members?.view()?.members ?? null
    if (members !== null && !current?.length) return false
    const identity = { match, members: current }
    cursor ??= await newCursor()
    if (cursor === undefined) return false
    firstLeader ??= await firstLeaderOf(cursor)
    // Save the status first: the alert engine must know where live recording began before it sees backfilled data.
    if (cursor.oldestSampleMs === null) await context.saveStatus()

    const dueMs = clock.nowMs() - settleMs
    if (cursor.copiedMs === undefined && cursor.fromMs === cursor.toMs) {
      // The backfill reads each period once, so it must end before the samples that are still on their way.
      const recent = await findTargets(query, identity, { fromMs: cursor.toMs - periodMs, toMs: cursor.toMs })
      const atMs = Math.max(
        Math.min(cursor.toMs, goalOf(cursor) + 1),
        cursor.toMs - periodMs,
        newestScrapeMs(recent) - maxLagMs,
      )
      cursor = { ...cursor, fromMs: atMs, toMs: atMs, copiedMs: {} }
    }
    let isBehind = false
    if (dueMs - readMs >= pollMs / 2) {
      const fromMs = Math.max(cursor.toMs, dueMs - maxCatchUpMs)
      const live = { copiedMs: cursor.copiedMs ?? {}, lastScrapes }
      const data = await copy(cursor, identity, { fromMs, toMs: Math.max(fromMs, dueMs) }, live)
      // A member that is missing from one response keeps its progress.
      const ahead = Object.entries(live.copiedMs).filter(([, atMs]) => atMs > data.settledMs)
      const copiedMs = { ...Object.fromEntries(ahead), ...data.copiedMs }
      cursor = { ...cursor, toMs: data.settledMs, copiedMs, oldestSampleMs: data.oldestSampleMs }
      isBehind = data.period.toMs < dueMs && data.settledMs > fromMs
      if (!isBehind) readMs = dueMs
      ;({ targets, lastScrapes, missingHistograms } = data)
      const scrapedMs = newestScrapeMs(targets)
      if (scrapedMs > (cursor.newest?.scrapedMs ?? 0)) {
        const names = [...new Set(targets.map(({ name }) => name))]
        cursor = { ...cursor, newest: { scrapedMs, readMs: clock.nowMs(), members: names } }
      }
      if (members === null && !isBehind)
        cursor = { ...cursor, members: knownMembers(cursor.members ?? [], data, overdueMsAt(scrapedMs)) }
      for (const { metric, labels, value } of data.samples.flatMap((list) => list.at(-1)?.samples ?? [])) {
        if (metric === quotaMetric && value > 0) quotaBytes.set(labels.member_id ?? '', value)
      }
    }
    const goalMs = goalOf(cursor)
    if (cursor.fromMs > goalMs && !isBehind) {
      const fromMs = Math.max(goalMs, Math.floor((cursor.fromMs - 1) / periodMs) * periodMs)
      const { period, oldestSampleMs } = await copy(cursor, identity, { fromMs, toMs: cursor.fromMs }, null)
      cursor = { ...cursor, fromMs: period.fromMs, oldestSampleMs }
      const found = oldestSampleMs === null ? 'no earlier samples' : `samples from ${isoOf(oldestSampleMs)} onward`
      if (period.fromMs <= goalMs) log(`the backfill from Prometheus is complete, and found ${found}`)
    }
    if (cursor.fromMs > goalMs || isBehind) return true
    checkDelivery(cursor, identity, dueMs)
    return false
  }

  async function run(): Promise<void> {
    while (!signal.aborted) {
      const fromMs = clock.nowMs()
      let hasMore = false
      try {
        hasMore = await step()
        error = null
        failureLog.succeeded(operation)
      } catch (cause) {
        if (signal.aborted) return
        error = errorMessage(cause)
        failureLog.failed(operation, cause)
      }
      // Pausing for as long as the step took limits the load on Prometheus and on the database.
      if (hasMore) await clock.sleep(Math.min(pollMs, clock.nowMs() - fromMs), signal)
      else await nextTick(clock, cursor === undefined ? 1_000 : pollMs, signal)
    }
  }

  function statusOf(known: PrometheusCursor): PrometheusStatus {
    const goalMs = Math.min(goalOf(known), known.fromMs)
    return {
      url,
      error,
      backfill: {
        from: isoOf(goalMs),
        to: isoOf(known.startedMs),
        reached: isoOf(known.fromMs),
        oldestSample: known.oldestSampleMs === null ? null : isoOf(known.oldestSampleMs),
      },
      recordedSince: isoOf(known.firstStateMs),
      members: targets.map(({ id, name, instance, host, scrapesMs }) => {
        const isScraped = members !== null && (scrapesMs.at(-1) ?? 0) <= scrapedUntilMs(id, known)
        return { id, name, instance, host, isScraped }
      }),
    }
  }

  return {
    stopped: run(),
    lostSight() {
      const newest = cursor?.newest
      if (members !== null || newest === undefined) return null
      const lost = cursor?.members?.flatMap(({ name, isUnobserved }) => (isUnobserved ? name : [])) ?? []
      if (clock.nowMs() - newest.readMs <= usualDelayMs + Math.max(...intervalsOf(targets)))
        return lost.length === 0 ? null : { members: lost, cause: unscrapedMessage }
      const all = [...new Set([...newest.members, ...lost])]
      return { members: all, cause: error ?? noTargetsMessage({ match, members }) }
    },
    complete(snapshot) {
      if (cursor === undefined) return snapshot
      const prometheus = statusOf(cursor)
      const problem = histogramProblem(missingHistograms)
      const isReplacing = error === null && prometheus.members.some(({ isScraped }) => !isScraped)
      return {
        ...snapshot,
        prometheus,
        prometheusCursor: cursor,
        members: snapshot.members.map((one) => ({
          ...one,
          quotaBytes: one.quotaBytes ?? quotaBytes.get(one.id) ?? null,
        })),
        restrictions: [
          ...snapshot.restrictions.filter(({ what }) => !isReplacing || !what.startsWith(noMetricsMessage)),
          ...(problem ? [{ what: `${problem.what}. ${problem.fix}`, remedy: null }] : []),
        ],
      }
    },
  }
}
