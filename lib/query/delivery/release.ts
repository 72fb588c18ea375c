import type { AnswerOf, InputOf } from '../../contract'
import { AppError } from '../../core/errors'
import { helmReleaseOf } from '../../format/helmRelease'
import { changeWithId } from '../../history/changes/changeWithId'
import { operationAround } from '../../history/changes/operationAround'
import { clusterOf, type Scope } from '../../history/common/scope'
import { withAddedInsights } from '../../history/workloads/addedInsights'
import { readsState } from '../caveats/reads'
import { workloadKeys } from '../caveats/readsWorkloads'
import { workloadItems } from '../workloads/items'
import { rolloutItems } from '../workloads/rolloutItems'
import { rolloutsAsOf } from '../workloads/rolloutSpans'
import { releaseRevisions } from './releases'

/** Reports what one Helm operation changed in the cluster, and how its workloads rolled out. */

export async function release(scope: Scope, input: InputOf<'release'>): Promise<AnswerOf<'release'>> {
  const cluster = await clusterOf(scope, input.cluster)
  await readsState(scope, cluster, {
    resources: ['secrets', ...workloadKeys().resources],
    namespaces: [input.namespace],
  })
  const { reader } = scope
  const { items } = await releaseRevisions(scope, cluster, input)
  const at = items.findIndex(
    ({ version, fromRevision }) =>
      (input.version ?? version) === version && (input.revision ?? fromRevision) === fromRevision,
  )
  const found = items[at]
  if (found === undefined) {
    const name = `${input.namespace}/${input.name}${input.version === undefined ? '' : ` revision ${input.version}`}`
    throw new AppError('NOT_FOUND', `Helm release ${JSON.stringify(name)} was not found.`, { subject: 'name' })
  }
  const start = found.complete ? await changeWithId(reader, cluster, `e${found.epoch}-${found.fromRevision}`) : null
  if (start === null) return { ...found, changes: [], truncated: false, workloads: [], convergedMs: null }

  const { epoch } = found
  const next = items[at - 1]?.epoch === epoch ? items[at - 1] : undefined
  const from = BigInt(found.fromRevision)
  const to = next
    ? BigInt(next.fromRevision) - 1n
    : (cluster.epochs.find((one) => one.epoch === epoch)?.storedRevision ?? from)
  const toMs = next ? Date.parse(next.startedAt) : scope.nowMs
  const during = { epoch, fromRevision: from, toRevision: found.toRevision === null ? to : BigInt(found.toRevision) }
  const { writes, isTruncated } = await operationAround(scope, cluster, start)
  const changes = writes.filter((one) => helmReleaseOf(one) === null).reverse()

  const tracked = await reader.trackedAt(cluster, epoch, to, 'workload', { keys: changes.map(({ row }) => row.key) })
  const point = { epoch, revision: to, atMs: toMs, uncovered: null }
  const withRejections = await withAddedInsights(reader, cluster, point, tracked)
  const states = await workloadItems(scope, cluster, point, withRejections, null)
  const span = { epoch, from, to, fromMs: Date.parse(found.startedAt), toMs }
  const workloads: AnswerOf<'release'>['workloads'] = []
  for (const [index, { keyId, key }] of tracked.entries()) {
    const all = await rolloutItems(
      scope,
      cluster,
      span,
      key,
      rolloutsAsOf(await reader.rollouts(cluster, epoch, [keyId], to, 'run'), to),
    )
    const rollout = all.findLast(
      ({ fromRevision }) => BigInt(fromRevision) >= from && BigInt(fromRevision) <= during.toRevision,
    )
    const item = states[index]
    if (item !== undefined) workloads.push({ item, rollout: rollout ?? null })
  }
  const ends = workloads.flatMap(({ rollout }) =>
    rollout === null ? [] : rollout.convergedMs === null ? Number.NaN : Date.parse(rollout.endedAt ?? ''),
  )
  const convergedMs = Math.max(...ends) - span.fromMs
  return {
    ...found,
    changes: changes.map(({ row: _row, ...change }) => change),
    truncated: isTruncated,
    workloads,
    convergedMs: Number.isFinite(convergedMs) ? convergedMs : null,
  }
}
