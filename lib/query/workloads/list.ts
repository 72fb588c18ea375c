import { z } from 'zod'
import type { AnswerOf, InputOf, WorkloadHealth, WorkloadStatus } from '../../contract'
import { inputOfKinds } from '../../contract/plain'
import { healthStatuses } from '../../core/cluster/healthRule'
import { workloadSorts } from '../../core/cluster/workloadOrder'
import { badRequest } from '../../core/errors'
import { minBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import { parseInstant, timeOf } from '../../core/time/instant'
import { plural } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { digits, readCursor, writeCursor } from '../../history/common/pageCursor'
import { cacheFor } from '../../history/common/readerCache'
import { clusterOf, type Scope } from '../../history/common/scope'
import { addInsights, allAddedInsights } from '../../history/workloads/addedInsights'
import { knownUntil } from '../../history/workloads/deadlines'
import { failedRunsUntil, rememberedAt } from '../../history/workloads/seriesFailures'
import { resolveTimedPoint } from '../../history/workloads/span'
import type { FailedRun, TrackedQuery } from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { readsState } from '../caveats/reads'
import { readsDerived, workloadKeys } from '../caveats/readsWorkloads'
import { workloadItems } from './items'
import { labelsAndImages } from './labelsAndImages'
import { searchedPage, type WorkloadSearch } from './search'

/** Lists the workloads of a cluster at any point in history, unhealthy ones first. */

const positionShape = z.tuple([
  z.number().int().min(1),
  digits,
  z.number().int().min(0),
  z.number().min(0).max(1e14).optional(),
])

export async function workloads(scope: Scope, input: InputOf<'workloads'>): Promise<AnswerOf<'workloads'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const position = readCursor(input.cursor, 'workloads', positionShape)
  const offset = position?.[2] ?? input.offset ?? 0
  const selection: Selection = {
    // The cursor pins the revision and the time, so that all pages are consistent.
    at: position === null ? input.at : position[1],
    atMs: position?.[3],
    epoch: position === null ? input.epoch : position[0],
    role: input.kind?.join().toLowerCase() === 'node' ? 'node' : 'workload',
    query: { ...filtersOf(input), offset, limit: input.limit },
    search: input,
  }
  const early = await provisionalList(scope, cluster, selection, position !== null)
  const { point, page, derivedThrough, failures } = early ?? (await derivedList(scope, cluster, selection))
  const { epoch, revision, atMs } = point
  const { rows, counts, healthCounts, sectionCounts, insightCounts } = page
  const asked = { point: { ...point, at: input.at }, input: inputOfKinds(input.kind?.join()) }
  await readsState(
    scope,
    cluster,
    selection.role === 'node' ? { resources: ['nodes', 'minions'] } : workloadKeys(input.namespace),
    asked,
  )
  readsDerived(scope, derivedThrough, revision)
  if (page.unsearched)
    addCaveat(scope, 'limit', `The labels and images of ${plural(page.unsearched, 'workload')} were not searched.`)
  const total = Object.values(sectionCounts).reduce((sum, count) => sum + count)
  const fromMs = input.from === undefined ? null : parseInstant(input.from, scope.nowMs, 'from')
  const stepsFrom =
    fromMs === null
      ? null
      : {
          revision: (await scope.reader.revisionAt(cluster, epoch, fromMs, 'workloads')) ?? 0n,
          atMs: fromMs,
          isBrief: input.detail === 'brief',
        }
  const end = offset + input.limit
  const items = await workloadItems(scope, cluster, point, rows, stepsFrom, { counts: page.runCounts, failures })
  return {
    revision: String(revision),
    at: timeOf(atMs),
    total,
    sectionCounts,
    counts,
    healthCounts,
    withInsight: insightCounts.total,
    insightCounts: insightCounts.byKind,
    derivedThrough: String(derivedThrough),
    items: early ? items.map((item) => ({ ...item, healthSinceIsBound: true })) : items,
    nextCursor: end < total ? writeCursor('workloads', [epoch, String(revision), end, atMs]) : null,
  }
}

interface Selection {
  readonly at: string
  readonly atMs: number | undefined
  readonly epoch: number | undefined
  readonly role: 'node' | 'workload'
  readonly query: Omit<TrackedQuery, 'atMs'>
  readonly search: WorkloadSearch
}

async function derivedList(scope: Scope, cluster: ClusterRow, { at, role, query, search, ...wanted }: Selection) {
  const resolved = await resolveTimedPoint(scope, cluster, at, { epoch: wanted.epoch })
  const point = { ...resolved, atMs: wanted.atMs ?? resolved.atMs }
  const { epoch, revision, atMs } = point
  // The derivation can commit between two batches of the scan, but it does not change the rows up to its cursor.
  const derivedThrough = (await scope.reader.derivedThrough(cluster, epoch)) ?? 0n
  const scanned = derivedThrough === 0n ? revision : minBigInt(revision, derivedThrough)
  const addedInsights = role === 'node' ? new Map() : await allAddedInsights(scope.reader, cluster, point)
  const knownUntilMs = await knownUntil(scope.reader, cluster, point)
  const isGrouped = query.groupsRuns && query.keys === undefined && role === 'workload'
  const failures = isGrouped ? await failedRunsUntil(scope.reader, cluster, { ...point, revision: scanned }) : []
  const judged = { ...query, atMs, knownUntilMs, addedInsights, rememberedFailures: rememberedAt(failures, atMs) }
  const page = await searchedPage(
    search,
    (more) => scope.reader.trackedPage(cluster, epoch, scanned, role, { ...judged, ...more }),
    async () => {
      const filter = { namespaces: query.namespaces, keys: query.keys }
      const versions = await scope.reader.trackedVersions(cluster, epoch, scanned, role, filter)
      return labelsAndImages(scope, cluster, epoch, versions)
    },
  )
  return { point, derivedThrough, failures, page: { ...page, rows: addInsights(page.rows, addedInsights) } }
}

/** Lists the present workloads from their own status until the first read is derived (ADR 0006). Otherwise null. */
async function provisionalList(scope: Scope, cluster: ClusterRow, selection: Selection, isContinued: boolean) {
  const { at, role, query, search } = selection
  const epoch = cluster.epochs.at(-1)?.epoch
  if (epoch === undefined || role === 'node' || (selection.epoch ?? epoch) !== epoch) return null
  if ((at !== 'now' && !isContinued) || (await scope.reader.derivedThrough(cluster, epoch))) return null
  const read = (more: Partial<TrackedQuery>) =>
    scope.reader.provisionalPage(cluster, epoch, { ...query, atMs: scope.nowMs, ...more })
  const empty = await read({ keys: [] })
  if (empty === null) return null
  // The objects of a first read cannot be read yet, so they all count as unsearched.
  const page = await searchedPage(
    search,
    async (more) => (await read(more)) ?? empty,
    async () => new Map(),
  )
  // The provisional rows are deleted when the first read is derived, which can happen between two reads.
  if (await scope.reader.derivedThrough(cluster, epoch)) return null
  const point = { epoch, revision: empty.revision, atMs: empty.atMs, uncovered: null }
  return { point, page, derivedThrough: 0n, failures: [] as FailedRun[] }
}

const cachedCounts = cacheFor<Awaited<ReturnType<Scope['reader']['trackedPage']>>>(60_000)

/** The current counts by status and by health. Null until workload state is derived for the epoch's initial keys. */
export async function workloadCounts(scope: Scope, cluster: ClusterRow, changeCounter: number | undefined) {
  const newest = cluster.epochs.at(-1)
  const derivedThrough = newest && (await scope.reader.derivedThrough(cluster, newest.epoch))
  if (newest === undefined || !derivedThrough) return null
  const point = { epoch: newest.epoch, revision: newest.storedRevision, atMs: scope.nowMs }
  const query = { atMs: scope.nowMs, groupsRuns: true, offset: 0, limit: 0 }
  const page = await cachedCounts(scope.reader, cluster, `${newest.epoch} ${changeCounter}`, scope.nowMs, async () => {
    const knownUntilMs = await knownUntil(scope.reader, cluster, point)
    const failures = await failedRunsUntil(scope.reader, cluster, { ...point, revision: derivedThrough })
    const judged = { ...query, knownUntilMs, rememberedFailures: rememberedAt(failures, scope.nowMs) }
    return scope.reader.trackedPage(cluster, newest.epoch, derivedThrough, 'workload', judged)
  })
  return { byStatus: page.counts, byHealth: page.healthCounts }
}

function filtersOf(input: InputOf<'workloads'>) {
  const { kind, namespace = [], key, q, status, health, insight, sort, runs, series } = input
  const included = namespace.filter((one) => !one.startsWith('-'))
  const by = workloadSorts.find((one) => one === sort?.replace(/^-/, ''))
  return {
    kinds: kind?.map((one) => one.toLowerCase()),
    namespaces: included.length === 0 ? undefined : included,
    notNamespaces: namespace.filter((one) => one.startsWith('-')).map((one) => one.slice(1)),
    keys: key === undefined ? undefined : [bytesOfText(key)],
    text: q?.toLowerCase() || undefined,
    statuses: statusesOf(status),
    healths: healthsOf(health),
    withInsight: insight !== undefined,
    groupsRuns: runs === 'grouped' && series === undefined && key === undefined,
    series,
    sort: by && { by, descending: by !== sort },
  } satisfies Partial<TrackedQuery>
}

const statuses: readonly WorkloadStatus[] = ['Current', 'InProgress', 'Failed', 'Terminating', 'Unknown']

function statusesOf(values: readonly string[] = []): readonly WorkloadStatus[] {
  if (values.length === 0) return statuses
  return values.flatMap((value) => {
    if (value.toLowerCase() === 'notcurrent') return statuses.filter((status) => status !== 'Current')
    const known = statuses.find((status) => status.toLowerCase() === value.toLowerCase())
    if (known !== undefined) return [known]
    const names = [...statuses, 'notCurrent'].join(', ')
    throw badRequest('status', `status: ${JSON.stringify(value)} is not valid. Use one of ${names}.`)
  })
}

function healthsOf(values: readonly string[] = []): readonly WorkloadHealth[] {
  if (values.length === 0) return healthStatuses
  return values.map((value) => {
    const known = healthStatuses.find((health) => health.toLowerCase() === value.trim().toLowerCase())
    if (known !== undefined) return known
    const message = `health: ${JSON.stringify(value)} is not valid. Use one of ${healthStatuses.join(', ')}.`
    throw badRequest('health', message)
  })
}
