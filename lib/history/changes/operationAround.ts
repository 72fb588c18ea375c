import { derivedResources } from '../../contract/plain'
import { pauseMsOf } from '../../core/cluster/operations'
import { preparationMs } from '../../explain/helmRun'
import { operationsOfAnySize } from '../../format/changeEntries'
import { helmReleaseOf } from '../../format/helmRelease'
import type { ChangeFilter, ChangeRow, ClusterRow } from '../../store/store'
import type { Scope } from '../common/scope'
import { releaseStatusOf } from '../workloads/releaseStatusOf'
import { type GroupedChange, groupedChanges } from './groupedChanges'

/** Finds the whole operation of one change, by the same rule as History. */

export interface Operation {
  /** Newest first. It has at least the change that was asked for. */
  readonly writes: readonly GroupedChange[]
  /** True if the search stopped at its limit, so that the operation can have more writes. */
  readonly isTruncated: boolean
}

const pageSize = 250
/** On each side of the change. Most of the scanned changes are by other writers, and are ruled out without their values. */
const [maxScanned, maxWrites] = [20_000, 2_000]

export async function operationAround(scope: Scope, cluster: ClusterRow, row: ChangeRow): Promise<Operation> {
  const [own] = await groupedChanges(scope, cluster, [row])
  if (own === undefined) throw new TypeError('A change was lost while it was grouped.')
  const tool = own.grouping?.drain === undefined ? own.grouping?.operation?.tool : 'drain'
  if (tool === undefined) return { writes: [own], isTruncated: false }
  const within: ChangeFilter = {
    epoch: row.epoch,
    ...(tool === 'transaction' && { fromRevision: row.revision, toRevision: row.revision }),
    ...(tool === 'drain' ? { resources: ['nodes', 'pods'] } : { significances: ['spec', 'metadata'] }),
    // Helm's test hooks are Pods, and so is what `kubectl run` creates.
    ...(tool !== 'drain' && { notResources: derivedResources.filter((one) => one !== 'pods' && one !== row.resource) }),
    routine: 'all',
  }
  const mayBelong = (other: ChangeRow) =>
    tool === 'drain' ||
    // Helm writes its Secret under another name than the objects.
    (tool === 'helm' && (helmReleaseOf(row) !== null || helmReleaseOf(other) !== null)) ||
    other.op === 'delete' ||
    row.op === 'delete' ||
    (other.manager ?? row.manager) === (row.manager ?? other.manager)
  const writers = [own.grouping?.operation?.writer, own.grouping?.drain].filter((one) => one !== undefined)
  const isSimilar = ({ grouping }: GroupedChange) =>
    writers.some((one) => one === grouping?.operation?.writer || one === grouping?.drain)

  let similar = [own]
  let isTruncated = false
  const found = () => operationsOfAnySize(similar).find((writes) => writes.includes(own)) ?? [own]
  for (const order of ['desc', 'asc'] as const) {
    const before = similar.length
    for (let after: ChangeRow | undefined = row, scanned = 0; after !== undefined; scanned += pageSize) {
      scope.signal?.throwIfAborted()
      const writes = found()
      const edgeMs = (order === 'asc' ? writes[0] : writes.at(-1))?.row.atMs ?? row.atMs
      const pauseMs = hasEndOfRun(writes, order)
        ? preparationMs
        : pauseMsOf({ tool, sync: own.grouping?.operation?.sync })
      const isOutside = ({ atMs }: ChangeRow) => (order === 'asc' ? atMs - edgeMs : edgeMs - atMs) > pauseMs + lagMs
      if (isOutside(after)) break
      if (scanned >= maxScanned || similar.length - before >= maxWrites) {
        isTruncated = true
        break
      }
      const rows: ChangeRow[] = await scope.reader.changes(cluster, within, { order, limit: pageSize, after })
      // What is beyond the pause waits until the operation has grown towards it.
      const near = rows.filter((one) => !isOutside(one))
      const more = (await groupedChanges(scope, cluster, near.filter(mayBelong))).filter(isSimilar)
      similar = order === 'asc' ? [...more.reverse(), ...similar] : [...similar, ...more]
      after = near.length < rows.length || rows.length === pageSize ? near.at(-1) : undefined
    }
  }
  return { writes: found(), isTruncated }
}

/** An operation is timed by its requests, and a change is seen a little later. */
const lagMs = 2_000

/** A run of Helm begins and ends with a write of its Secret, so there is no need to look an hour beyond that. */
function hasEndOfRun(writes: readonly GroupedChange[], order: 'asc' | 'desc'): boolean {
  return writes.some(({ row, grouping }) => {
    const version = helmReleaseOf(row)?.version
    if (version === undefined || version !== grouping?.operation?.release?.version) return false
    const isRunning = /^(pending|uninstalling)/.test(releaseStatusOf(row) ?? '')
    return order === 'asc' ? !isRunning : row.op === 'create' || releaseStatusOf(row) === 'uninstalling'
  })
}
