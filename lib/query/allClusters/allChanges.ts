import { z } from 'zod'
import type { AnswerOf, ClusterChange, InputOf } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { authorsOf } from '../../history/audit/auditItem'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges } from '../../history/changes/findChanges'
import { positionBefore, precedes } from '../../history/changes/positions'
import { type FoundChange, valuesPerRequest } from '../../history/changes/searchEdits'
import { ofCluster } from '../../history/common/caveats'
import { changeItem } from '../../history/common/changeItem'
import { digits, readCursor, writeCursor } from '../../history/common/pageCursor'
import type { Scope } from '../../history/common/scope'
import type { ChangeFilter, ChangePosition, ChangeRow, ClusterRow } from '../../store/store'
import { readsChanges, searchStoppedAt } from '../caveats/readsChanges'
import { kindNames } from '../common/kinds'
import { isExpected, selectReadableClusters } from '../common/selectClusters'
import { resolvePrefix } from '../common/slashFallback'

/**
 * The cursor holds the time of the last listed change. It also holds a position for each cluster that has appeared in
 * the list. Other clusters continue from that time, so their newer writes do not appear on later pages.
 */
const cursorShape = z.tuple([
  z.number().int(),
  z.array(z.tuple([z.number().int(), z.number().int().min(0), digits, z.number().int().min(0)])),
])

/** The minimum number of changes per read from a cluster. The usual number is 2 × page size / number of clusters. */
const minBatchSize = 20

/** Merges the change logs of several clusters, newest first. The order within each cluster is preserved. */
export async function allChanges(scope: Scope, input: InputOf<'allChanges'>): Promise<AnswerOf<'allChanges'>> {
  const clusters = await selectReadableClusters(scope, input)
  const cursor = readCursor(input.cursor, 'all-changes', cursorShape)
  const positions = new Map(cursor?.[1].map(([id, epoch, revision, ordinal]) => [id, { epoch, revision, ordinal }]))
  const batchSize = Math.max(minBatchSize, Math.ceil((2 * input.limit) / Math.max(1, clusters.length)))
  const readSize = Math.min(batchSize, input.limit + 1)
  const logs: ChangeIterator[] = []
  const searches: ClusterSearch[] = []
  for (const cluster of clusters) {
    const prefix = await resolvePrefix(scope, cluster, input.prefix)
    const filter = await changeFilter(scope, cluster, { ...input, prefix })
    const position = positions.get(cluster.id)
    const after = position === undefined ? null : { ...position, revision: BigInt(position.revision) }
    const before = cursor === null || after !== null ? {} : { toMs: Math.min(cursor[0], filter.toMs ?? cursor[0]) }
    const search: ClusterSearch = { cluster, filter, after, rows: [] }
    searches.push(search)
    const read = async (from: ChangePosition | null) => {
      scope.signal?.throwIfAborted()
      const page = { order: 'desc', limit: readSize, after: from } as const
      const found = await findChanges(
        scope,
        cluster,
        { ...filter, ...before },
        page,
        input.values === 'false' ? 0 : valuesPerRequest / clusters.length,
      )
      search.rows.push(...found.rows)
      search.unsearched ??= found.unsearched
      return found.rows
    }
    logs.push(createChangeIterator(cluster, read, after, readSize))
  }
  const { rows, more } = await mergeNewestFirst(logs, input.limit)
  const last = rows.at(-1)
  for (const { cluster, filter, unsearched } of searches.filter(({ cluster }) => isExpected(cluster, input)))
    await ofCluster(scope, cluster.name, async (own) => {
      await readsChanges(own, cluster, filter, more ? last?.row.atMs : undefined)
      if (unsearched) searchStoppedAt(own, unsearched.atMs, 'desc')
    })
  const lastPositions = logs.flatMap(({ cluster, position }) =>
    position === null ? [] : [[cluster.id, ...partsOf(position)] as const],
  )
  return {
    items: await itemsOf(scope, rows),
    ...stoppedSearchOf(searches, rows),
    nextCursor: more && last !== undefined ? writeCursor('all-changes', [last.row.atMs, lastPositions]) : null,
  }
}

const partsOf = ({ epoch, revision, ordinal }: ChangePosition) => [epoch, String(revision), ordinal] as const

interface ClusterChangeRow {
  readonly cluster: ClusterRow
  readonly row: FoundChange
}

/** What one request has read of a cluster. */
interface ClusterSearch {
  readonly cluster: ClusterRow
  readonly filter: ChangeFilter
  readonly after: ChangePosition | null
  readonly rows: ChangeRow[]
  unsearched?: ChangeRow | undefined
}

/** The list is complete down to the newest change of any cluster whose value was not searched. */
function stoppedSearchOf(searches: readonly ClusterSearch[], listed: readonly ClusterChangeRow[]) {
  const untilMs = Math.max(...searches.map(({ unsearched }) => unsearched?.atMs ?? -1))
  if (untilMs < 0) return null
  const searched = new Set(
    searches.flatMap(({ rows, unsearched }) => rows.filter((row) => !unsearched || precedes(row, unsearched, 'desc'))),
  )
  const end = listed.findIndex(({ row }) => row.atMs < untilMs || !searched.has(row))
  const complete = new Set(listed.slice(0, end === -1 ? undefined : end).map(({ row }) => row))
  const positions = searches.flatMap(({ cluster, after, rows, unsearched }) => {
    const next = rows.find((row) => searched.has(row) && !complete.has(row)) ?? unsearched
    const position = next === undefined ? (rows.at(-1) ?? after) : positionBefore(next, 'desc')
    return position === null ? [] : [[cluster.id, ...partsOf(position)]]
  })
  const newestMs = Math.max(...searches.map(({ cluster }) => cluster.epochs.at(-1)?.lastMs ?? untilMs))
  const cursor = writeCursor('all-changes', [untilMs, positions])
  const search = { from: timeOf(newestMs), until: timeOf(untilMs), cursor, completeItems: complete.size }
  return { search }
}

interface ChangeIterator {
  readonly cluster: ClusterRow
  /** The position of the last row that was taken, or null if there is none. */
  readonly position: ChangePosition | null
  head(): Promise<ChangeRow | undefined>
  take(): void
}

function createChangeIterator(
  cluster: ClusterRow,
  read: (after: ChangePosition | null) => Promise<readonly ChangeRow[]>,
  after: ChangePosition | null,
  batchSize: number,
): ChangeIterator {
  let position = after
  let rows: readonly ChangeRow[] = []
  let at = 0
  let isExhausted = false
  return {
    cluster,
    get position() {
      return position
    },
    async head() {
      if (at >= rows.length && !isExhausted) {
        rows = await read(position)
        at = 0
        isExhausted = rows.length < batchSize
      }
      return rows[at]
    },
    take() {
      position = rows[at++] ?? position
    },
  }
}

/** A k-way merge by time. Ties go to the cluster that is listed first. */
async function mergeNewestFirst(
  logs: readonly ChangeIterator[],
  limit: number,
): Promise<{ rows: ClusterChangeRow[]; more: boolean }> {
  const heads: { readonly log: ChangeIterator; row: ChangeRow | undefined }[] = []
  for (const log of logs) heads.push({ log, row: await log.head() })
  const rows: ClusterChangeRow[] = []
  for (;;) {
    const newest = heads.reduce<(typeof heads)[number] | null>(
      (best, each) => (each.row !== undefined && (best?.row?.atMs ?? -1) < each.row.atMs ? each : best),
      null,
    )
    if (newest?.row === undefined) return { rows, more: false }
    if (rows.length >= limit) return { rows, more: true }
    rows.push({ cluster: newest.log.cluster, row: newest.row })
    newest.log.take()
    newest.row = await newest.log.head()
  }
}

async function itemsOf(scope: Scope, listed: readonly ClusterChangeRow[]): Promise<ClusterChange[]> {
  const items = new Map<ChangeRow, ClusterChange>()
  for (const cluster of new Set(listed.map((one) => one.cluster))) {
    const rows = listed.filter((one) => one.cluster === cluster).map(({ row }) => row)
    const kinds = await kindNames(scope, cluster)
    const byOf = await authorsOf(scope, cluster, rows)
    for (const row of rows)
      items.set(row, { cluster: cluster.name, ...changeItem(row, kinds, byOf(row)), match: row.match })
  }
  return listed.flatMap(({ row }) => items.get(row) ?? [])
}
