import type { InputOf, ReleaseRevision, ResponseOf } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeItem } from '../common/changeItem'
import { clusterOf, type Scope } from '../common/scope'
import { workloadItems } from '../workloads/items'
import { withPodRejections } from '../workloads/podRejections'
import { rolloutItems } from '../workloads/rolloutItems'
import { rolloutsAsOf } from '../workloads/rolloutSpans'
import { changedMetadata } from './changedMetadata'
import { releasePrefix, releaseRevisions } from './releases'

/** Reports what one Helm operation changed in the cluster, and how its workloads rolled out. */

const maxChanges = 1_000

export async function release(scope: Scope, input: InputOf<'release'>): Promise<ResponseOf<'release'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { reader } = scope
  const { items } = await releaseRevisions(scope, cluster, input)
  const at = items.findIndex(
    ({ version, fromRevision }) =>
      (input.version ?? version) === version && (input.revision ?? fromRevision) === fromRevision,
  )
  const found = items[at]
  if (found === undefined) {
    const name = `${input.namespace}/${input.name}${input.version === undefined ? '' : ` revision ${input.version}`}`
    throw new ScopeError('NOT_FOUND', `Helm release ${JSON.stringify(name)} was not found.`, { subject: 'name' })
  }
  if (!found.complete) return { ...found, changes: [], truncated: false, workloads: [], convergedMs: null }

  const { epoch } = found
  const next = items[at - 1]?.epoch === epoch ? items[at - 1] : undefined
  const from = BigInt(found.fromRevision)
  const to = next
    ? BigInt(next.fromRevision) - 1n
    : (cluster.epochs.find((one) => one.epoch === epoch)?.storedRevision ?? from)
  const toMs = next ? Date.parse(next.startedAt) : scope.nowMs
  const during = { epoch, fromRevision: from, toRevision: found.toRevision === null ? to : BigInt(found.toRevision) }
  const rows = await reader.changes(
    cluster,
    { ...during, significances: ['spec', 'metadata'] },
    { order: 'asc', limit: maxChanges, after: null },
  )
  const isOwn = await Promise.all(rows.map((row) => belongsTo(scope, cluster, found, row)))
  const changes = rows.filter((_, index) => isOwn[index])
  const byOf = await authorsOf(scope, cluster, changes)

  const changed = new Set(changes.map(({ key }) => Buffer.from(key).toString('latin1')))
  const tracked = (await reader.trackedAt(cluster, epoch, to, 'workload')).filter(({ key }) =>
    changed.has(Buffer.from(key).toString('latin1')),
  )
  const point = { epoch, revision: to, atMs: toMs, uncovered: null }
  const withRejections = await withPodRejections(reader, cluster, point, tracked)
  const states = await workloadItems(scope, cluster, point, withRejections, null)
  const span = { epoch, from, to, fromMs: Date.parse(found.startedAt), toMs }
  const workloads: ResponseOf<'release'>['workloads'] = []
  for (const [index, { keyId, key }] of tracked.entries()) {
    const all = await rolloutItems(
      scope,
      cluster,
      span,
      key,
      rolloutsAsOf(await reader.rollouts(cluster, epoch, [keyId], to), to),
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
    changes: changes.map((row) => changeItem(row, undefined, byOf(row))),
    truncated: rows.length === maxChanges,
    workloads,
    convergedMs: Number.isFinite(convergedMs) ? convergedMs : null,
  }
}

/** Whether this Helm operation made the change. Helm annotates its objects, except hooks, but others edit them too. */
async function belongsTo(
  scope: Scope,
  cluster: ClusterRow,
  { name, namespace, manager }: ReleaseRevision,
  row: ChangeRow,
) {
  const isOtherWriter =
    row.op !== 'delete' && row.manager !== null && !/helm/i.test(row.manager) && row.manager !== manager
  if (isOtherWriter || row.name?.startsWith(releasePrefix)) return false
  const { annotations, labels } = await changedMetadata(scope, cluster, row)
  if (annotations['helm.sh/hook'] !== undefined)
    return row.namespace === namespace && (labels['app.kubernetes.io/instance'] ?? name) === name
  return (
    annotations['meta.helm.sh/release-name'] === name && annotations['meta.helm.sh/release-namespace'] === namespace
  )
}
