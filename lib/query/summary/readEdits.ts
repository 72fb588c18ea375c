import { derivedResources } from '../../contract/plain'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { type KeyBounds, prefixRange } from '../../core/text/keyBytes'
import { entriesOf, mayContinue } from '../../format/changeEntries'
import { formatUtc } from '../../format/units'
import { changeFilter } from '../../history/changes/changeFilter'
import { type GroupedChange, groupedChanges, newestFirst } from '../../history/changes/groupedChanges'
import { addCaveat } from '../../history/common/caveats'
import { firstReadsOf } from '../../history/common/firstReads'
import type { ChangeFilter, ChangeRow } from '../../store/store'
import type { Source } from './happening'

/** The keys that were created or deleted under one prefix, if they are too many to read. */
export interface LongSeries {
  readonly branch: string
  readonly changes: number
  readonly fromMs: number
  readonly toMs: number
}

const maxEdits = 300
/** Each further read leaves out the keys that have filled the one before. */
const maxReads = 4

/**
 * Returns the newest changes by people. Apart from them are the last write of each plain key that a program keeps
 * rewriting, and the series that would bury the others.
 */
export async function readEdits(source: Source) {
  const { scope, cluster, span } = source
  const filter = await changeFilter(scope, cluster, {
    people: 'true',
    significance: ['spec', 'metadata'],
    resource: derivedResources.map((resource) => `-${resource}`),
    from: new Date(span.fromMs).toISOString(),
    to: span.toMs >= scope.nowMs ? 'now' : new Date(span.toMs).toISOString(),
  })
  const rewritten = new Map<string, ChangeRow>()
  const branches: string[] = []
  const kept: GroupedChange[] = []
  let after: ChangeRow | null = null
  let isCapped = false
  for (let reads = 1; ; reads++) {
    const page = { order: 'desc', limit: maxEdits, after } as const
    const parts = outside(branches, { ...filter, notUpdatesOf: [...rewritten.values()].map(({ key }) => key) })
    const lists: ChangeRow[][] = await Promise.all(parts.map((part) => scope.reader.changes(cluster, part, page)))
    const rows = lists.flat().sort(newestFirst).slice(0, maxEdits)
    after = rows[maxEdits - 1] ?? null
    // A time before the range is an estimate, which the caveats cover.
    const edits = rows.filter((row) => row.atMs >= span.fromMs && !isOfSession(row) && !isFromBefore(cluster, row))
    const items = await groupedChanges(scope, cluster, edits)
    const plain = items.filter((one) => !isKubernetesObject(one))
    const entries = entriesOf(plain, { withSeries: true })
    // An edit of another field, or at another time, is not among these.
    const folded = new Set(entries.flatMap(({ kind, changes }) => (kind === 'rewrites' ? changes : [])))
    for (const { row } of folded) rewritten.getOrInsert(Buffer.from(row.key).toString('latin1'), row)
    kept.push(...items.filter((one) => !folded.has(one)))
    if (after === null) break

    const known = branches.length
    for (const entry of entries.filter((one) => one.kind === 'series' && mayContinue(one, items.at(-1)))) {
      const branch = entry.change.key?.replace(/[^/]*$/, '') ?? ''
      if (branches.every((other) => !other.startsWith(branch) && !branch.startsWith(other))) branches.push(branch)
    }
    isCapped = reads === maxReads || (folded.size === 0 && branches.length === known)
    const what = isCapped ? 'Changes by people' : 'Edits of the keys that are rewritten again and again'
    if (isCapped || (folded.size > 0 && reads === 1))
      addCaveat(scope, 'limit', `${what} are not listed before ${formatUtc(after.atMs)}.`, null, after.atMs)
    if (isCapped) break
  }
  const isInSeries = ({ op, key }: GroupedChange) => op !== 'update' && branches.some((one) => key?.startsWith(one))
  return {
    edits: kept.filter((one) => !isInSeries(one)),
    rewritten: [...rewritten.values()],
    series: await Promise.all(branches.map((branch) => wholeSeries(source, filter, branch))),
    isCapped,
  }
}

/** Splits a filter so that it skips the creations and deletions under some prefixes, without reading them. */
function outside(branches: readonly string[], filter: ChangeFilter): ChangeFilter[] {
  if (branches.length === 0) return [filter]
  const ranges = branches.map((one) => prefixRange(one)).sort((a, b) => Buffer.compare(a.from, b.from))
  const none = new Uint8Array(0)
  const between = [...ranges, null].map(
    (next, at): KeyBounds => ({ from: ranges[at - 1]?.to ?? none, to: next?.from ?? none }),
  )
  return [
    ...between.map((keyRange) => ({ ...filter, keyRange })),
    ...ranges.map((keyRange): ChangeFilter => ({ ...filter, keyRange, ops: ['update'] })),
  ]
}

async function wholeSeries(
  { scope, cluster, span }: Source,
  filter: ChangeFilter,
  branch: string,
): Promise<LongSeries> {
  const { reader } = scope
  const found = await Promise.all(
    firstReadsOf(cluster).map(async ({ epoch, through }) => {
      const keyRange = prefixRange(branch)
      const own: ChangeFilter = { ...filter, epoch, fromRevision: through + 1n, keyRange, ops: ['create', 'delete'] }
      const end = (order: 'asc' | 'desc') => reader.changes(cluster, own, { order, limit: 1, after: null })
      const counting = reader.countChanges(cluster, own, {})
      const [counts, first, last] = await Promise.all([counting, end('asc'), end('desc')])
      return { counts, times: [...first, ...last].map(({ atMs }) => atMs) }
    }),
  )
  const times = found.flatMap((one) => one.times)
  const changes = found.flatMap(({ counts }) => counts).reduce((sum, one) => sum + one.changes, 0)
  return { branch, changes, fromMs: Math.min(span.toMs, ...times), toMs: Math.max(span.fromMs, ...times) }
}

/** The first read finds the last version of each key, which shows neither who changed it nor how. */
const isFromBefore = ({ gaps }: Source['cluster'], { origin, epoch, revision }: ChangeRow) =>
  origin === 'resync' && gaps.some((gap) => gap.epoch === epoch && gap.beforeMs === null && revision <= gap.toRevision)

/** A key with a lease is a session or a lock. Only the write that gave a permanent key its lease is configuration. */
const isOfSession = ({ name, op, leaseId, significance }: ChangeRow) =>
  name === null && (leaseId !== 0n || op === 'delete') && significance !== 'spec'
