import type { Change, WorkloadCause } from '../../contract'
import { needsAttention } from '../../core/cluster/healthRule'
import { objectAt } from '../../kubernetes/kinds/fields'
import type { StoredInsight, TrackedRow } from '../../store/interfaces/workloads'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeItem } from '../common/changeItem'
import type { Scope } from '../common/scope'
import { recordedObject } from '../restore/recordedObject'
import { descendantsOf } from './descendants'
import { identityOf } from './items'
import type { Span } from './span'

/** Finds what started a workload's current problem: a change to the workload, or a Node that failed or was drained. */

/** A cause is searched for this long before the problem began. It is Kubernetes' default progress deadline. */
const lookBackMs = 600_000
/** The maximum time between an eviction and the status change that it causes. */
const evictionMs = 120_000
const maxWorkloads = 50
const maxNodes = 10
const newest = { order: 'desc', after: null } as const

export async function causeOf(
  scope: Scope,
  cluster: ClusterRow,
  span: Span,
  workload: TrackedRow,
): Promise<WorkloadCause | null> {
  const { health, healthSinceMs } = workload.step
  if (!needsAttention(health)) return null
  const { reader } = scope
  const { epoch } = span
  const fromMs = healthSinceMs - lookBackMs
  const around = { ...span, fromMs, from: (await reader.revisionAt(cluster, epoch, fromMs)) ?? 0n }

  async function withAuthor(row: ChangeRow | undefined): Promise<Change | null> {
    return row === undefined ? null : changeItem(row, undefined, (await authorsOf(scope, cluster, [row]))(row))
  }

  /** The Nodes of the Pods that exist now or were deleted when the problem began. */
  async function nodesOf({ keyId, step }: TrackedRow) {
    const { pods } = await descendantsOf({ reader, cluster, span: around }, keyId)
    const names = (some: typeof pods) => new Set(some.flatMap(({ node }) => node ?? []))
    const left = pods.filter(({ toMs }) => toMs !== null && Math.abs(toMs - step.healthSinceMs) <= evictionMs)
    return { left: names(left), all: names([...left, ...pods.filter(({ toMs }) => toMs === null)]) }
  }

  async function cordonOf(key: Uint8Array): Promise<ChangeRow | undefined> {
    const filter = { key, epoch, significances: ['spec'] as const, fromMs, toMs: healthSinceMs }
    const isCordoned = async (revision: bigint) => {
      const row = await reader.valueAt(cluster, epoch, key, revision)
      return objectAt((row && recordedObject(row)) ?? {}, 'spec').unschedulable === true
    }
    for (const row of await reader.changes(cluster, filter, { ...newest, limit: 5 })) {
      if ((await isCordoned(row.revision)) && !(await isCordoned(row.revision - 1n))) return row
    }
    return undefined
  }

  async function nodeCause(): Promise<{ node: WorkloadCause['node']; sinceMs: number } | null> {
    const { left, all } = await nodesOf(workload)
    if (all.size === 0) return null
    const nodes = (await reader.trackedAt(cluster, epoch, span.to, 'node')).filter(({ name }) => all.has(name ?? ''))
    const failed = nodes.find(({ step }) => step.status === 'InProgress')
    const cordons = failed
      ? []
      : await Promise.all(
          nodes
            .filter(({ name }) => left.has(name ?? ''))
            .slice(0, maxNodes)
            .map(({ key }) => cordonOf(key)),
        )
    const cordon = cordons.find((row) => row !== undefined)
    const name = (failed ?? cordon)?.name
    if (name == null) return null
    const others = (await reader.trackedAt(cluster, epoch, span.to, 'workload')).filter(
      ({ keyId }) => keyId !== workload.keyId,
    )
    if (failed) {
      const isOnNode = ({ kind, detail }: StoredInsight) => kind === 'NodeNotReady' && detail.split(', ').includes(name)
      const workloads = others.filter(({ step }) => step.insights.some(isOnNode)).map(identityOf)
      return {
        node: { name, problem: 'notReady', change: null, workloads, truncated: false },
        sinceMs: failed.step.sinceMs,
      }
    }
    const unhealthy = others.filter(
      ({ step }) => needsAttention(step.health) && step.healthSinceMs >= (cordon?.atMs ?? fromMs),
    )
    const workloads = []
    for (const other of unhealthy.slice(0, maxWorkloads))
      if ((await nodesOf(other)).left.has(name)) workloads.push(identityOf(other))
    const truncated = unhealthy.length > maxWorkloads
    return {
      node: { name, problem: 'drained', change: await withAuthor(cordon), workloads, truncated },
      sinceMs: cordon?.atMs ?? fromMs,
    }
  }

  const edits = { key: workload.key, epoch, significances: ['spec'] as const, fromMs, toMs: healthSinceMs }
  const [edit] = await reader.changes(cluster, edits, { ...newest, limit: 1 })
  const { node = null, sinceMs = null } = (await nodeCause()) ?? {}
  // Only an edit seen by a watch has a known time, so others are not named as the cause. Nor is an edit that was
  // followed by a Node failure before the problem began, because the Node is then the likelier cause.
  const isCause = edit?.origin === 'watch' && (sinceMs === null || sinceMs < edit.atMs || sinceMs > healthSinceMs)
  return { change: await withAuthor(isCause ? edit : undefined), node }
}
