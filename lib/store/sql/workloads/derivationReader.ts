import { isMinorGap } from '@/lib/contract/history/gaps'
import { maxBigInt, minBigInt } from '@/lib/core/int64'
import { codeOf, FIRST_INSIGNIFICANT, linkCodes, NAMED_HEARTBEAT, OP_DELETE, opCodes, roleCodes } from '../../codes'
import type {
  DerivationEpoch,
  DerivationGap,
  KnownValues,
  ObjectFilter,
  ObjectRow,
  TrackedResumeState,
  WorkloadStepRow,
  WorkloadWriter,
} from '../../interfaces/workloads'
import type { ClusterRef } from '../../store'
import { newestSeq } from '../chain/historyHead'
import { changeOfKeyAt } from '../changes/changeColumns'
import { prefixEnd } from '../changes/keyRange'
import { gapWithTimes } from '../clusters/clusterReader'
import { gapKindColumn } from '../clusters/kindColumns'
import type { LabelReader } from '../clusters/labels'
import { blob, code, int, int64, lazy, ofTable, type RowOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { sweepState } from '../retention/sweepLease'
import type { ValueReader } from '../values/valueReader'
import { epochIdOf } from './derivedWriter'
import { insightsColumn, keyNameColumns, ownedColumns, rolloutColumns, stepColumns } from './workloadColumns'

/** The reads for workload derivation, which computes workload state from changes. They use the writer's connection. */

type Reads = Omit<WorkloadWriter, 'writeDerived' | 'addProvisional' | 'rewindDerived'>

/** The keys read per batch, before yielding to the event loop. */
const keysPerPage = 300
/** The number of earlier runs of a Job or CronJob that the next run is compared with. */
const maxRuns = 20
/** The transitions that are read per object at first. More are read if they do not reach back far enough. */
const initialLimit = 40

export function createDerivationReader(parts: {
  statements: Statements
  labels: LabelReader
  values: ValueReader
}): Reads {
  const { statements, labels, values } = parts
  const { dialect } = statements
  const resources = createResourceIds(statements)
  const resourceOfPrefix = new Map<string, string>()
  const objectColumns = {
    ...ofTable('c', {
      keyId: int,
      revision: int64,
      ordinal: int,
      op: code(opCodes),
      atMs: int,
      createRevision: int64,
      valueId: int.orNull,
    }),
    keyName: lazy(keyNameColumns(labels)),
  }

  function objectsOf(rows: readonly RowOf<typeof objectColumns>[], known?: KnownValues): ObjectRow[] {
    values.fetch(rows.flatMap(({ revision, ordinal, valueId }) => (known?.(revision, ordinal) ? [] : (valueId ?? []))))
    return statements.readTransaction(() =>
      rows.map(({ revision, ordinal, op, atMs, createRevision, valueId, keyName }) => {
        const value = op === 'delete' || valueId === null ? null : (known?.(revision, ordinal) ?? readable(valueId))
        return Object.assign(keyName(), { revision, op, atMs, createRevision, value })
      }),
    )
  }

  /** A corrupt value is treated as unreadable, so that it does not block the others. Verification reports it. */
  const readable = (valueId: number) => values.readUnlessCorrupt(valueId)?.raw ?? null

  const newestMs = statements
    .select(int('at_ms'))
    .from('change WHERE epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1')

  const newestSteps = statements
    .select(stepColumns(labels))
    .from('workload_step AS s WHERE s.key_id = ? AND s.epoch_id = ? ORDER BY s.revision DESC LIMIT ?')

  /** The object's transitions since `sinceMs`, oldest first. `first` holds the newest {@link initialLimit} of them. */
  function recentSteps(
    keyId: number,
    epochId: number,
    sinceMs: number,
    first: readonly WorkloadStepRow[],
    insights: WorkloadStepRow['insights'],
  ): WorkloadStepRow[] {
    for (let limit = initialLimit; ; limit *= 4) {
      const steps = limit === initialLimit ? first : newestSteps.all(keyId, epochId, limit)
      const outside = steps.findIndex((step) => step.atMs < sinceMs)
      if (outside === -1 && steps.length === limit) continue
      const recent = outside === -1 ? steps : steps.slice(0, outside + 1)
      const life = recent.findIndex(({ status }, at) => status === 'gone' || (status === 'unrecorded' && at > 0))
      const lived = (life === -1 ? recent : recent.slice(0, life)).toReversed()
      const newest = lived.pop()
      if (newest === undefined) return []
      // Insights can change without a transition, so attach the current ones to the newest transition.
      return [...lived, { ...newest, insights }]
    }
  }

  /**
   * The recorded gaps that affect the filter's resources. If a gap covers only some resources, its time is capped at
   * the time of the next stored change.
   */
  function declaredGaps(clusterId: number, epochId: number, filter: ObjectFilter): DerivationGap[] {
    const wanted = new Set(resources.of(filter).map(({ text }) => text))
    return statements
      .select({ ...gapWithTimes, kind: gapKindColumn })
      .from('gap AS g WHERE epoch_id = ? ORDER BY from_revision, ordinal')
      .all(epochId)
      .flatMap(({ keyPrefixes, afterMs, kind, ...gap }): DerivationGap[] => {
        if (isMinorGap({ kind })) return []
        if (keyPrefixes === null) return [{ ...gap, resources: null }]
        const lost = keyPrefixes.flatMap((prefix) => resourceUnder(clusterId, prefix) ?? [])
        const own = lost.filter((resource) => wanted.has(resource))
        return own.length === 0
          ? []
          : [{ ...gap, atMs: Math.min(gap.atMs, afterMs ?? gap.atMs), resources: [...new Set(own)].sort() }]
      })
  }

  /** The resource of the keys under a gap's prefix, which always covers an entire resource. Null if it has no keys. */
  function resourceUnder(clusterId: number, prefix: string): string | null {
    const id = `${clusterId} ${prefix}`
    const known = resourceOfPrefix.get(id)
    if (known !== undefined) return known
    const from = Buffer.from(prefix)
    const found = statements
      .select(labels.column('resource_id'))
      .from(
        `key WHERE cluster_id = ? AND ${dialect.keyAtLeast} AND ${dialect.keyBelow} ORDER BY ${dialect.keyIndexOrder} LIMIT 1`,
      )
      .get(clusterId, from, prefixEnd(from))
    const resource = found ?? null
    if (resource !== null) resourceOfPrefix.set(id, resource)
    return resource
  }

  /** Treats changes that were pruned before they were processed as a gap. The state after them is still exact. */
  function gapsOf(epochId: number, through: bigint, declared: readonly DerivationGap[]): DerivationGap[] {
    const removed = statements
      .select({
        toRevision: int64('revision'),
        atMs: int,
        beforeMs: int.orNull(`(SELECT c.at_ms FROM change AS c
            WHERE c.epoch_id = horizon.epoch_id AND c.revision <= ? ORDER BY c.revision DESC LIMIT 1)`),
      })
      .from('horizon WHERE epoch_id = ? AND revision > ? ORDER BY revision DESC LIMIT 1')
      .all(through, epochId, through)
    const horizon = removed[0]?.toRevision ?? through
    const known = declared.filter(({ toRevision }) => horizon === through || toRevision > horizon)
    const complete = [
      ...removed.map((gap) => ({ ...gap, fromRevision: through + 1n, resources: null })),
      ...known.filter((gap) => gap.resources === null),
    ]
    return [...complete.sort(byStart).reduce(joinedGaps, []), ...known.filter((gap) => gap.resources !== null)].sort(
      byStart,
    )
  }

  function rolloutResumeState(
    ofKey: readonly RowOf<typeof rolloutColumns>[],
    firstRevision: bigint,
  ): Pick<TrackedResumeState, 'open' | 'templates' | 'runs' | 'succeededMs' | 'failedMs'> {
    // The runs of a deleted object say nothing about a new one of the same name.
    const rows = ofKey.filter(({ cause, endedRevision }) => cause !== 'run' || (endedRevision ?? 0n) >= firstRevision)
    const runs = rows.flatMap((row) => (row.cause === 'run' && row.convergedMs !== null ? [row.convergedMs] : []))
    return {
      open: rows.find((row) => row.endedRevision === null) ?? null,
      templates: [...new Set(rows.flatMap(({ template }) => (template === null ? [] : [template])))],
      runs: runs.slice(-maxRuns),
      succeededMs: rows.findLast((row) => row.cause === 'run' && row.convergedMs !== null)?.endedMs ?? null,
      failedMs: rows.findLast((row) => row.cause === 'run' && row.outcome === 'failed')?.endedMs ?? null,
    }
  }

  /** A condition on the change `c` and its key `k`. Binds the two lists from {@link wantedIds}. */
  const wantedRows = `k.resource_id ${dialect.inIntegers}
    AND (c.significance < ${FIRST_INSIGNIFICANT} OR c.op = ${OP_DELETE} OR c.kind >= ${NAMED_HEARTBEAT}
         OR k.resource_id ${dialect.inIntegers})`

  /** The revision up to which retention has pruned. State before it cannot be derived again. */
  const horizonOf = (epochId: number) =>
    statements.select(int64.orNull('max(revision)')).from('horizon WHERE epoch_id = ?').get(epochId) ?? 0n

  function wantedIds(filter: ObjectFilter): [all: string, noisy: string] {
    const wanted = resources.of(filter)
    const withHeartbeats = wanted.filter(({ text }) => filter.withHeartbeats.has(text))
    return [JSON.stringify(wanted.map(({ id }) => id)), JSON.stringify(withHeartbeats.map(({ id }) => id))]
  }

  /**
   * Returns the lowest revision at which a resync added a past change or gap after hash chain link number `seq`.
   * The last change before a gap counts even if the filter excludes it, because the gap starts at that change's time.
   */
  function lateFrom(
    cluster: ClusterRef,
    epochId: number,
    seq: number,
    filter: ObjectFilter,
    gaps: readonly DerivationGap[],
  ): bigint | null {
    const starts = JSON.stringify(gaps.map(({ fromRevision }) => String(fromRevision)))
    const row = statements
      .select(int64.orNull('min(l.revision)'))
      .from(`late_change AS l
         ${dialect.lookupJoin('change', 'c', 'c.epoch_id = l.epoch_id AND c.revision = l.revision AND c.ordinal = l.ordinal')}
         ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
         WHERE l.epoch_id = ? AND l.seq > ? AND ((${wantedRows}) OR EXISTS (
           SELECT 1 FROM gap AS g WHERE g.epoch_id = l.epoch_id AND g.from_revision > l.revision
             AND g.from_revision ${dialect.inIntegers} AND NOT EXISTS (
             SELECT 1 FROM change AS n
             WHERE n.epoch_id = l.epoch_id AND n.revision > l.revision AND n.revision < g.from_revision)))`)
      .get(epochId, seq, ...wantedIds(filter), starts)
    const gap = statements
      .select(int64.orNull(`min(CAST(${dialect.jsonField('body', 'from')} AS BIGINT))`))
      .from(`chain_link
         WHERE cluster_id = ? AND seq > ? AND epoch_id = ? AND kind = ?
           AND CAST(${dialect.jsonField('body', 'from')} AS BIGINT) ${dialect.inIntegers}`)
      .get(cluster.id, seq, epochId, codeOf(linkCodes, 'gap'), starts)
    const found = [row, gap].flatMap((one) => one ?? [])
    if (found.length === 0) return null
    return maxBigInt(found.reduce(minBigInt), horizonOf(epochId))
  }

  return {
    async derivation(cluster, filter, taken) {
      const chainSeq = newestSeq(statements, cluster.id)
      return statements
        .select({
          epochId: int('e.id'),
          epoch: int('e.epoch'),
          storedRevision: int64('e.cursor_revision'),
          derivedThrough: int64.orNull('d.through'),
          rules: text.orNull('d.rules'),
          lateSeq: int('coalesce(d.late_seq, 0)'),
          purges: sweepState.purges,
        })
        .from('epoch AS e LEFT JOIN derivation AS d ON d.epoch_id = e.id WHERE e.cluster_id = ? ORDER BY e.epoch')
        .all(cluster.id)
        .map(({ epochId, lateSeq, rules, ...row }): DerivationEpoch => {
          const takenSeq = Math.max(lateSeq, taken?.epoch === row.epoch ? taken.chainSeq : 0)
          const gaps = declaredGaps(cluster.id, epochId, filter)
          const isOutdated = row.derivedThrough !== null && rules !== filter.rules
          return {
            ...row,
            isOutdated,
            gaps: gapsOf(epochId, row.derivedThrough ?? 0n, gaps),
            lateFrom: isOutdated
              ? maxBigInt(1n, horizonOf(epochId))
              : lateFrom(cluster, epochId, takenSeq, filter, gaps),
            chainSeq,
          }
        })
    },

    async underived() {
      return statements
        .select(ofTable('c', { id: int, name: text }), 'SELECT DISTINCT')
        .from(`cluster AS c JOIN epoch AS e ON e.cluster_id = c.id AND NOT c.deleted
           LEFT JOIN derivation AS d ON d.epoch_id = e.id
           WHERE e.cursor_revision > coalesce(d.through, 0) OR (d.through > 0 AND d.rules IS NULL) ORDER BY c.id`)
        .all()
    },

    async derivationResumeState(cluster, epoch, recentMs) {
      const epochId = epochIdOf(statements, cluster.id, epoch)
      const alive = statements
        .select({
          ...ofTable('w', { keyId: int, role: code(roleCodes), firstRevision: int64 }),
          kind: text('kind.text'),
          group: text('grp.text'),
        })
        .from(`workload AS w
           JOIN label AS kind ON kind.id = w.kind_id JOIN label AS grp ON grp.id = w.group_id
           WHERE w.epoch_id = ? AND w.ended_revision IS NULL`)
        .all(epochId)
      const through = statements.select(int64('through')).from('derivation WHERE epoch_id = ?').get(epochId)
      const atMs = newestMs.get(epochId, through ?? 0n) ?? 0
      const sinceMs = atMs - recentMs
      const newestInsights = statements
        .select({ insights: insightsColumn, revision: int64 })
        .from('workload_insight WHERE key_id = ? AND epoch_id = ? ORDER BY revision DESC LIMIT 1')
      const allRollouts = statements
        .select(rolloutColumns)
        .from('rollout WHERE key_id = ? AND epoch_id = ? ORDER BY ended_revision')
      const tracked: TrackedResumeState[] = []
      for (let from = 0; from < alive.length; from += keysPerPage) {
        if (from > 0) await new Promise(setImmediate)
        const some = alive.slice(from, from + keysPerPage)
        const insightRows = statements.each(some, ({ keyId }) => [newestInsights, keyId, epochId])
        const steps = statements.each(some, ({ keyId }) => [newestSteps, keyId, epochId, initialLimit])
        const rollouts = statements.each(some, ({ keyId }) => [allRollouts, keyId, epochId])
        for (const [at, row] of some.entries()) {
          const newest = insightRows[at]?.[0]
          tracked.push({
            ...row,
            endedRevision: null,
            recent: recentSteps(row.keyId, epochId, sinceMs, steps[at] ?? [], newest?.insights ?? []),
            insightRevision: newest?.revision ?? null,
            ...rolloutResumeState(rollouts[at] ?? [], row.firstRevision),
          })
        }
      }
      const owned = statements
        .select(ownedColumns(labels))
        .from('owned_object WHERE epoch_id = ? AND to_revision IS NULL')
        .all(epochId)
      return { tracked, owned, atMs }
    },

    checkpointPage: async (cluster, page) =>
      statements
        .select(blob('bytes'))
        .from('workload_checkpoint WHERE cluster_id = ? AND page = ?')
        .get(cluster.id, page) ?? null,

    async *objectsAt(cluster, epoch, revision, filter, skipsValue) {
      const epochId = epochIdOf(statements, cluster.id, epoch)
      const keys = statements.select(int('id')).from('key WHERE cluster_id = ? AND resource_id = ?')
      const newest = statements
        .select(objectColumns)
        .from(`key AS k ${dialect.lookupJoin('change', 'c', changeOfKeyAt(dialect), 'change_key')}
         WHERE k.id ${dialect.inIntegers} AND c.op <> ${OP_DELETE} ORDER BY k.id`)
      for (const { id } of resources.of(filter)) {
        const ids = keys.all(cluster.id, id)
        for (let at = 0; at < ids.length; at += keysPerPage) {
          const rows = newest.all(epochId, epochId, revision, JSON.stringify(ids.slice(at, at + keysPerPage)))
          for (const row of rows) if (skipsValue(row)) row.valueId = null
          yield objectsOf(rows)
          await new Promise(setImmediate)
        }
      }
    },

    async objectChanges(cluster, epoch, { after, through }, filter, limit, known) {
      const epochId = epochIdOf(statements, cluster.id, epoch)
      const [all, withHeartbeats] = wantedIds(filter)
      const select = statements
        .select(objectColumns)
        .from(`change AS c ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
         WHERE c.epoch_id = ? AND c.revision > ? AND c.revision <= ?
           AND ${wantedRows}
         ORDER BY c.revision, c.ordinal LIMIT ?`)
      let rows = select.all(epochId, after, through, all, withHeartbeats, limit)
      let reached = through
      const last = rows.at(-1)
      if (rows.length === limit && last !== undefined) {
        // The limit may have cut off part of the last revision. Leave that revision for the next call, or read it
        // in full if it is the only revision in the page.
        const cut = last.revision
        const complete = rows.filter(({ revision }) => revision < cut)
        reached = complete.length > 0 ? cut - 1n : cut
        rows =
          complete.length > 0 ? complete : select.all(epochId, after, cut, all, withHeartbeats, Number.MAX_SAFE_INTEGER)
      }
      const throughMs = last?.revision === reached ? last.atMs : (newestMs.get(epochId, reached) ?? 0)
      return { rows: objectsOf(rows, known), through: reached, throughMs }
    },
  }
}

const byStart = (a: DerivationGap, b: DerivationGap) => (a.fromRevision < b.fromRevision ? -1 : 1)

/** Merges overlapping gaps that cover all keys, because the state is only complete after the last one ends. */
function joinedGaps(gaps: readonly DerivationGap[], next: DerivationGap): DerivationGap[] {
  const last = gaps.at(-1)
  if (last === undefined || next.fromRevision > last.toRevision) return [...gaps, next]
  const end = next.toRevision > last.toRevision ? next : last
  return [...gaps.slice(0, -1), { ...last, toRevision: end.toRevision, atMs: end.atMs }]
}

/** Finds the label IDs of a filter's resources. Labels never change, so each is checked only once. */
function createResourceIds(statements: Statements) {
  const kept = new WeakMap<ObjectFilter, { through: number; ids: { id: number; text: string }[] }>()
  const newer = statements.select({ id: int, text }).from('label WHERE id > ? ORDER BY id')
  return {
    of(filter: ObjectFilter): readonly { readonly id: number; readonly text: string }[] {
      const known = kept.get(filter) ?? { through: 0, ids: [] }
      kept.set(filter, known)
      for (const { id, text } of newer.all(known.through)) {
        known.through = id
        if (filter.resources.has(text) || (filter.custom && customResource.test(text))) known.ids.push({ id, text })
      }
      return known.ids
    },
  }
}

/** Matches a custom resource's name. It also matches some other labels, but no key has those as its resource. */
const customResource = /^[a-z0-9-]+(\.[a-z0-9-]+)+$/
