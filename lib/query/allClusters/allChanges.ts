import { z } from 'zod'
import type { ClusterChange, InputOf, ResponseOf } from '../../contract'
import type { ChangeFilter, ChangePosition, ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeFilter } from '../changes/changes'
import { changeItem } from '../common/changeItem'
import { prefixIn } from '../common/eitherSlash'
import { kindNames } from '../common/kinds'
import { digits, readCursor, writeCursor } from '../common/pageCursor'
import type { Scope } from '../common/scope'
import { thinnedSince } from '../common/thinned'
import { clustersAsked } from './clustersAsked'

/**
 * The time of the previous page's last change, and the position in each cluster that has contributed a change. Other
 * clusters continue from that time, because anything they have written since is newer than this page.
 */
const cursorShape = z.tuple([
  z.number().int(),
  z.array(z.tuple([z.number().int(), z.number().int().min(0), digits, z.number().int().min(0)])),
])

/** The minimum batch size per cluster. Above it, each cluster reads twice its even share of a page. */
const fewestRead = 20

/** Merges the change logs of several clusters, newest first. The order within each cluster is preserved. */
export async function allChanges(scope: Scope, input: InputOf<'allChanges'>): Promise<ResponseOf<'allChanges'>> {
  const clusters = await clustersAsked(scope, input)
  const cursor = readCursor(input.cursor, 'all-changes', cursorShape)
  const places = new Map(cursor?.[1].map(([id, epoch, revision, ordinal]) => [id, { epoch, revision, ordinal }]))
  const share = Math.max(fewestRead, Math.ceil((2 * input.limit) / Math.max(1, clusters.length)))
  const logs: Log[] = []
  const thinned: ResponseOf<'allChanges'>['thinned'] = []
  for (const cluster of clusters) {
    const asked = await changeFilter(scope, cluster, { ...input, prefix: await prefixIn(scope, cluster, input.prefix) })
    const place = places.get(cluster.id)
    const after = place === undefined ? null : { ...place, revision: BigInt(place.revision) }
    const before = cursor === null || after !== null ? {} : { toMs: Math.min(cursor[0], asked.toMs ?? cursor[0]) }
    logs.push(createLog(scope, cluster, { ...asked, ...before }, after, Math.min(share, input.limit + 1)))
    thinned.push(...(await thinnedSince(scope, cluster, asked)).map((each) => ({ ...each, cluster: cluster.name })))
  }
  const { rows, more } = await merged(logs, input.limit)
  const last = rows.at(-1)
  const ended = logs.flatMap(({ cluster, place }) => (place === null ? [] : [[cluster.id, ...partsOf(place)] as const]))
  return {
    items: await itemsOf(scope, rows),
    thinned,
    nextCursor: more && last !== undefined ? writeCursor('all-changes', [last.row.atMs, ended]) : null,
  }
}

const partsOf = ({ epoch, revision, ordinal }: ChangePosition) => [epoch, String(revision), ordinal] as const

interface Listed {
  readonly cluster: ClusterRow
  readonly row: ChangeRow
}

interface Log {
  readonly cluster: ClusterRow
  /** The position of the last row that was taken, or null if there is none. */
  readonly place: ChangePosition | null
  head(): Promise<ChangeRow | undefined>
  take(): void
}

function createLog(
  scope: Scope,
  cluster: ClusterRow,
  filter: ChangeFilter,
  after: ChangePosition | null,
  step: number,
): Log {
  let place = after
  let rows: readonly ChangeRow[] = []
  let at = 0
  let ended = false
  return {
    cluster,
    get place() {
      return place
    },
    async head() {
      if (at >= rows.length && !ended) {
        scope.signal?.throwIfAborted()
        rows = await scope.reader.changes(cluster, filter, { order: 'desc', limit: step, after: place })
        at = 0
        ended = rows.length < step
      }
      return rows[at]
    },
    take() {
      place = rows[at++] ?? place
    },
  }
}

/** A k-way merge by time. Ties go to the cluster that is listed first. */
async function merged(logs: readonly Log[], limit: number): Promise<{ rows: Listed[]; more: boolean }> {
  const heads: { readonly log: Log; row: ChangeRow | undefined }[] = []
  for (const log of logs) heads.push({ log, row: await log.head() })
  const rows: Listed[] = []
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

async function itemsOf(scope: Scope, listed: readonly Listed[]): Promise<ClusterChange[]> {
  const items = new Map<ChangeRow, ClusterChange>()
  for (const cluster of new Set(listed.map((one) => one.cluster))) {
    const rows = listed.filter((one) => one.cluster === cluster).map(({ row }) => row)
    const kinds = await kindNames(scope, cluster)
    const byOf = await authorsOf(scope, cluster, rows)
    for (const row of rows) items.set(row, { cluster: cluster.name, ...changeItem(row, kinds, byOf(row)) })
  }
  return listed.flatMap(({ row }) => items.get(row) ?? [])
}
