import { z } from 'zod'
import type { HealthCounts, InputOf, ResponseOf, StatusCounts, WorkloadHealth, WorkloadStatus } from '../../contract'
import { healthStatuses } from '../../core/cluster/healthRule'
import { ScopeError } from '../../core/errors'
import type { TrackedRow } from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { parseInstant, timeOf } from '../common/instant'
import { digits, readCursor, writeCursor } from '../common/pageCursor'
import { clusterOf, type Scope } from '../common/scope'
import { insightsAt } from './insightItems'
import { shownStatus, workloadItems } from './items'
import { withPodRejections } from './podRejections'
import { resolveTimedPoint } from './span'

/** Lists the workloads of a cluster at any point in history, unhealthy ones first. */

const positionShape = z.tuple([z.number().int().min(1), digits, z.number().int().min(0)])

export async function workloads(scope: Scope, input: InputOf<'workloads'>): Promise<ResponseOf<'workloads'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const position = readCursor(input.cursor, 'workloads', positionShape)
  // The cursor pins the revision, so that all pages are consistent.
  const at = position === null ? input.at : position[1]
  const point = await resolveTimedPoint(scope, cluster, at, { epoch: position === null ? input.epoch : position[0] })
  const { epoch, revision, atMs } = point
  const role = input.kind?.join().toLowerCase() === 'node' ? 'node' : 'workload'
  const tracked = await scope.reader.trackedAt(cluster, epoch, revision, role)
  const all = (await withPodRejections(scope.reader, cluster, point, tracked)).map((row) => ({
    row,
    status: shownStatus(row.step.status),
    hasInsight: insightsAt(row.step.insights, atMs).length > 0,
  }))
  const scoped = all.filter(
    ({ row }) => isOfKind(row, input.kind) && isInNamespaces(row, input.namespace) && matchesText(row, atMs, input.q),
  )
  const wanted = statusesOf(input.status)
  const healths = healthsOf(input.health)
  const found = scoped
    .filter(({ status }) => wanted === null || wanted.has(status))
    .filter(({ row, hasInsight }) => healths.includes(row.step.health) && (input.insight === undefined || hasInsight))
    .sort((a, b) => rank(a.row) - rank(b.row) || Number(b.hasInsight) - Number(a.hasInsight) || byName(a.row, b.row))
  const first = position?.[2] ?? 0
  const page = found.slice(first, first + input.limit).map(({ row }) => row)
  const fromMs = input.from === undefined ? null : parseInstant(input.from, scope.nowMs, 'from')
  const stepsFrom = fromMs === null ? null : ((await scope.reader.revisionAt(cluster, epoch, fromMs)) ?? 0n)
  const more = first + input.limit < found.length
  return {
    revision: String(revision),
    at: timeOf(atMs),
    counts: countsOf(scoped.map(({ status }) => status)),
    healthCounts: healthCountsOf(scoped.map(({ row }) => row.step.health)),
    withInsight: scoped.filter(({ hasInsight }) => hasInsight).length,
    derivedThrough: String((await scope.reader.derivedThrough(cluster, epoch)) ?? 0n),
    items: await workloadItems(scope, cluster, point, page, stepsFrom),
    nextCursor: more ? writeCursor('workloads', [epoch, String(revision), first + input.limit]) : null,
  }
}

/** The current counts by status and by health. Null before anything is recorded. */
export async function workloadCounts(scope: Scope, cluster: ClusterRow) {
  const newest = cluster.epochs.at(-1)
  if (newest === undefined || newest.storedRevision < 1n) return null
  const rows = await scope.reader.trackedAt(cluster, newest.epoch, newest.storedRevision, 'workload')
  return {
    byStatus: countsOf(rows.map(({ step }) => shownStatus(step.status))),
    byHealth: healthCountsOf(rows.map(({ step }) => step.health)),
  }
}

function isOfKind({ kind, group }: TrackedRow, kinds: readonly string[] | undefined): boolean {
  if (kinds === undefined) return true
  const [bare, full] = [kind.toLowerCase(), `${kind}.${group}`.toLowerCase()]
  return kinds.some((wanted) => wanted.toLowerCase() === bare || wanted.toLowerCase() === full)
}

function isInNamespaces({ namespace }: TrackedRow, namespaces: readonly string[] | undefined): boolean {
  if (namespaces === undefined) return true
  const own = namespace ?? ''
  const wanted = namespaces.filter((one) => !one.startsWith('-'))
  if (namespaces.includes(`-${own}`)) return false
  return wanted.length === 0 || wanted.includes(own)
}

function matchesText({ kind, namespace, name, step }: TrackedRow, atMs: number, q: string | undefined): boolean {
  if (q === undefined || q === '') return true
  const insightTexts = insightsAt(step.insights, atMs).flatMap((one) => [one.kind, one.detail])
  const values = [kind, namespace, name, step.reason, step.healthReason, ...insightTexts]
  const wanted = q.toLowerCase()
  return values.some((value) => value?.toLowerCase().includes(wanted))
}

const statuses: readonly WorkloadStatus[] = ['Current', 'InProgress', 'Failed', 'Terminating', 'Unknown']

/** Returns null to match all statuses. Throws BAD_REQUEST for an unknown one. */
function statusesOf(values: readonly string[] | undefined): ReadonlySet<WorkloadStatus> | null {
  if (values === undefined || values.length === 0) return null
  return new Set(
    values.flatMap((value) => {
      if (value.toLowerCase() === 'notcurrent') return statuses.filter((status) => status !== 'Current')
      const known = statuses.find((status) => status.toLowerCase() === value.toLowerCase())
      if (known !== undefined) return [known]
      const names = [...statuses, 'notCurrent'].join(', ')
      throw new ScopeError('BAD_REQUEST', `status: ${JSON.stringify(value)} is not valid. Use one of ${names}.`, {
        subject: 'status',
      })
    }),
  )
}

function healthsOf(values: readonly string[] = []): readonly WorkloadHealth[] {
  if (values.length === 0) return healthStatuses
  return values.map((value) => {
    const known = healthStatuses.find((health) => health.toLowerCase() === value.trim().toLowerCase())
    if (known !== undefined) return known
    const message = `health: ${JSON.stringify(value)} is not valid. Use one of ${healthStatuses.join(', ')}.`
    throw new ScopeError('BAD_REQUEST', message, { subject: 'health' })
  })
}

const ranks: Readonly<Record<WorkloadHealth, number>> = {
  Degraded: 0,
  Progressing: 1,
  Unknown: 2,
  Suspended: 3,
  Healthy: 4,
}
const rank = ({ step }: TrackedRow) => ranks[step.health]

function byName(a: TrackedRow, b: TrackedRow): number {
  return order(a.namespace ?? '', b.namespace ?? '') || order(a.name ?? '', b.name ?? '') || order(a.kind, b.kind)
}

const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0)

export function countsOf(found: readonly WorkloadStatus[]): StatusCounts {
  const counts = { total: found.length, Current: 0, InProgress: 0, Failed: 0, Terminating: 0, Unknown: 0 }
  for (const status of found) counts[status]++
  return counts
}

export function healthCountsOf(found: readonly WorkloadHealth[]): HealthCounts {
  const counts = { total: found.length, Healthy: 0, Progressing: 0, Degraded: 0, Suspended: 0, Unknown: 0 }
  for (const health of found) counts[health]++
  return counts
}
