import { minBigInt } from '@/lib/core/int64'
import { codeOf, FIRST_NO_STATUS, OP_DELETE, opCodes, roleCodes, stepStatusCodes } from '../../codes'
import type {
  KeyName,
  ObjectRow,
  OwnedRow,
  StatusLane,
  StatusStepRow,
  TrackedRow,
  WorkloadReader,
} from '../../interfaces/workloads'
import type { ClusterRef } from '../../store'
import type { ReadParts } from '../changes/changeColumns'
import { keyPages, keysPerPage } from '../changes/keyRange'
import { findEpochId } from '../clusters/epochReader'
import { batchCalls } from '../engine/batchCalls'
import { code, int, int64, mapped, type RowOf } from '../engine/columns'
import type { Query } from '../engine/statements'
import {
  healthColumns,
  insightsAt,
  keyNameColumns,
  ownedColumns,
  podStepColumns,
  rolloutColumns,
  stepColumns,
} from './workloadColumns'

/** The objects read per batch, before yielding to the event loop. */
const batchSize = 2_000
/** A lane is one object's status over time. Each can have thousands of transitions, so these batches are smaller. */
const lanesPerBatch = 100

export function createWorkloadReader({ statements, labels, values }: ReadParts): WorkloadReader {
  const { dialect } = statements
  const keyName = keyNameColumns(labels)
  const keyById = statements.select(keyName).from('key AS k WHERE k.id = ?')
  const labelOf = (sql: string) => mapped(labels.column(sql), (label) => label ?? '')
  const laneStep = { ...laneColumns, ...healthColumns(labels) }
  const epochIds = new Map<string, number>()

  /** Cached, because an epoch's ID never changes. */
  function epochIdOf(cluster: ClusterRef, epoch: number): number {
    const name = `${cluster.id} ${epoch}`
    if (!epochIds.has(name)) {
      const id = findEpochId(statements, cluster.id, epoch)
      if (id !== undefined) epochIds.set(name, id)
    }
    return epochIds.get(name) ?? -1
  }

  function laneOf(kind: string, key: KeyName, rows: readonly RowOf<typeof laneStep>[]): StatusLane {
    const { keyId, namespace, name } = key
    const steps: StatusStepRow[] = []
    const replicas: StatusLane['replicas'][number][] = []
    for (const row of rows) {
      const { atMs, status, health, healthReason, healthSinceMs } = row
      const exists = status !== 'gone' && status !== 'unrecorded'
      const [desired, available] = exists ? [row.desired, row.available] : [null, null]
      const last = replicas.at(-1)
      if (last?.desired !== desired || last.available !== available) replicas.push({ atMs, desired, available })
      if (steps.at(-1)?.status === status && steps.at(-1)?.health === health) continue
      steps.push({
        atMs,
        sinceMs: atMs - row.since,
        status,
        reason: labels.textOf(row.reasonId),
        health,
        healthReason,
        healthSinceMs,
      })
    }
    return { keyId, kind, namespace, name: name ?? '', steps, replicas }
  }

  async function forEachKey<T>(keyIds: readonly number[], queryOf: (keyId: number) => Query<T>): Promise<T[]> {
    const found: T[] = []
    for (let from = 0; from < keyIds.length; from += batchSize) {
      if (from > 0) await new Promise(setImmediate)
      for (const row of statements.each(keyIds.slice(from, from + batchSize), queryOf).flat()) found.push(row)
    }
    return found
  }

  return {
    async derivedThrough(cluster, epoch) {
      const select = statements.select(int64('through')).from('derivation WHERE epoch_id = ?')
      return select.get(epochIdOf(cluster, epoch)) ?? null
    },

    async isRebuilding(cluster, epoch) {
      const select = statements
        .select(int('1'))
        .from('derivation WHERE epoch_id = ? AND (rules IS NULL OR through < rebuild_through)')
      return select.get(epochIdOf(cluster, epoch)) !== undefined
    },

    async trackedAt(cluster, epoch, revision, role) {
      const epochId = epochIdOf(cluster, epoch)
      const stepAtRevision = `s.key_id = w.key_id AND s.epoch_id = w.epoch_id AND s.revision =
           (SELECT revision FROM workload_step WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= ?
            ORDER BY revision DESC LIMIT 1)`
      const page = statements
        .select({
          keyName,
          kind: labelOf('w.kind_id'),
          group: labelOf('w.group_id'),
          step: stepColumns(labels, insightsAt('w.key_id', 'w.epoch_id')),
        })
        .from(`workload AS w ${dialect.lookupJoin('key', 'k', 'k.id = w.key_id')}
         ${dialect.lookupJoin('workload_step', 's', stepAtRevision)}
         WHERE w.epoch_id = ? AND w.role = ? AND w.key_id > ? AND (w.ended_revision IS NULL OR w.ended_revision > ?)
           AND s.status < ${FIRST_NO_STATUS}
         ORDER BY w.key_id LIMIT ${batchSize}`)
      const found: TrackedRow[] = []
      for (let after = 0; ; ) {
        const rows = page.all(revision, revision, epochId, codeOf(roleCodes, role), after, revision)
        for (const { keyName, kind, group, step } of rows) found.push(Object.assign(keyName, { kind, group, step }))
        const last = found.at(-1)
        if (rows.length < batchSize || last === undefined) return found
        after = last.keyId
        await new Promise(setImmediate)
      }
    },

    async trackedStep(cluster, epoch, keyId, revision) {
      const step = statements
        .select(stepColumns(labels, insightsAt('?', '?')))
        .from(`workload_step AS s WHERE s.key_id = ? AND s.epoch_id = ? AND s.revision <= ?
           ORDER BY s.revision DESC LIMIT 1`)
        .get(...[0, 1].flatMap(() => [keyId, epochIdOf(cluster, epoch), revision]))
      return step === undefined || step.status === 'gone' || step.status === 'unrecorded' ? null : step
    },

    async findTracked(cluster, epoch, { kind, group, namespace, name }) {
      const epochId = epochIdOf(cluster, epoch)
      const [kindId] = labels.idsOf([kind])
      const groupId = group === null ? null : (labels.idsOf([group])[0] ?? -1)
      if (kindId === undefined) return null
      // Keys of one kind share a prefix. Read any one of them to get that prefix, and build the wanted key from it.
      const samples = statements
        .select({ groupId: int('one.group_id'), sample: keyName })
        .from(`(SELECT w.group_id, min(w.key_id) AS key_id FROM workload AS w ${dialect.lookupJoin('key', 'own', 'own.id = w.key_id')}
            WHERE w.epoch_id = ? AND w.role = 0 AND w.kind_id = ? ${groupId === null ? '' : 'AND w.group_id = ?'}
            GROUP BY w.group_id, own.resource_id) AS one
         ${dialect.lookupJoin('key', 'k', 'k.id = one.key_id')}`)
      const exact = statements
        .select(keyName)
        .from(`key AS k ${dialect.lookupJoin('workload', 'w', 'w.key_id = k.id AND w.epoch_id = ? AND w.role = 0')}
         WHERE k.cluster_id = ? AND ${dialect.keyEquals}`)
      for (const row of samples.all(epochId, kindId, ...(groupId === null ? [] : [groupId]))) {
        const { sample } = row
        const tail = `${sample.namespace === null ? '' : `${sample.namespace}/`}${sample.name ?? ''}`
        const prefix = sample.key.subarray(0, sample.key.byteLength - Buffer.byteLength(tail))
        const key = Buffer.concat([prefix, Buffer.from(`${namespace === null ? '' : `${namespace}/`}${name}`)])
        const found = exact.get(epochId, cluster.id, key)
        if (found !== undefined) return { ...found, kind, group: labels.textOf(row.groupId) ?? '' }
      }
      return null
    },

    workloadSteps: batchCalls((calls: readonly Parameters<WorkloadReader['workloadSteps']>[]) => {
      const select = statements
        .select(stepColumns(labels))
        .from(`workload_step AS s WHERE ${transitionsInRange} ORDER BY s.revision DESC LIMIT ?`)
      const found = statements.each(calls, ([cluster, epoch, keyId, { from, to, limit }]) => {
        const epochId = epochIdOf(cluster, epoch)
        return [select, keyId, epochId, to, keyId, epochId, minBigInt(from, to), limit]
      })
      return (at) => (found[at] ?? []).toReversed()
    }),

    async statusSteps(cluster, epoch, role, { from, to }) {
      const epochId = epochIdOf(cluster, epoch)
      const workloads = statements
        .select({ kind: labelOf('w.kind_id'), keyName })
        .from(`workload AS w ${dialect.lookupJoin('key', 'k', 'k.id = w.key_id')}
           WHERE w.epoch_id = ? AND w.role = ? AND (w.ended_revision IS NULL OR w.ended_revision >= ?)`)
        .all(epochId, codeOf(roleCodes, role), from)
      const select = statements
        .select(laneStep)
        .from(`workload_step AS s WHERE ${transitionsInRange} ORDER BY revision`)
      const lanes: StatusLane[] = []
      for (let at = 0; at < workloads.length; at += lanesPerBatch) {
        if (at > 0) await new Promise(setImmediate)
        const some = workloads.slice(at, at + lanesPerBatch)
        const keyIds = some.map((row) => row.keyName.keyId)
        const steps = statements.each(keyIds, (keyId) => [select, keyId, epochId, to, keyId, epochId, from])
        lanes.push(...some.map((row, index) => laneOf(row.kind, row.keyName, steps[index] ?? [])))
      }
      return lanes
    },

    async rolloutsWithin(cluster, epoch, { from, to }) {
      const epochId = epochIdOf(cluster, epoch)
      const keyIds = statements.select(int('key_id')).from('workload WHERE epoch_id = ? AND role = 0').all(epochId)
      const select = statements
        .select(rolloutColumns)
        .from(`rollout WHERE key_id = ? AND epoch_id = ? AND from_revision <= ?
           AND (ended_revision IS NULL OR ended_revision >= ?) ORDER BY from_revision`)
      return forEachKey(keyIds, (keyId) => [select, keyId, epochId, to, from])
    },

    async rollouts(cluster, epoch, keyIds, through) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements
        .select(rolloutColumns)
        .from('rollout WHERE key_id = ? AND epoch_id = ? AND from_revision <= ? ORDER BY from_revision')
      return forEachKey(keyIds, (keyId) => [select, keyId, epochId, through])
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
      for (const rows of keyPages(statements, cluster.id, keys.from, keys.to)) {
        found.push(...statements.each(rows, ({ id: keyId }) => [newest, keyId, epochId, from, to]).flat())
        if (rows.length >= keysPerPage) await new Promise(setImmediate)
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

    async keyNames(keyIds) {
      const found = await forEachKey([...new Set(keyIds)], (keyId) => [keyById, keyId])
      return new Map(found.map((one) => [one.keyId, one]))
    },
  }
}

/** The transitions `s` from the one in effect at `from` up to `to`. Binds: key, epoch, to, key, epoch, from. */
const transitionsInRange = `s.key_id = ? AND s.epoch_id = ? AND s.revision <= ? AND s.revision >= coalesce(
  (SELECT revision FROM workload_step WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1), 0)`

const laneColumns = {
  atMs: int,
  status: code(stepStatusCodes),
  since: int,
  reasonId: int.orNull,
  desired: int.orNull,
  available: int.orNull('coalesce(available, ready)'),
}
const versionColumns = {
  keyId: int,
  revision: int64,
  op: code(opCodes),
  atMs: int,
  createRevision: int64,
  valueId: int.orNull,
}
