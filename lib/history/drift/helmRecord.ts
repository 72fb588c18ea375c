import { groupBy } from '../../core/groupBy'
import { prefixRange } from '../../core/text/keyBytes'
import { minuteMs } from '../../core/time/lengths'
import { releaseIn, releasePrefix } from '../../explain/rules/release'
import type { ManagerEntry } from '../../kubernetes/describe/managedFields'
import type { ChangeRow } from '../../store/store'
import { keptContentAt } from '../common/keptValue'
import { releaseStatusOf } from '../workloads/releaseStatusOf'
import { type ConfiguredVersion, configuredVersionOf, releaseOf } from './configuredVersion'
import type { DriftScope } from './driftScope'
import { noRecord, type ToolRecord } from './toolRecord'

/** Reads the runs of a release from the labels of its Secrets. Their manifests are never stored. */

/** The writes to the Secrets of one release that are read. A run has about four. */
const maxReleaseWrites = 2_000
const maxRuns = 5
/** The writes of a run that are searched for one that shows its way of applying. */
const maxSampledWrites = 5
/** A run whose end is not recorded was interrupted by then. Helm's default time limit is five minutes. */
export const abandonedAfterMs = 15 * minuteMs

const isBusy = (row: ChangeRow) => /^(pending|uninstalling)/.test(releaseStatusOf(row) ?? '')
const hasSucceeded = (row: ChangeRow) => /^(deployed|superseded)$/.test(releaseStatusOf(row) ?? '')

/** Flux can keep the Secrets of a release in the namespace of its HelmRelease, which is `otherNamespace`. */
export async function helmRecord(scope: DriftScope, version: ConfiguredVersion, otherNamespace: string | null) {
  const release = releaseOf(version)
  if (release === null) return noRecord
  const root = scope.roots.find((one) => Buffer.from(version.row.key).toString().startsWith(one)) ?? ''
  for (const namespace of new Set([release.namespace, otherNamespace ?? release.namespace])) {
    const prefix = `${root}secrets/${namespace}/${releasePrefix}${release.name}.v`
    const record = await scope.once(prefix, async () => {
      const filter = { epoch: scope.epoch, toRevision: scope.revision, keyRange: prefixRange(prefix) }
      const page = { order: 'desc', limit: maxReleaseWrites, after: null, withoutSummaries: true } as const
      const rows = await scope.reader.changes(scope.cluster, filter, page)
      const writes = rows.filter((one) => releaseIn(one)?.name === release.name).reverse()
      return writes.some((row) => releaseStatusOf(row) !== null) ? recordOf(scope, release.name, writes) : null
    })
    if (record !== null) return record
  }
  return noRecord
}

function recordOf(scope: DriftScope, name: string, writes: readonly ChangeRow[]): ToolRecord {
  const secrets = [...groupBy(writes, (row) => row.name).values()]
  const runs = secrets
    .flatMap((own) =>
      own.flatMap((start, at) => {
        const previous = own[at - 1]
        const isFirst = previous === undefined || previous.op === 'delete'
        if (!isFirst && (!isBusy(start) || isBusy(previous))) return []
        return { start, end: own.slice(at).find((row) => !isBusy(row)) }
      }),
    )
    .sort((a, b) => Number(a.start.revision - b.start.revision))
  const existing = secrets.flatMap((own) => own.slice(-1)).filter(({ op }) => op !== 'delete')
  // Only the newest revision of a release shows that it was uninstalled with `--keep-history`.
  const [newest] = existing.toSorted((a, b) => (releaseIn(b)?.version ?? 0) - (releaseIn(a)?.version ?? 0))
  return {
    isWanted: newest !== undefined && !releaseStatusOf(newest)?.startsWith('uninstall'),
    isRunningAt: ({ revision, atMs }) =>
      runs.some(
        ({ start, end }) =>
          isBusy(start) &&
          start.revision < revision &&
          (end === undefined || revision < end.revision) &&
          // The Secret of an interrupted run can be deleted or relabelled days later.
          ((end !== undefined && hasSucceeded(end) && end.manager === start.manager) ||
            atMs < start.atMs + abandonedAfterMs),
      ),
    runsAfter(since, through) {
      const later = runs.flatMap(({ start, end }) => {
        const isLater = (start.createRevision || start.revision) > since.revision
        return isLater && end !== undefined && end.revision <= through && hasSucceeded(end) ? { start, end } : []
      })
      return Promise.all(
        later.slice(-maxRuns).map(async ({ start, end }) => ({
          atMs: end.atMs,
          isOnServer: await scope.once(`run ${start.revision}`, () => wasOnServer(scope, name, start, end)),
        })),
      )
    },
  }
}

/** Each run can choose its way of applying, and only the objects that it has written show which. */
async function wasOnServer({ reader, cluster, epoch }: DriftScope, name: string, start: ChangeRow, end: ChangeRow) {
  // The command writes its Secret as `Helm`, and the objects as `helm`.
  const managers = [...new Set(['helm', start.manager ?? 'helm'])]
  const during = { epoch, fromRevision: start.revision, toRevision: end.revision, managers }
  const filter = { ...during, notResources: ['secrets'], significances: ['spec', 'metadata'] as const }
  const page = { order: 'asc', limit: maxSampledWrites, after: null, withoutSummaries: true } as const
  for (const { key, revision } of await reader.changes(cluster, filter, page)) {
    const rows = await Promise.all(
      [revision - 1n, revision].map((at) => keptContentAt(reader, cluster, epoch, key, at)),
    )
    const [before, after] = rows.map((row) => row && configuredVersionOf(row))
    if (!after || releaseOf(after)?.name !== name) continue
    // A write that only removes a field renews no entry, and the owner of that field can be from an earlier run.
    const isOld = ({ manager, operation, time }: ManagerEntry) =>
      before?.entries.some((one) => one.manager === manager && one.operation === operation && one.time === time)
    const entry = after.entries.find((one) => managers.includes(one.manager) && !isOld(one))
    if (entry !== undefined) return entry.operation === 'Apply'
  }
  return undefined
}
