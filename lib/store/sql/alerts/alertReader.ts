import type { AlertFilter, AlertReader, EarlierSubject } from '../../interfaces/alerts'
import type { MetadataReader } from '../../metadata/metadataReader'
import { int, mapped, ofTable, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { alertColumns, alertTables, queueColumns, transitionColumns, transitionTables } from './alertRows'

export function createAlertReader(statements: Statements): Omit<AlertReader, keyof MetadataReader> {
  return {
    async alerts(filter, { limit, after }) {
      const { where, values } = filterOf(statements, filter)
      if (after !== null) {
        where.push('(alert.active_ms, alert.id) < (?, ?)')
        values.push(after.activeMs, after.id)
      }
      return statements
        .select(alertColumns)
        .from(`${alertTables} ${whereOf(where)} ORDER BY alert.active_ms DESC, alert.id DESC LIMIT ?`)
        .all(...values, limit)
    },
    alert: async (id) => statements.select(alertColumns).from(`${alertTables} WHERE alert.id = ?`).get(id) ?? null,
    alertCounts: async () =>
      statements
        .select({ ruleId: text, clusterId: int, pending: inPhase('pending'), firing: inPhase('firing') })
        .from("alert WHERE phase IN ('pending', 'firing') GROUP BY rule_id, cluster_id")
        .all(),
    async alertHistory({ within, clusterId, rule, alertId }, { limit, beforeSeq }) {
      const { where, values } = filterOf(statements, {
        ...(within === undefined ? {} : { within }),
        ...(clusterId === undefined ? {} : { clusterId }),
        ...(rule === undefined ? {} : { rule }),
      })
      where.push(`step.kind <> 'changes'`)
      if (alertId !== undefined) {
        where.push('step.alert_id = ?')
        values.push(alertId)
      }
      if (beforeSeq !== null) {
        where.push('step.seq < ?')
        values.push(beforeSeq)
      }
      return statements
        .select(transitionColumns)
        .from(`${transitionTables} ${whereOf(where)} ORDER BY step.seq DESC LIMIT ?`)
        .all(...values, limit)
    },
    alertTransitionsAfter: async (seq, limit) =>
      statements
        .select(queueColumns)
        .from(`${transitionTables} WHERE step.seq > ? ORDER BY step.seq LIMIT ?`)
        .all(seq, limit),
    async earlierTexts(cluster, selection) {
      const subject = mapped(text, (json): EarlierSubject => JSON.parse(json))
      const texts = statements.select({
        ...ofTable('old', { id: int, atMs: int, subject, text }),
        rule: text('alert.rule'),
      })
      const from = 'earlier_text AS old JOIN alert ON alert.id = old.alert_id WHERE alert.cluster_id = ? AND old.id'
      return 'ids' in selection
        ? texts.from(`${from} ${statements.dialect.inIntegers}`).all(cluster.id, JSON.stringify(selection.ids))
        : texts.from(`${from} > ? ORDER BY old.id LIMIT ?`).all(cluster.id, selection.afterId, selection.limit)
    },
    alertEngine: async () =>
      statements
        .select({
          owner: mapped(text, (name) => name || null),
          rulesRevision: int,
          evaluatedMs: int.orNull,
          error: text.orNull,
        })
        .from('alert_engine')
        .get() ?? { owner: null, rulesRevision: 0, evaluatedMs: null, error: null },
  }
}

const inPhase = (phase: string) => int(`count(CASE WHEN phase = '${phase}' THEN 1 END)`)

function filterOf(
  { dialect }: Statements,
  { within, phases, clusterId, rule, severity, ids, during, isNotice }: AlertFilter,
): { where: string[]; values: unknown[] } {
  const where: string[] = []
  const values: unknown[] = []
  for (const [expression, allowed] of [
    ['cluster.name', within?.clusters],
    [dialect.jsonField('alert.labels', 'namespace'), within?.namespaces],
    ['alert.phase', phases],
    ['alert.id', ids],
  ] as const) {
    if (allowed === undefined) continue
    where.push(`${expression} ${dialect.inTexts}`)
    values.push(JSON.stringify(allowed))
  }
  for (const [column, value] of Object.entries({ cluster_id: clusterId, rule, severity })) {
    if (value === undefined) continue
    where.push(`alert.${column} = ?`)
    values.push(value)
  }
  if (during !== undefined) {
    where.push('alert.active_ms <= ? AND (alert.ends_ms IS NULL OR alert.ends_ms >= ?)')
    values.push(during.toMs, during.fromMs)
  }
  if (isNotice !== undefined) {
    // The JSON is searched as text, because PostgreSQL cannot parse one that has the NUL of a key.
    where.push(`${isNotice ? '' : 'NOT '}(alert.state LIKE ? OR alert.labels LIKE ? ESCAPE '!')`)
    values.push('%"recent":[{%', '%"auth!_change":"%')
  }
  return { where, values }
}

function whereOf(where: readonly string[]): string {
  return where.length === 0 ? '' : `WHERE ${where.join(' AND ')}`
}
