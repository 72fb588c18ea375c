import { needsAttention } from '@/lib/core/cluster/healthRule'
import { type Run, runStates } from '@/lib/core/cluster/runs'
import {
  causeCodes,
  codeOf,
  fromCode,
  healthCodes,
  insightCodes,
  outcomeCodes,
  podPhaseCodes,
  stepStatusCodes,
} from '../../codes'
import type { RolloutFailure, StoredInsight, StoredKeyName } from '../../interfaces/workloads'
import { deadlineInsights, failureDeadlines, usualRollouts } from '../../interfaces/workloads'
import { describeKey, keyColumns, nameSql } from '../changes/keys'
import type { LabelReader } from '../clusters/labels'
import { code, int, int64, mapped, ofTable, type SqlColumn, text } from '../engine/columns'
import type { Dialect } from '../engine/dialect'

/** The columns of the derived tables, and the text formats that they store. */

const none: readonly StoredInsight[] = []

export const keyNameColumns = (labels: LabelReader) =>
  mapped(
    { keyId: int('k.id'), ...keyColumns },
    (row): StoredKeyName => Object.assign(describeKey(row, labels), { keyId: row.keyId }),
  )

export const nameColumns = (labels: LabelReader, dialect: Dialect) => ({
  namespace: labels.column('k.namespace_id'),
  name: text.orNull(nameSql(dialect)),
})

export const insightsColumn = mapped(text.orNull, insightsOfText)
const noInsights: SqlColumn<readonly StoredInsight[]> = { expressions: [], isBig: false, read: () => none }

/** The stored insights at a revision. Each argument is an SQL expression. */
export const insightsAt = (keyId: string, epochId: string, revision: string) =>
  mapped(
    text.orNull(`(SELECT insights FROM workload_insight
      WHERE key_id = ${keyId} AND epoch_id = ${epochId} AND revision <= ${revision} ORDER BY revision DESC LIMIT 1)`),
    insightsOfText,
  )

export const hasHealthChangesSql = `insights LIKE '%"healthChanges":%'`

/** Whether time can change the health in the column `insights`. Its text has a list per insight, which starts with the code. */
export const hasDeadlineSql = `(${hasHealthChangesSql} OR ${deadlineInsights.map((kind) => `insights LIKE '%[${codeOf(insightCodes, kind)},%'`).join(' OR ')})`

/** Older rows have no health, so it is mapped from the status. Rows of pruned history cannot be derived again. */
export const healthSql = 'coalesce(s.health, CASE WHEN s.status = 3 THEN 1 WHEN s.status > 3 THEN 4 ELSE s.status END)'

export const isDegradedSql = `${healthSql} = ${codeOf(healthCodes, 'Degraded')}`

/** An insight's code is followed by its time. Times have 13 digits, so they are compared as text, which cannot fail. */
const isPassedSql = (start: string) => `instr(i.insights, '${start}') > 0 AND
  substr(i.insights, CAST(instr(i.insights, '${start}') AS INTEGER) + ${start.length}, 13) <= CAST(s.at_ms AS TEXT)`

/** Whether the step `s` ends a failure that began without a write, and so has no step of its own. */
const endsOverdueSql = `(SELECT i.insights LIKE '%"health":"Degraded"%' OR ${failureDeadlines.map((kind) => isPassedSql(`[${codeOf(insightCodes, kind)},`)).join(' OR ')}
  FROM workload_insight AS i WHERE i.key_id = s.key_id AND i.epoch_id = s.epoch_id AND i.revision < s.revision
  ORDER BY i.revision DESC LIMIT 1)`

/** Whether a key was Degraded in any epoch. The argument is an SQL expression. */
export const hasFailedSql = (keyId: string) => `((SELECT 1 FROM workload_step AS s
  WHERE s.key_id = ${keyId} AND (${isDegradedSql} OR ${endsOverdueSql}) LIMIT 1) IS NOT NULL)`

const isPastRunSql = `coalesce(s.run, -1) = ${codeOf(runStates, 'past')}`

export const columnsOfRun = (run: Run | null) => ({
  run: run ? codeOf(runStates, run.state) : null,
  series: run ? [run.series, ...detailsOf(run)].join('/') : null,
})

/** The column `series` has the form `SERIES/KIND/NAME` for a part, and `SERIES//WORK/CREATED/ENDED` for a result. */
function detailsOf({ partOf, result }: Run): string[] {
  if (partOf) return [partOf.kind, partOf.name]
  return result ? ['', result.work, ...[result.createdMs, result.endedMs].map((ms) => Math.round(ms).toString(36))] : []
}

const runColumn = mapped({ code: int.orNull('s.run'), text: text.orNull('s.series') }, ({ code, text }): Run | null => {
  if (code === null) return null
  const [series = '', kind, name = '', created, ended = ''] = text?.split('/') ?? []
  const state = fromCode(runStates, code)
  if (created === undefined) return { series, state, partOf: kind === undefined ? null : { kind, name } }
  const result = { work: name, createdMs: Number.parseInt(created, 36), endedMs: Number.parseInt(ended, 36) }
  return { series, state, partOf: null, result }
})

export const needsAttentionSql = `(${healthSql} IN (${healthCodes.filter(needsAttention).map((one) => codeOf(healthCodes, one))})
  AND NOT ${isPastRunSql})`

export const healthSinceSql = 's.at_ms - coalesce(s.health_since, s.since)'

export const healthColumns = (labels: LabelReader) => ({
  health: code(healthCodes)(healthSql),
  healthReason: labels.column('CASE WHEN s.health IS NULL THEN s.reason_id ELSE s.health_reason_id END'),
  healthSinceMs: int(healthSinceSql),
  run: runColumn,
})

/** A transition `s`. Thousands are read at once, so the revision is read as text, which is much faster than bigint. */
export const stepColumns = (labels: LabelReader, insights = noInsights) =>
  ofTable('s', {
    keyId: int,
    revision: mapped(text('CAST(s.revision AS TEXT)'), BigInt),
    atMs: int,
    sinceMs: int('s.at_ms - s.since'),
    status: code(stepStatusCodes),
    reason: labels.column('s.reason_id'),
    ...healthColumns(labels),
    generation: int.orNull,
    observedGeneration: int.orNull('s.observed'),
    desired: int.orNull,
    current: int.orNull,
    updated: int.orNull,
    ready: int.orNull,
    available: int.orNull,
    insights,
  })

type Timing = Pick<StoredInsight, 'isForecast' | 'healthChanges'>

/** Encodes insights as `[[code, fromMs, untilMs, count, detail, ...keyIds, timing?], …]`, or null if there are none. */
export function textOfInsights(insights: readonly StoredInsight[]): string | null {
  if (insights.length === 0) return null
  return JSON.stringify(
    insights.map((one) => [
      codeOf(insightCodes, one.kind),
      one.fromMs ?? 0,
      one.untilMs ?? 0,
      one.count,
      one.detail,
      ...one.keyIds,
      ...(one.isForecast || one.healthChanges
        ? [{ isForecast: one.isForecast, healthChanges: one.healthChanges }]
        : []),
    ]),
  )
}

export function insightsOfText(text: string | null): readonly StoredInsight[] {
  if (text === null) return none
  // The cast is safe, because only textOfInsights writes this JSON.
  const stored = JSON.parse(text) as [number, number, number, number, string, ...(number | Timing)[]][]
  return stored.map(([code, fromMs, untilMs, count, detail, ...rest]) => ({
    kind: fromCode(insightCodes, code),
    fromMs: fromMs || null,
    untilMs: untilMs || null,
    count,
    detail,
    keyIds: rest.filter((one) => typeof one === 'number'),
    ...rest.find((one) => typeof one === 'object'),
  }))
}

export const podStepColumns = (labels: LabelReader) => ({
  keyId: int,
  revision: int64,
  atMs: int,
  phase: code(podPhaseCodes),
  status: mapped(code(stepStatusCodes), (status) =>
    status === 'gone' || status === 'unrecorded' ? 'Unknown' : status,
  ),
  restarts: int,
  reason: labels.column('reason_id'),
})

/** Whether the row `r` is a rollout, and not a baseline, scaling, a Job run or an edit that replaces no Pod. */
export const isRolloutSql = `r.cause NOT IN (${(['baseline', 'scale', 'run'] as const).map((one) => codeOf(causeCodes, one))})
  AND NOT (r.cause = ${codeOf(causeCodes, 'other')} AND r.template IS NOT NULL)`

/** Selects a workload's last rollout as of a revision, and the converged ones that make up its usual duration. */
export function latestRolloutsSql({ indexedBy }: Dialect, keyId: string, epochId: string, revision: string) {
  const newest = (condition: string, count: number) => `SELECT * FROM rollout AS r ${indexedBy('rollout_release')}
    WHERE r.key_id = ${keyId} AND r.epoch_id = ${epochId} AND r.from_revision <= ${revision} AND ${isRolloutSql} ${condition}
    ORDER BY r.from_revision DESC LIMIT ${count}`
  return {
    last: newest('', 1),
    converged: newest(`AND r.converged_ms IS NOT NULL AND r.ended_revision <= ${revision}`, usualRollouts),
  }
}

export const rolloutColumns = {
  keyId: int,
  fromRevision: int64,
  generation: int,
  startedMs: int,
  cause: code(causeCodes),
  outcome: code(outcomeCodes),
  endedRevision: int64.orNull,
  endedMs: int.orNull,
  convergedMs: int.orNull,
  template: int.orNull,
  failures: mapped(text.orNull, failuresOfText),
  replacedAt: mapped(text.orNull, replacedOfText),
}

export function textOfFailures(failures: readonly RolloutFailure[]): string | null {
  if (failures.length === 0) return null
  return JSON.stringify(failures.map((one) => [String(one.revision), one.atMs, one.keyId, one.reason, one.message]))
}

export function failuresOfText(text: string | null): RolloutFailure[] {
  if (text === null) return []
  // The cast is safe, because only textOfFailures writes this JSON.
  const stored = JSON.parse(text) as [string, number, number, string, string | null][]
  return stored.map(([revision, atMs, keyId, reason, message]) => ({
    revision: BigInt(revision),
    atMs,
    keyId,
    reason,
    message,
  }))
}

/** Encodes revisions as a comma-separated list, each as the difference from the previous one. */
export function textOfReplaced(revisions: readonly bigint[]): string | null {
  if (revisions.length === 0) return null
  return revisions.map((revision, at) => revision - (revisions[at - 1] ?? 0n)).join(',')
}

function replacedOfText(text: string | null): bigint[] {
  if (text === null) return []
  let revision = 0n
  return text.split(',').map((distance) => {
    revision += BigInt(distance)
    return revision
  })
}

export const ownedColumns = (labels: LabelReader) => ({
  ownerId: int,
  keyId: int,
  fromRevision: int64,
  fromMs: int,
  toRevision: int64.orNull,
  toMs: int.orNull,
  node: labels.column('node_id'),
})
