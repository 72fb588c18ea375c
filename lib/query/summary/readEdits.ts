import { derivedResources } from '../../contract/plain'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { prefixRange } from '../../core/text/keyBytes'
import { entriesOf, isOfNewKeys, mayContinue } from '../../format/changeEntries'
import { burstsIn, minSteadyMs, prefixOfSeries, seriesIn } from '../../format/keySeries'
import { formatUtc } from '../../format/units'
import { changeFilter } from '../../history/changes/changeFilter'
import { type GroupedChange, groupedChanges, newestFirst } from '../../history/changes/groupedChanges'
import { addCaveat } from '../../history/common/caveats'
import { changeItem } from '../../history/common/changeItem'
import { firstReadsOf } from '../../history/common/firstReads'
import type { ChangeFilter, ChangeRow } from '../../store/store'
import type { Source } from './happening'

/** The keys that were created or deleted under one prefix, if they are too many to read. */
export interface LongSeries {
  readonly branch: string
  readonly changes: number
  readonly fromMs: number
  readonly toMs: number
  /** If so, they are a program's output. Otherwise, a person can have loaded them. */
  readonly isSteady: boolean
}

const maxEdits = 300
/** Each further read leaves out the keys that have filled the one before. */
const maxReads = 4
/** This many creations of a series are searched for rare ones, and as many deletions. */
const maxExamined = 5_000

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
  // A time before the range is an estimate, which the caveats cover.
  const isEdit = (row: ChangeRow) => row.atMs >= span.fromMs && !isOfSession(row) && !isFromBefore(cluster, row)
  const rewritten = new Map<string, ChangeRow>()
  const branches: string[] = []
  const kept: GroupedChange[] = []
  let after: ChangeRow | null = null
  let isCapped = false
  for (let reads = 1; ; reads++) {
    const page = { order: 'desc', limit: maxEdits, after } as const
    const notUpdatesOf = [...rewritten.values()].map(({ key }) => key)
    const rest = { ...filter, notUpdatesOf, onlyUpdatesUnder: branches }
    const rows: ChangeRow[] = await scope.reader.changes(cluster, rest, page)
    after = rows[maxEdits - 1] ?? null
    const items = await groupedChanges(scope, cluster, rows.filter(isEdit))
    const plain = items.filter((one) => !isKubernetesObject(one))
    const entries = entriesOf(plain)
    // An edit of another field, or at another time, is not among these.
    const folded = new Set(entries.flatMap(({ kind, changes }) => (kind === 'rewrites' ? changes : [])))
    for (const { row } of folded) rewritten.getOrInsert(Buffer.from(row.key).toString('latin1'), row)
    kept.push(...items.filter((one) => !folded.has(one)))
    if (after === null) break

    const known = branches.length
    for (const entry of entries.filter((one) => isOfNewKeys(one) && mayContinue(one, items.at(-1)))) {
      const branch = prefixOfSeries(entry.changes)
      if (branch !== '' && branches.every((other) => !other.startsWith(branch) && !branch.startsWith(other)))
        branches.push(branch)
    }
    isCapped = reads === maxReads || (folded.size === 0 && branches.length === known)
    const what = isCapped ? 'Changes by people' : 'Edits of the keys that are rewritten again and again'
    if (isCapped || (folded.size > 0 && reads === 1))
      addCaveat(scope, 'limit', `${what} are not listed before ${formatUtc(after.atMs)}.`, null, after.atMs)
    if (isCapped) break
  }
  const isInSeries = ({ op, key }: GroupedChange) => op !== 'update' && branches.some((one) => key?.startsWith(one))
  const long = await Promise.all(branches.map((branch) => wholeSeries(source, filter, branch)))
  const rare = await groupedChanges(scope, cluster, long.flatMap((one) => one.rare).filter(isEdit))
  return {
    edits: [...kept.filter((one) => !isInSeries(one)), ...rare],
    rewritten: [...rewritten.values()],
    series: long.map(({ series }) => series),
    isCapped,
  }
}

/** Counts what came and went under a prefix, and finds the writes among it that are unlike the others. */
async function wholeSeries({ scope, cluster, span }: Source, filter: ChangeFilter, branch: string) {
  const { reader } = scope
  // Creations and deletions are read apart, so that no number of the one hides a rare one of the other.
  const parts = firstReadsOf(cluster).flatMap((one) => (['create', 'delete'] as const).map((op) => ({ ...one, op })))
  const found = await Promise.all(
    parts.map(async ({ epoch, through, op }) => {
      const keyRange = prefixRange(branch)
      const own: ChangeFilter = { ...filter, epoch, fromRevision: through + 1n, keyRange, ops: [op] }
      const [counts, first, newest] = await Promise.all([
        reader.countChanges(cluster, own, {}),
        reader.changes(cluster, own, { order: 'asc', limit: 1, after: null }),
        reader.changes(cluster, own, { order: 'desc', limit: maxExamined, after: null }),
      ])
      const count = counts.reduce((sum, one) => sum + one.changes, 0)
      return { count, newest, times: [...first, ...newest.slice(0, 1)].map(({ atMs }) => atMs) }
    }),
  )
  const examined = found.flatMap(({ newest }) => newest).sort(newestFirst)
  const items = examined.map((row) => ({ ...changeItem(row), row }))
  const steady = seriesIn(items)
  const folded = new Set((steady.length > 0 ? steady : burstsIn(items)).flat())
  const rare = items.filter((one) => !folded.has(one))
  const total = found.reduce((sum, { count }) => sum + count, 0)
  const cuts = found.flatMap(({ count, newest }) => (count > newest.length ? newest.slice(-1) : []))
  for (const { atMs, op } of cuts) {
    const text = `Before ${formatUtc(atMs)}, every key that was ${op === 'create' ? 'created' : 'deleted'} under ${branch} is counted in one row.`
    addCaveat(scope, 'limit', text, null, atMs)
  }
  const times = cuts.length > 0 ? found.flatMap((one) => one.times) : [...folded].map(({ row }) => row.atMs)
  const fromMs = Math.min(span.toMs, ...times)
  const toMs = Math.max(span.fromMs, ...times)
  const isSteady = steady.length > 0 || (cuts.length > 0 && toMs - fromMs >= minSteadyMs)
  const series: LongSeries = { branch, changes: total - rare.length, fromMs, toMs, isSteady }
  return { series, rare: rare.map(({ row }) => row) }
}

/** The first read finds the last version of each key, which shows neither who changed it nor how. */
const isFromBefore = ({ gaps }: Source['cluster'], { origin, epoch, revision }: ChangeRow) =>
  origin === 'resync' && gaps.some((gap) => gap.epoch === epoch && gap.beforeMs === null && revision <= gap.toRevision)

/** A key with a lease is a session or a lock. Only the write that gave a permanent key its lease is configuration. */
const isOfSession = ({ name, op, leaseId, significance }: ChangeRow) =>
  name === null && (leaseId !== 0n || op === 'delete') && significance !== 'spec'
