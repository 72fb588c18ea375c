import { markRelisted } from '../../audit/markRelisted'
import {
  builtInAutomation,
  type Change,
  candidatesOf,
  compileAuthorFilter,
  type InputOf,
  presets,
  reservedNamesOfPeople,
} from '../../contract'
import { badRequest } from '../../core/errors'
import { minBigInt } from '../../core/int64'
import { timeOf } from '../../core/time/instant'
import { authorsOf } from '../../history/audit/auditItem'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges, withNamespaceObjects } from '../../history/changes/findChanges'
import type { FoundChanges } from '../../history/changes/searchEdits'
import { changeItem } from '../../history/common/changeItem'
import { isFoundByFirstRead } from '../../history/common/firstReads'
import { clusterOf, type Scope } from '../../history/common/scope'
import { changedFields } from '../../history/values/changedFields'
import type { ChangeFilter, ChangeRow, ClusterRow } from '../../store/store'
import { kindNames } from '../common/kinds'
import { startProgress } from '../record/progress'
import type { Export } from '../restore/exportSource'
import { authorDelayMs, continuationOf } from './exportPosition'
import { type Format, formats, type Header, type Totals } from './formats'
import { identityOf } from './identityOf'
import { limitationsOf } from './limitations'

const rowsPerRead = 500
/** Concurrent reads share round trips to PostgreSQL. Each can return values of several megabytes. */
const concurrentValues = 16

/** Sees what the file gets, while it is written. */
export interface ExportObserver {
  onChanges(changes: readonly Change[]): Promise<void>
  onEnd(totals: Totals): void
}

/** Every change that History lists with these filters, oldest first. Changes that are recorded during the export are not included. */
export async function exportChanges(scope: Scope, input: InputOf<'exportChanges'>): Promise<Export> {
  return (await prepareExport(scope, input)).open()
}

/** Fixes what an export selects, and what it lacks. No change is read before the file's pieces are. */
export async function prepareExport(scope: Scope, input: InputOf<'exportChanges'>) {
  const { cluster: name, format, from, to, after, ...filters } = input
  if (filters.preset?.length && filters.resource?.length) {
    throw badRequest('preset', 'Specify either preset or resource, not both.')
  }
  if (after !== undefined && (from ?? filters.fromRevision ?? filters.toRevision ?? filters.epoch) !== undefined)
    throw badRequest('after', 'after cannot be combined with from, an epoch or a range of revisions.')
  const head = await scope.reader.commitMark(await clusterOf(scope, name))
  const cluster = await clusterOf(scope, name)
  const resource = filters.preset?.length ? filters.preset.flatMap((one) => presets[one].resources) : filters.resource
  // An export is evidence, so a prefix that is marked as not configuration stays in it.
  const { notUnder: _marked, ...asked } = await changeFilter(scope, cluster, { ...input, resource })
  const { toMs = scope.nowMs - (to === undefined ? authorDelayMs : 0), ...atAnyTime } = asked
  const next = after === undefined ? null : await continuationOf(scope, cluster, head, { after, toMs })
  const filter = next === null ? asked : { ...atAnyTime, committed: next.committed }
  const period = next === null ? asked : { ...asked, ...(next.fromMs !== null && { fromMs: next.fromMs }), toMs }
  const header: Header = {
    cluster: name,
    exportedAt: timeOf(scope.nowMs),
    etcdscopeVersion: scope.version,
    filters: { ...filters, preset: filters.preset?.join(), resource },
    ...(filter.by?.people && {
      automation: [
        ...builtInAutomation,
        ...reservedNamesOfPeople.map((user) => `-${user}`),
        ...(filter.by.automation ?? []),
      ],
    }),
    from: period.fromMs === undefined ? null : timeOf(period.fromMs),
    to: timeOf(period.toMs ?? scope.nowMs),
    ...(next && { position: next.position }),
    // The hash chain's head is read after the stored revision, so that the hash covers every exported change.
    chainHead: await scope.reader.chainHead(cluster),
    ...(await limitationsOf(scope, cluster, period, next?.committed)),
  }
  const open = (observer?: ExportObserver): Export => ({
    fileName: `${name}-${filters.preset?.join('-') || 'changes'}-${header.exportedAt.replace(/[-:]|\.\d+/g, '')}.${format}`,
    mediaType: formats[format].mediaType,
    pieces: pieces(scope, cluster, filter, formats[format], header, observer),
  })
  return { cluster, period, header, open }
}

async function* pieces(
  scope: Scope,
  cluster: ClusterRow,
  filter: ChangeFilter,
  format: Format,
  header: Header,
  observer: ExportObserver | undefined,
) {
  yield format.header(header)
  const kinds = await kindNames(scope, cluster)
  const totals = { changes: 0, estimatedTimes: 0, withoutAuthor: 0 }
  for await (const found of matchingRows(scope, cluster, filter)) {
    const byOf = await authorsOf(scope, cluster, found)
    const rows = found
      .map((row) => markRelisted(cluster.gaps, row))
      .map((row) => ({ row, item: changeItem(row, kinds, byOf(row)) }))
    await observer?.onChanges(rows.map(({ item }) => item))
    for (let from = 0; from < rows.length; from += concurrentValues) {
      const changes = rows.slice(from, from + concurrentValues).map(async ({ row, item }) => ({
        ...item,
        ...(await changedFields(scope.reader, cluster, row, isFoundByFirstRead(cluster, row))),
      }))
      for (const change of await Promise.all(changes)) {
        totals.changes++
        if (change.atSource !== 'observed') totals.estimatedTimes++
        if (change.by === undefined || change.by.certainty === 'oneOf') totals.withoutAuthor++
        yield format.change(change)
      }
    }
  }
  const end = { ...totals, ...(filter.by && { excluded: await excludedAuthors(scope, cluster, filter) }) }
  observer?.onEnd(end)
  yield format.footer(end)
}

/** Counts what the filter by author left out. It has no say in which rows the file has. */
async function excludedAuthors(scope: Scope, cluster: ClusterRow, filter: ChangeFilter) {
  const excluded = new Map<string, number>()
  const exclude = (author: string, changes: number) => excluded.set(author, (excluded.get(author) ?? 0) + changes)
  const { by: authorFilter, ...byAnyone } = filter
  if (authorFilter !== undefined && filter.text !== undefined) {
    // The store cannot count the matches of a search.
    const { keeps } = compileAuthorFilter(authorFilter)
    for await (const rows of matchingRows(scope, cluster, byAnyone)) {
      const byOf = await authorsOf(scope, cluster, rows)
      for (const row of rows) {
        const by = byOf(row)
        if (!keeps({ ...row, by })) exclude(identityOf(by === undefined ? [] : candidatesOf(by), row.manager), 1)
      }
    }
  } else if (authorFilter !== undefined) {
    const leftOut = { by: ['author', 'manager'], isLeftOut: true } as const
    for (const part of byEpoch(cluster, { ...filter, routine: undefined }).flatMap(withNamespaceObjects))
      for (const { author = [], manager = null, changes } of await scope.reader.countChanges(cluster, part, leftOut))
        exclude(identityOf(author, manager), changes)
  }
  return [...excluded]
    .map(([author, changes]) => ({ author, changes }))
    .sort((a, b) => b.changes - a.changes || a.author.localeCompare(b.author))
}

/** Limits the filter to the revisions of each epoch that were stored when the export began. */
const byEpoch = ({ epochs }: ClusterRow, filter: ChangeFilter): ChangeFilter[] =>
  epochs
    .filter(({ epoch }) => (filter.epoch ?? epoch) === epoch)
    .map(({ epoch, storedRevision: last }) => ({
      ...filter,
      epoch,
      toRevision: minBigInt(filter.toRevision ?? last, last),
    }))

/** The progress is the share of the time from the first match to the last change in the range. */
async function* matchingRows(scope: Scope, cluster: ClusterRow, filter: ChangeFilter): AsyncGenerator<ChangeRow[]> {
  const parts = byEpoch(cluster, filter)
  const { epoch = 0, toRevision = 0n } = parts.at(-1) ?? {}
  const endMs = Math.min(
    filter.toMs ?? Infinity,
    (await scope.reader.timeOf(cluster, epoch, toRevision)) ?? scope.nowMs,
  )
  const { report, end } = startProgress(scope, cluster, 'exportChanges')
  let startMs: number | undefined
  try {
    for (const part of parts) {
      for (let after: ChangeRow | null = null; ;) {
        scope.signal?.throwIfAborted()
        const page = { order: 'asc', limit: rowsPerRead, after } as const
        const { rows }: FoundChanges = await findChanges(scope, cluster, part, page, Infinity)
        yield rows
        after = rows.at(-1) ?? null
        startMs ??= rows[0]?.atMs
        if (after !== null && startMs !== undefined) report((after.atMs - startMs) / Math.max(1, endMs - startMs))
        if (rows.length < rowsPerRead) break
      }
    }
  } finally {
    end()
  }
}
