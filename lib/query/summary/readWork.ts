import { groupBy } from '../../core/groupBy'
import { timeOf } from '../../core/time/instant'
import { overlaps } from '../../core/time/timeSpan'
import { type ChangeEntry, entriesOf } from '../../format/changeEntries'
import { type GroupedChange, groupedChanges, newestFirst } from '../../history/changes/groupedChanges'
import { notListedBefore } from '../incidents/incidents'
import { type Rollout, rolloutsOf } from '../operations/rolloutsOf'
import type { Source } from './happening'
import { readEdits } from './readEdits'

/** A row of History, with the rollouts that it started. */
export interface Work {
  readonly kind: ChangeEntry['kind']
  /** Newest first. Empty for a rollout whose change retention has removed. */
  readonly changes: readonly GroupedChange[]
  readonly rollouts: readonly Rollout[]
}

export const revisionId = (epoch: number, revision: bigint | string) => `${epoch} ${revision}`
export const idOfChange = ({ epoch, revision }: GroupedChange) => revisionId(epoch, revision)
export const startOf = ({ epoch, fromRevision }: Rollout) => revisionId(epoch, fromRevision)

/** To find the operation of a rollout, two versions and an audit event must be decoded. */
const maxRollouts = 500

/**
 * Groups the changes by people, and those that started a rollout, as History does (ADR 0260). The rollouts that began
 * with a revision in `named` are read whatever their age.
 */
export async function readWork(source: Source, named: ReadonlySet<string>) {
  const [ofEpochs, { edits, ...others }] = await Promise.all([
    Promise.all(source.cluster.epochs.map((epoch) => rolloutsInRange(source, epoch))),
    readEdits(source),
  ])
  const all = ofEpochs.flat()
  const oldestMs = all.map(({ startedMs }) => startedMs).sort((a, b) => b - a)[maxRollouts - 1] ?? 0
  const rollouts = all.filter(
    (one) => one.startedMs >= oldestMs || one.outcome === 'in-progress' || named.has(startOf(one)),
  )
  const omitsDeploys = rollouts.length < all.length
  if (omitsDeploys) notListedBefore(source.scope, 'Deploys', timeOf(oldestMs))
  const known = new Set(edits.map(idOfChange))
  const starts = await changesThatStarted(
    source,
    rollouts.filter((one) => !known.has(startOf(one))),
  )
  const changes = [...edits, ...starts].sort((a, b) => newestFirst(a.row, b.row))
  const started = groupBy(rollouts, startOf)
  const work = entriesOf(changes).map(({ kind, changes }): Work => {
    const own = changes.flatMap((change) => started.get(idOfChange(change)) ?? [])
    for (const change of changes) started.delete(idOfChange(change))
    return { kind, changes, rollouts: own }
  })
  const orphans = [...started.values()].map((own): Work => ({ kind: 'change', changes: [], rollouts: own }))
  return { work: [...work, ...orphans], byPeople: new Set(edits), omitsDeploys, ...others }
}

async function rolloutsInRange({ scope, cluster, span }: Source, of: Source['cluster']['epochs'][number]) {
  const { epoch, storedRevision, firstMs, lastMs } = of
  if (firstMs === null || lastMs === null || firstMs > span.toMs) return []
  if (lastMs < span.fromMs && of !== cluster.epochs.at(-1)) return []
  const revisionAt = (ms: number) => scope.reader.revisionAt(cluster, epoch, ms, 'workloads')
  const [before, last] = await Promise.all([
    revisionAt(span.fromMs - 1),
    span.toMs >= lastMs ? storedRevision : revisionAt(span.toMs),
  ])
  return rolloutsOf(scope, cluster, { epoch, from: before ?? 0n, to: last ?? storedRevision }, (one) =>
    overlaps(span, { fromMs: one.startedMs, toMs: one.endedMs ?? Infinity }),
  )
}

async function changesThatStarted({ scope, cluster }: Source, rollouts: readonly Rollout[]) {
  const lists = await Promise.all(
    [...groupBy(rollouts, ({ epoch }) => epoch)].map(([epoch, own]) => {
      const revisions = own.map(({ fromRevision }) => fromRevision).sort((a, b) => Number(a - b))
      const filter = { epoch, revisions, fromRevision: revisions[0] ?? 0n, toRevision: revisions.at(-1) ?? 0n }
      return scope.reader.changes(cluster, filter, { order: 'desc', limit: revisions.length, after: null })
    }),
  )
  return groupedChanges(
    scope,
    cluster,
    lists.flat().filter(({ origin }) => origin === 'watch'),
  )
}
