import type { ChangeRow, ClusterRow, GapRow } from '@/lib/store'
import type { ServedChange } from '../../../support/apiserver/apiserverModel'
import { allChanges, recordedCluster } from '../../../support/history/readHistory'
import type { ApiWorld } from './apiWorld'
import { allResources, type Resource } from './objects'

/** Checks that each change is stored exactly once with the right operation, unless its resource has a gap there. */

const opOf = { ADDED: 'create', MODIFIED: 'update', DELETED: 'delete' } as const
const keyOf = (row: ChangeRow) => Buffer.from(row.key).toString()
const covers = ({ fromRevision, toRevision, keyPrefixes = [''] }: GapRow, key: string, revision: bigint) =>
  fromRevision <= revision && revision <= toRevision && keyPrefixes.some((prefix) => key.startsWith(prefix))

/** `listedAtStart` has the resources that no fault kept out of the first list. */
export async function compareObjects(world: ApiWorld, listedAtStart: ReadonlySet<Resource>): Promise<string[]> {
  const cluster = await recordedCluster(world.reader, world.cluster)
  if (cluster.epochs.length !== 1) return [`a new epoch started: ${cluster.epochs.at(-1)?.reason}`]
  const rows = await allChanges(world.reader, cluster, 1)
  const { firstBad } = await world.reader.verify(cluster)
  const violations = allResources.flatMap((resource) => {
    const changes = world.objects.model.changes.filter(({ path }) => path === resource.path)
    return [...new Set(changes.map(({ tail }) => tail))].flatMap((tail) => {
      const key = resource.keyPrefix + tail
      const own = {
        changes: changes.filter((one) => one.tail === tail),
        rows: rows.filter((row) => keyOf(row) === key),
      }
      return compareKey(cluster, key, own.changes, own.rows, listedAtStart.has(resource)).map(
        (text) => `${key}: ${text}`,
      )
    })
  })
  return firstBad === null ? violations : [...violations, `verification failed: ${firstBad.reason}`]
}

function compareKey(
  { gaps, minorGaps = [] }: ClusterRow,
  key: string,
  changes: readonly ServedChange[],
  rows: readonly ChangeRow[],
  wasListed: boolean,
): string[] {
  const violations: string[] = []
  const inGap = (revision: bigint) => gaps.some((gap) => covers(gap, key, revision))
  const startedAt = gaps[0]?.toRevision ?? 0n
  const creationOf = (revision: bigint) => changes.findLast((one) => one.type === 'ADDED' && one.revision <= revision)
  for (const { revision, type } of changes) {
    const stored = rows.filter((row) => row.revision === revision && (row.op === 'delete') === (type === 'DELETED'))
    const end = changes.find((one) => one.type === 'DELETED' && one.revision >= revision)
    const lifeIsIn = (gap: GapRow) => [creationOf(revision), end].every((one) => one && covers(gap, key, one.revision))
    if (stored.length > 1) violations.push(`revision ${revision} is stored twice`)
    if (stored.length === 0 && !inGap(revision) && !minorGaps.some(lifeIsIn))
      violations.push(`revision ${revision} (${type}) is lost without a gap`)
  }
  for (const [i, { revision, op }] of rows.entries()) {
    const change = changes.find((one) => one.revision === revision)
    const previous = rows[i - 1]
    const createdAt = creationOf(revision)?.revision ?? 0n
    if (change === undefined || (op === 'delete') !== (change.type === 'DELETED')) {
      const wasDeleted = changes.findLast((one) => one.revision <= revision)?.type === 'DELETED'
      if (op !== 'delete' || !inGap(revision) || !wasDeleted) violations.push(`the ${op} at ${revision} is invented`)
    } else if (!inGap(revision) && op !== opOf[change.type])
      violations.push(`revision ${revision} (${change.type}) is stored as ${op}`)
    else if (op === 'create' && previous !== undefined && previous.revision >= createdAt && previous.op !== 'delete')
      violations.push(`the object is created twice, the second time at ${revision}`)
    else if (op === 'update' && wasListed && createdAt > startedAt && (previous?.op ?? 'delete') === 'delete')
      violations.push(`the creation in a gap is stored as an update at ${revision}`)
  }
  const [last, lastRow] = [changes.at(-1), rows.at(-1)]
  const isSame =
    last?.type === 'DELETED' ? (lastRow?.op ?? 'delete') === 'delete' : lastRow?.revision === last?.revision
  return isSame ? violations : [...violations, `the final state is from ${lastRow?.revision}, not ${last?.revision}`]
}
