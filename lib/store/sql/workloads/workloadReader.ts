import { minBigInt } from '@/lib/core/int64'
import { causeCodes, codeOf, OP_DELETE, opCodes, stepStatusCodes } from '../../codes'
import {
  changedSteps,
  type ObjectRow,
  type OwnedRow,
  type WorkloadIdentity,
  type WorkloadReader,
  type WorkloadStepRow,
} from '../../interfaces/workloads'
import type { ClusterRef } from '../../store'
import type { ReadParts } from '../changes/changeColumns'
import { existingKeys } from '../changes/existingKeys'
import { findEpochId } from '../clusters/epochReader'
import { batchCalls } from '../engine/batchCalls'
import { blob, code, int, int64, type RowOf } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { BoundSelect } from '../engine/statements'
import { createExistingWorkloads } from './existingWorkloads'
import { createKeptRows } from './keptRows'
import { createProvisionalReader } from './provisionalWorkloads'
import { createRangeReader } from './rangeReader'
import { createTrackedReader } from './trackedReader'
import {
  insightsAt,
  keyNameColumns,
  latestRolloutsSql,
  ownedColumns,
  podStepColumns,
  rolloutColumns,
  stepColumns,
} from './workloadColumns'

/** The objects read per batch, before yielding to the event loop. */
const batchSize = 2_000

export function createWorkloadReader(parts: ReadParts): WorkloadReader {
  const { statements, labels, values } = parts
  const { dialect } = statements
  const keyName = keyNameColumns(labels)
  const keyById = statements.select(keyName).from('key AS k WHERE k.id = ?')
  const epochIds = new Map<string, number>()
  const existing = createExistingWorkloads(statements)
  const shared = { existing, keptRows: createKeptRows(statements, existing) }

  /** Cached, because an epoch's ID never changes. */
  function epochIdOf(cluster: ClusterRef, epoch: number): number {
    const name = `${cluster.id} ${epoch}`
    if (!epochIds.has(name)) {
      const id = findEpochId(statements, cluster.id, epoch)
      if (id !== undefined) epochIds.set(name, id)
    }
    return epochIds.get(name) ?? -1
  }

  /** Builds a workload's possible keys. Keys of one resource share a prefix, which is read from any one of them. */
  function keysOfName(epochId: number, { kind, group, namespace, name }: WorkloadIdentity): Uint8Array[] {
    const [kindId] = labels.idsOf([kind])
    if (kindId === undefined) return []
    return statements
      .select({ group: labels.column('one.group_id'), sample: keyName })
      .from(`(SELECT w.group_id, min(w.key_id) AS key_id FROM workload AS w ${dialect.lookupJoin('key', 'own', 'own.id = w.key_id')}
          WHERE w.epoch_id = ? AND w.role = 0 AND w.kind_id = ? GROUP BY w.group_id, own.resource_id) AS one
        ${dialect.lookupJoin('key', 'k', 'k.id = one.key_id')}`)
      .all(epochId, kindId)
      .filter((row) => group === null || row.group === group)
      .map(({ sample }) => {
        const tail = `${sample.namespace === null ? '' : `${sample.namespace}/`}${sample.name ?? ''}`
        const prefix = sample.key.subarray(0, sample.key.byteLength - Buffer.byteLength(tail))
        return Buffer.concat([prefix, Buffer.from(`${namespace === null ? '' : `${namespace}/`}${name}`)])
      })
  }

  async function forEachKey<T>(keyIds: readonly number[], queryOf: (keyId: number) => BoundSelect<T>): Promise<T[]> {
    const found: T[] = []
    for (let from = 0; from < keyIds.length; from += batchSize) {
      if (from > 0) await nextTurn()
      for (const row of statements.each(keyIds.slice(from, from + batchSize), queryOf).flat()) found.push(row)
    }
    return found
  }

  return {
    ...createTrackedReader(parts, epochIdOf, shared),
    ...createRangeReader(parts, epochIdOf, shared),
    provisionalPage: createProvisionalReader(statements),

    async derivedThrough(cluster, epoch) {
      const select = statements.select(int64('through')).from('derivation WHERE epoch_id = ?')
      return (await statements.together(select, epochIdOf(cluster, epoch)))[0] ?? null
    },

    async isRebuilding(cluster, epoch) {
      const select = statements
        .select(int('1'))
        .from('derivation WHERE epoch_id = ? AND (rules IS NULL OR through < rebuild_through)')
      return select.get(epochIdOf(cluster, epoch)) !== undefined
    },

    async lastSuccessMs(cluster, epoch, keyId, through) {
      const select = statements
        .select(int('ended_ms'))
        .from(`rollout WHERE key_id = ? AND epoch_id = ? AND ended_revision <= ?
           AND cause = ${codeOf(causeCodes, 'run')} AND converged_ms IS NOT NULL ORDER BY from_revision DESC LIMIT 1`)
      return select.get(keyId, epochIdOf(cluster, epoch), through) ?? null
    },

    async trackedStep(cluster, epoch, keyId, revision) {
      const step = statements
        .select(stepColumns(labels, insightsAt('?', '?', '?')))
        .from(`workload_step AS s WHERE s.key_id = ? AND s.epoch_id = ? AND s.revision <= ?
           ORDER BY s.revision DESC LIMIT 1`)
        .get(...[0, 1].flatMap(() => [keyId, epochIdOf(cluster, epoch), revision]))
      return step === undefined || step.status === 'gone' || step.status === 'unrecorded' ? null : step
    },

    async findTracked(cluster, epoch, wanted) {
      const epochId = epochIdOf(cluster, epoch)
      const byKey = statements
        .select({ keyName, kind: labels.column('w.kind_id'), group: labels.column('w.group_id') })
        .from(`key AS k ${dialect.lookupJoin('workload', 'w', 'w.key_id = k.id AND w.epoch_id = ? AND w.role = 0')}
         WHERE k.cluster_id = ? AND ${dialect.keyEquals}`)
      for (const key of 'key' in wanted ? [wanted.key] : keysOfName(epochId, wanted)) {
        const found = byKey.get(epochId, cluster.id, key)
        if (found !== undefined) return { ...found.keyName, kind: found.kind ?? '', group: found.group ?? '' }
      }
      return null
    },

    workloadSteps: batchCalls((calls: readonly Parameters<WorkloadReader['workloadSteps']>[]) => {
      const source = `workload_step AS s WHERE ${transitionsInRange} ORDER BY s.revision DESC LIMIT ?`
      const plain = statements.select(stepColumns(labels)).from(source)
      const withInsights = statements
        .select(stepColumns(labels, insightsAt('s.key_id', 's.epoch_id', 's.revision - 1')))
        .from(source)
      const found = statements.each(calls, ([cluster, epoch, keyId, { from, to, limit, ...wanted }]) => {
        const select = wanted.withEarlierInsights || wanted.withHealthChanges ? withInsights : plain
        const epochId = epochIdOf(cluster, epoch)
        return [select, keyId, epochId, to, keyId, epochId, minBigInt(from, to), limit]
      })
      return (at) => {
        const steps = (found[at] ?? []).toReversed()
        return calls[at]?.[3].withHealthChanges ? withHealthChanges(steps) : steps
      }
    }),

    async rollouts(cluster, epoch, keyIds, through, without) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements
        .select(rolloutColumns)
        .from(`rollout WHERE key_id ${dialect.inIntegers} AND epoch_id = ? AND from_revision <= ?
           ${without ? `AND cause <> ${codeOf(causeCodes, without)}` : ''} ORDER BY key_id, from_revision`)
      return keyIds.length === 0 ? [] : select.all(JSON.stringify(keyIds), epochId, through)
    },

    async latestRollouts(cluster, epoch, keyIds, through) {
      const { last, converged } = latestRolloutsSql(dialect, '@keyId', '@epochId', '@through')
      const select = statements
        .select(rolloutColumns)
        .from(`(SELECT * FROM (${last}) AS a UNION SELECT * FROM (${converged}) AS b) AS r ORDER BY from_revision`)
      return forEachKey(keyIds, (keyId) => [select, { keyId, epochId: epochIdOf(cluster, epoch), through }])
    },

    async ownedBy(cluster, epoch, ownerIds, { from, to, limit }) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements
        .select(ownedColumns(labels))
        .from(`owned_object WHERE owner_id = ? AND epoch_id = ? AND from_revision <= ?
           AND (to_revision IS NULL OR to_revision >= ?)`)
      const found: OwnedRow[] = await forEachKey(ownerIds, (ownerId) => [select, ownerId, epochId, to, from])
      found.sort((a, b) =>
        a.fromRevision < b.fromRevision ? -1 : a.fromRevision > b.fromRevision ? 1 : a.keyId - b.keyId,
      )
      return found.slice(-limit)
    },

    async lastVersions(cluster, epoch, keys, { from, to, limit }) {
      const epochId = epochIdOf(cluster, epoch)
      const newest = statements.select(versionColumns).from(`change AS c ${dialect.indexedBy('change_key')}
         WHERE key_id = ? AND epoch_id = ? AND revision >= ? AND revision <= ? AND op <> ${OP_DELETE}
         ORDER BY revision DESC LIMIT 1`)
      const found: RowOf<typeof versionColumns>[] = []
      const existing = existingKeys(statements, cluster.id, [{ epochId, revision: from, through: to }], keys)
      for await (const { sql, values } of existing.batches()) {
        const ids = statements
          .select(int('id'))
          .from(`${existing.table} AS k WHERE ${sql}`)
          .all(...existing.values, ...values)
        for (const row of await forEachKey(ids, (keyId) => [newest, keyId, epochId, from, to])) found.push(row)
      }
      const shown = found.sort((a, b) => (a.revision < b.revision ? 1 : -1)).slice(0, limit)
      const names = statements.each(shown, ({ keyId }) => [keyById, keyId])
      values.fetch(shown.flatMap(({ valueId }) => valueId ?? []))
      return shown.flatMap(({ valueId, ...change }, at): ObjectRow[] => {
        const name = names[at]?.[0]
        return name === undefined
          ? []
          : [{ ...name, ...change, value: valueId === null ? null : values.read(valueId).raw }]
      })
    },

    async podSteps(cluster, epoch, keyIds, through) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements
        .select(podStepColumns(labels))
        .from('pod_step WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision')
      return forEachKey(keyIds, (keyId) => [select, keyId, epochId, through])
    },

    async terminatingPods(cluster, epoch, revision) {
      const epochId = epochIdOf(cluster, epoch)
      const ofPod = 'key_id = k.id AND epoch_id = point.epoch AND revision <= point.last'
      const keys = existingKeys(statements, cluster.id, [{ epochId, revision }])
      const terminating = codeOf(stepStatusCodes, 'Terminating')
      const since = `(SELECT min(revision) FROM pod_step WHERE ${ofPod} AND revision > coalesce(
        (SELECT max(revision) FROM pod_step WHERE ${ofPod} AND status <> ${terminating}), 0))`
      // `+ 0` keeps the planner from choosing the index of resources, which includes deleted keys.
      const resource = keys.isIndexed ? 'k.resource_id + 0' : 'k.resource_id'
      // CASE fixes the order of the two lookups, so that only terminating Pods need the second one.
      return statements
        .select({ key: blob('k.key'), namespace: labels.column('k.namespace_id'), sinceRevision: int64(since) })
        .from(`(SELECT CAST(? AS BIGINT) AS epoch, CAST(? AS BIGINT) AS last) AS point CROSS JOIN ${keys.table} AS k
         WHERE k.cluster_id = ? AND ${resource} ${dialect.inLiterals(labels.idsOf(['pods']))}
           AND CASE WHEN (SELECT status FROM pod_step WHERE ${ofPod} ORDER BY revision DESC LIMIT 1) = ${terminating}
             THEN (SELECT op FROM change ${dialect.indexedBy('change_key')} WHERE ${ofPod} ORDER BY revision DESC LIMIT 1)
           END <> ${OP_DELETE}`)
        .all(epochId, revision, ...keys.values, cluster.id)
    },

    async keyNames(_cluster, keyIds) {
      const found = await forEachKey([...new Set(keyIds)], (keyId) => [keyById, keyId])
      return new Map(found.map((one) => [one.keyId, one]))
    },
  }
}

/** Replaces the earlier insights of each transition with the steps that they had. */
function withHealthChanges(steps: readonly WorkloadStepRow[]): WorkloadStepRow[] {
  return steps.flatMap((stored, index) => {
    const [step, next] = [{ ...stored, insights: [] }, steps[index + 1]]
    return next === undefined ? step : [step, ...changedSteps(step, next.insights, next.atMs)]
  })
}

/** The transitions `s` from the one in effect at `from` up to `to`. Binds: key, epoch, to, key, epoch, from. */
const transitionsInRange = `s.key_id = ? AND s.epoch_id = ? AND s.revision <= ? AND s.revision >= coalesce(
  (SELECT revision FROM workload_step WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1), 0)`

const versionColumns = {
  keyId: int,
  revision: int64,
  op: code(opCodes),
  atMs: int,
  createRevision: int64,
  valueId: int.orNull,
}
