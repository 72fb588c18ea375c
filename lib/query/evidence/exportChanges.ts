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
import type { ChangeFilter, ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeFilter } from '../changes/changes'
import type { Export } from '../changes/export'
import { type FoundChanges, findChanges } from '../changes/findChanges'
import { changeItem } from '../common/changeItem'
import { kindNames } from '../common/kinds'
import { clusterOf, type Scope } from '../common/scope'
import { changedFields } from './changedFields'
import { type Format, formats, type Header } from './formats'
import { limitationsOf } from './limitations'

const rowsPerRead = 500
/** Concurrent reads share round trips to PostgreSQL. Each can return values of several megabytes. */
const concurrentValues = 16

/** Every matching change, oldest first. Changes that are recorded during the export are not included. */
export async function exportChanges(scope: Scope, input: InputOf<'exportChanges'>): Promise<Export> {
  const { cluster: name, format, from, to, ...filters } = input
  if (filters.preset?.length && filters.resource?.length) {
    throw badRequest('preset', 'Specify either preset or resource, not both.')
  }
  const cluster = await clusterOf(scope, name)
  const resource = filters.preset?.length ? filters.preset.flatMap((one) => presets[one].resources) : filters.resource
  const filter = await changeFilter(scope, cluster, { ...input, resource })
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
    from: filter.fromMs === undefined ? null : timeOf(filter.fromMs),
    to: timeOf(filter.toMs ?? scope.nowMs),
    // The hash chain's head is read after the stored revision, so that the hash covers every exported change.
    chainHead: await scope.reader.chainHead(cluster),
    ...(await limitationsOf(scope, cluster, filter)),
  }
  return {
    fileName: `${name}-${filters.preset?.join('-') || 'changes'}-${header.exportedAt.replace(/[-:]|\.\d+/g, '')}.${format}`,
    mediaType: formats[format].mediaType,
    pieces: pieces(scope, cluster, filter, formats[format], header),
  }
}

async function* pieces(scope: Scope, cluster: ClusterRow, filter: ChangeFilter, format: Format, header: Header) {
  yield format.header(header)
  const kinds = await kindNames(scope, cluster)
  const totals = { changes: 0, estimatedTimes: 0, withoutAuthor: 0 }
  // The filter by author is applied here, to count what it leaves out.
  const { by: authorFilter, ...byAnyone } = filter
  const keeps = authorFilter === undefined ? () => true : compileAuthorFilter(authorFilter).keeps
  const excluded = new Map<string, number>()
  for await (const candidates of matchingRows(scope, cluster, byAnyone)) {
    const byOf = await authorsOf(scope, cluster, candidates)
    const kept = candidates.filter((row) => {
      const change = { ...row, by: byOf(row) }
      if (keeps(change)) return true
      const author = identityOf(change)
      excluded.set(author, (excluded.get(author) ?? 0) + 1)
      return false
    })
    const rows = kept.map((row) => markRelisted(cluster.gaps, row))
    for (let from = 0; from < rows.length; from += concurrentValues) {
      const changes = rows.slice(from, from + concurrentValues).map(async (row) => ({
        ...changeItem(row, kinds, byOf(row)),
        ...(await changedFields(scope.reader, cluster, row)),
      }))
      for (const change of await Promise.all(changes)) {
        totals.changes++
        if (change.atSource !== 'observed') totals.estimatedTimes++
        if (change.by === undefined || change.by.certainty === 'oneOf') totals.withoutAuthor++
        yield format.change(change)
      }
    }
  }
  const counts = [...excluded].map(([author, changes]) => ({ author, changes })).sort((a, b) => b.changes - a.changes)
  yield format.footer({ ...totals, ...(authorFilter && { excluded: counts }) })
}

function identityOf({ by, manager }: Pick<Change, 'by' | 'manager'>): string {
  if (by === undefined) return manager === null ? 'unknown' : `unknown, with the field manager ${manager}`
  const names = candidatesOf(by).map(({ user, actingAs }) => (actingAs === null ? user : `${user} as ${actingAs}`))
  return [...new Set(names)].sort().join(' or ')
}

async function* matchingRows(scope: Scope, cluster: ClusterRow, filter: ChangeFilter): AsyncGenerator<ChangeRow[]> {
  for (const { epoch, storedRevision } of cluster.epochs) {
    if ((filter.epoch ?? epoch) !== epoch) continue
    const toRevision = minBigInt(filter.toRevision ?? storedRevision, storedRevision)
    for (let after: ChangeRow | null = null; ; ) {
      scope.signal?.throwIfAborted()
      const page = { order: 'asc', limit: rowsPerRead, after } as const
      const { rows }: FoundChanges = await findChanges(scope, cluster, { ...filter, epoch, toRevision }, page, Infinity)
      yield rows
      if (rows.length < rowsPerRead) break
      after = rows.at(-1) ?? null
    }
  }
}
