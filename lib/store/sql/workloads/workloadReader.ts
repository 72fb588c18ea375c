import { minBigInt } from '@/lib/core/int64'
import { codeOf, FIRST_NO_STATUS, OP_DELETE, opCodes, roleCodes, stepStatusCodes, wordOf } from '../../codes'
import type { ClusterRef } from '../../store'
import type {
  KeyName,
  ObjectRow,
  OwnedRow,
  StatusLane,
  StatusStepRow,
  TrackedRow,
  WorkloadReader,
} from '../../workloadStore'
import { justAfter } from '../changes/keyRange'
import { nameFrom } from '../changes/keys'
import type { LabelReader } from '../clusters/labels'
import { gathered } from '../engine/gathered'
import {
  bigOf,
  bytesOf,
  numberOf,
  numberOrNull,
  type Query,
  type Row,
  type Statements,
  textOrNull,
} from '../engine/statements'
import type { ValueReader } from '../values/valueReader'
import {
  ownedColumns,
  ownedOfRow,
  podStepColumns,
  podStepOfRow,
  rolloutColumns,
  rolloutOfRow,
  stepColumns,
  stepOfRow,
} from './workloadColumns'

/** Reads what was derived about workloads. */

/** Objects looked at between two turns of the event loop. */
const perTurn = 2_000
/** Each may have thousands of steps. */
const lanesPerTurn = 100

export function createWorkloadReader(parts: {
  statements: Statements
  labels: LabelReader
  values: ValueReader
}): WorkloadReader {
  const { statements, labels, values } = parts
  const keyById = statements.big(`SELECT ${keyColumns} FROM key AS k WHERE k.id = ?`)
  const epochIds = new Map<string, number>()

  /** An epoch keeps its id. */
  function epochIdOf(cluster: ClusterRef, epoch: number): number {
    const name = `${cluster.id} ${epoch}`
    if (!epochIds.has(name)) {
      const row = statements.raw('SELECT id FROM epoch WHERE cluster_id = ? AND epoch = ?').get(cluster.id, epoch)
      if (row !== undefined) epochIds.set(name, numberOf(row[0]))
    }
    return epochIds.get(name) ?? -1
  }

  function nameOfRow(row: Row, at: number): KeyName {
    const key = bytesOf(row[at + 1])
    return {
      keyId: numberOf(row[at]),
      key,
      resource: labels.textOf(numberOrNull(row[at + 2])),
      namespace: labels.textOf(numberOrNull(row[at + 3])),
      name: nameFrom(key, numberOrNull(row[at + 4]), textOrNull(row[at + 5])),
    }
  }

  function laneOf(workload: Row, rows: readonly Row[]): StatusLane {
    const { keyId, namespace, name } = nameOfRow(workload, 1)
    const steps: StatusStepRow[] = []
    const replicas: StatusLane['replicas'][number][] = []
    for (const [at, code, since, reasonId, wanted, actual] of rows) {
      const [atMs, status] = [numberOf(at), wordOf(stepStatusCodes, numberOf(code))]
      const exists = status !== 'gone' && status !== 'unrecorded'
      const [desired, available] = exists ? [numberOrNull(wanted), numberOrNull(actual)] : [null, null]
      const last = replicas.at(-1)
      if (last?.desired !== desired || last.available !== available) replicas.push({ atMs, desired, available })
      if (steps.at(-1)?.status === status) continue
      steps.push({ atMs, sinceMs: atMs - numberOf(since), status, reason: labels.textOf(numberOrNull(reasonId)) })
    }
    return { keyId, kind: labels.textOf(numberOf(workload[0])) ?? '', namespace, name: name ?? '', steps, replicas }
  }

  async function forEachKey<T>(
    keyIds: readonly number[],
    queryOf: (keyId: number) => Query,
    read: (row: Row) => T,
  ): Promise<T[]> {
    const found: T[] = []
    for (let from = 0; from < keyIds.length; from += perTurn) {
      if (from > 0) await new Promise(setImmediate)
      for (const rows of statements.each(keyIds.slice(from, from + perTurn), queryOf)) {
        for (const row of rows) found.push(read(row))
      }
    }
    return found
  }

  return {
    async derivedThrough(cluster, epoch) {
      const row = statements.big('SELECT through FROM derivation WHERE epoch_id = ?').get(epochIdOf(cluster, epoch))
      return row === undefined ? null : bigOf(row[0])
    },

    async trackedAt(cluster, epoch, revision, role) {
      const epochId = epochIdOf(cluster, epoch)
      const page = statements.raw(
        `SELECT w.kind_id, w.group_id, ${keyColumns}, ${stepColumns}, (SELECT insights FROM workload_insight
           WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= ? ORDER BY revision DESC LIMIT 1)
         FROM workload AS w CROSS JOIN key AS k ON k.id = w.key_id
         CROSS JOIN workload_step AS s ON s.key_id = w.key_id AND s.epoch_id = w.epoch_id AND s.revision =
           (SELECT revision FROM workload_step WHERE key_id = w.key_id AND epoch_id = w.epoch_id AND revision <= ?
            ORDER BY revision DESC LIMIT 1)
         WHERE w.epoch_id = ? AND w.role = ? AND w.key_id > ? AND (w.ended_revision IS NULL OR w.ended_revision > ?)
           AND s.status < ${FIRST_NO_STATUS}
         ORDER BY w.key_id LIMIT ${perTurn}`,
      )
      const found: TrackedRow[] = []
      for (let after = 0; ; ) {
        const rows = page.all(revision, revision, epochId, codeOf(roleCodes, role), after, revision)
        for (const row of rows) {
          found.push({
            ...nameOfRow(row, 2),
            kind: labels.textOf(numberOf(row[0])) ?? '',
            group: labels.textOf(numberOf(row[1])) ?? '',
            step: stepOfRow(row, labels, { at: 8, insights: row.at(-1) }),
          })
        }
        const last = found.at(-1)
        if (rows.length < perTurn || last === undefined) return found
        after = last.keyId
        await new Promise(setImmediate)
      }
    },

    async trackedStep(cluster, epoch, keyId, revision) {
      const row = statements
        .raw(
          `SELECT ${stepColumns}, (SELECT insights FROM workload_insight
             WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1)
           FROM workload_step AS s WHERE s.key_id = ? AND s.epoch_id = ? AND s.revision <= ?
           ORDER BY s.revision DESC LIMIT 1`,
        )
        .get(...[0, 1].flatMap(() => [keyId, epochIdOf(cluster, epoch), revision]))
      const step = row === undefined ? null : stepOfRow(row, labels, { insights: row.at(-1) })
      return step === null || step.status === 'gone' || step.status === 'unrecorded' ? null : step
    },

    async findTracked(cluster, epoch, { kind, group, namespace, name }) {
      const epochId = epochIdOf(cluster, epoch)
      const [kindId] = labels.idsOf([kind])
      const groupId = group === null ? null : (labels.idsOf([group])[0] ?? -1)
      if (kindId === undefined) return null
      // All keys of a kind begin alike: any one of them shows how, and then the key is known.
      const samples = statements.big(
        `SELECT one.group_id, ${keyColumns} FROM
           (SELECT w.group_id, min(w.key_id) AS key_id FROM workload AS w CROSS JOIN key AS own ON own.id = w.key_id
            WHERE w.epoch_id = ? AND w.role = 0 AND w.kind_id = ? ${groupId === null ? '' : 'AND w.group_id = ?'}
            GROUP BY w.group_id, own.resource_id) AS one
         CROSS JOIN key AS k ON k.id = one.key_id`,
      )
      const exact = statements.big(
        `SELECT ${keyColumns} FROM key AS k CROSS JOIN workload AS w ON w.key_id = k.id AND w.epoch_id = ? AND w.role = 0
         WHERE k.cluster_id = ? AND k.key = ?`,
      )
      for (const row of samples.all(epochId, kindId, ...(groupId === null ? [] : [groupId]))) {
        const sample = nameOfRow(row, 1)
        const tail = `${sample.namespace === null ? '' : `${sample.namespace}/`}${sample.name ?? ''}`
        const prefix = sample.key.subarray(0, sample.key.byteLength - Buffer.byteLength(tail))
        const key = Buffer.concat([prefix, Buffer.from(`${namespace === null ? '' : `${namespace}/`}${name}`)])
        const found = exact.get(epochId, cluster.id, key)
        if (found !== undefined) return { ...nameOfRow(found, 0), kind, group: labels.textOf(numberOf(row[0])) ?? '' }
      }
      return null
    },

    workloadSteps: gathered((calls: readonly Parameters<WorkloadReader['workloadSteps']>[]) => {
      const select = statements.raw(
        `SELECT ${stepColumns} FROM workload_step AS s WHERE ${stepsInForce} ORDER BY s.revision DESC LIMIT ?`,
      )
      const found = statements.each(calls, ([cluster, epoch, keyId, { from, to, limit }]) => {
        const epochId = epochIdOf(cluster, epoch)
        return [select, keyId, epochId, to, keyId, epochId, minBigInt(from, to), limit]
      })
      return (at) => (found[at] ?? []).map((row) => stepOfRow(row, labels)).reverse()
    }),

    async statusSteps(cluster, epoch, role, { from, to }) {
      const epochId = epochIdOf(cluster, epoch)
      const workloads = statements
        .raw(
          `SELECT w.kind_id, ${keyColumns} FROM workload AS w CROSS JOIN key AS k ON k.id = w.key_id
           WHERE w.epoch_id = ? AND w.role = ? AND (w.ended_revision IS NULL OR w.ended_revision >= ?)`,
        )
        .all(epochId, codeOf(roleCodes, role), from)
      const select = statements.raw(
        `SELECT at_ms, status, since, reason_id, desired, coalesce(available, ready) FROM workload_step AS s
         WHERE ${stepsInForce} ORDER BY revision`,
      )
      const lanes: StatusLane[] = []
      for (let at = 0; at < workloads.length; at += lanesPerTurn) {
        if (at > 0) await new Promise(setImmediate)
        const some = workloads.slice(at, at + lanesPerTurn)
        const steps = statements.each(some, ([, keyId]) => [select, keyId, epochId, to, keyId, epochId, from])
        lanes.push(...some.map((row, index) => laneOf(row, steps[index] ?? [])))
      }
      return lanes
    },

    async rolloutsWithin(cluster, epoch, { from, to }) {
      const epochId = epochIdOf(cluster, epoch)
      const keyIds = statements
        .raw('SELECT key_id FROM workload WHERE epoch_id = ? AND role = 0')
        .all(epochId)
        .map((row) => numberOf(row[0]))
      const select = statements.big(
        `SELECT ${rolloutColumns} FROM rollout WHERE key_id = ? AND epoch_id = ? AND from_revision <= ?
           AND (ended_revision IS NULL OR ended_revision >= ?) ORDER BY from_revision`,
      )
      return forEachKey(keyIds, (keyId) => [select, keyId, epochId, to, from], rolloutOfRow)
    },

    async rollouts(cluster, epoch, keyIds, through) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements.big(
        `SELECT ${rolloutColumns} FROM rollout WHERE key_id = ? AND epoch_id = ? AND from_revision <= ?
         ORDER BY from_revision`,
      )
      return forEachKey(keyIds, (keyId) => [select, keyId, epochId, through], rolloutOfRow)
    },

    async ownedBy(cluster, epoch, ownerIds, { from, to, limit }) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements.big(
        `SELECT ${ownedColumns} FROM owned_object WHERE owner_id = ? AND epoch_id = ? AND from_revision <= ?
           AND (to_revision IS NULL OR to_revision >= ?)`,
      )
      const found: OwnedRow[] = await forEachKey(
        ownerIds,
        (ownerId) => [select, ownerId, epochId, to, from],
        (row) => ownedOfRow(row, labels),
      )
      found.sort((a, b) =>
        a.fromRevision < b.fromRevision ? -1 : a.fromRevision > b.fromRevision ? 1 : a.keyId - b.keyId,
      )
      return found.slice(-limit)
    },

    async lastVersions(cluster, epoch, keys, { from, to, limit }) {
      const epochId = epochIdOf(cluster, epoch)
      const bounded = keys.to.byteLength > 0
      const page = statements.raw(
        `SELECT id, key FROM key WHERE cluster_id = ? AND key >= ? ${bounded ? 'AND key < ?' : ''} ORDER BY key
         LIMIT ${perTurn}`,
      )
      const newest = statements.big(
        `SELECT revision, at_ms, create_revision, value_id, op, key_id FROM change AS c INDEXED BY change_key
         WHERE key_id = ? AND epoch_id = ? AND revision >= ? AND revision <= ? AND op <> ${OP_DELETE}
         ORDER BY revision DESC LIMIT 1`,
      )
      const found: Row[] = []
      for (let first = keys.from; ; ) {
        const rows = page.all(cluster.id, first, ...(bounded ? [keys.to] : []))
        found.push(...statements.each(rows, ([keyId]) => [newest, keyId, epochId, from, to]).flat())
        const last = rows.at(-1)
        if (last === undefined || rows.length < perTurn) break
        first = justAfter(bytesOf(last[1]))
        await new Promise(setImmediate)
      }
      const shown = found.sort((a, b) => (bigOf(a[0]) < bigOf(b[0]) ? 1 : -1)).slice(0, limit)
      const names = statements.each(shown, (row) => [keyById, row[5]])
      values.fetch(shown.flatMap((row) => numberOrNull(row[3]) ?? []))
      return shown.flatMap((row, at): ObjectRow[] => {
        const name = names[at]?.[0]
        if (name === undefined) return []
        const valueId = numberOrNull(row[3])
        return [
          {
            ...nameOfRow(name, 0),
            revision: bigOf(row[0]),
            op: wordOf(opCodes, numberOf(row[4])),
            atMs: numberOf(row[1]),
            createRevision: bigOf(row[2]),
            value: valueId === null ? null : values.read(valueId).raw,
          },
        ]
      })
    },

    async podSteps(cluster, epoch, keyIds, through) {
      const epochId = epochIdOf(cluster, epoch)
      const select = statements.big(
        `SELECT ${podStepColumns} FROM pod_step WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision`,
      )
      return forEachKey(
        keyIds,
        (keyId) => [select, keyId, epochId, through],
        (row) => podStepOfRow(row, labels),
      )
    },

    async keyNames(keyIds) {
      const found = await forEachKey(
        [...new Set(keyIds)],
        (keyId) => [keyById, keyId],
        (row) => nameOfRow(row, 0),
      )
      return new Map(found.map((one) => [one.keyId, one]))
    },
  }
}

/** Steps `s` up to a revision, from the one that holds at an earlier one. Binds: key, epoch, to, key, epoch, from. */
const stepsInForce = `s.key_id = ? AND s.epoch_id = ? AND s.revision <= ? AND s.revision >= coalesce(
  (SELECT revision FROM workload_step WHERE key_id = ? AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1), 0)`

const keyColumns = 'k.id, k.key, k.resource_id, k.namespace_id, k.name_tail, k.name'
