import type { AlertFilter, AlertReader } from '../../alerts'
import type { MetadataReader } from '../../metadata/metadataReader'
import { numberOf, numberOrNull, type Statements, textOf, textOrNull } from '../engine/statements'
import { alertOfRow, selectAlerts, selectSteps, stepOfRow } from './alertRows'

/** Alerts, their history and the rules, for screens and for notifications. */
export function createAlertReader(statements: Statements): Omit<AlertReader, keyof MetadataReader> {
  return {
    async alerts(filter, { limit, after }) {
      const { where, values } = filterOf(filter)
      if (after !== null) {
        where.push('(alert.active_ms, alert.id) < (?, ?)')
        values.push(after.activeMs, after.id)
      }
      return statements
        .big(`${selectAlerts} ${whereOf(where)} ORDER BY alert.active_ms DESC, alert.id DESC LIMIT ?`)
        .all(...values, limit)
        .map(alertOfRow)
    },
    async alert(id) {
      const row = statements.big(`${selectAlerts} WHERE alert.id = ?`).get(id)
      return row === undefined ? null : alertOfRow(row)
    },
    async alertCounts() {
      return statements
        .raw(
          `SELECT rule_id, cluster_id, count(CASE WHEN phase = 'pending' THEN 1 END), count(CASE WHEN phase = 'firing' THEN 1 END) FROM alert
           WHERE phase IN ('pending', 'firing') GROUP BY rule_id, cluster_id`,
        )
        .all()
        .map((row) => ({
          ruleId: textOf(row[0]),
          clusterId: numberOf(row[1]),
          pending: numberOf(row[2]),
          firing: numberOf(row[3]),
        }))
    },
    async alertHistory({ within, clusterId, rule, alertId }, { limit, beforeSeq }) {
      const { where, values } = filterOf({
        ...(within === undefined ? {} : { within }),
        ...(clusterId === undefined ? {} : { clusterId }),
        ...(rule === undefined ? {} : { rule }),
      })
      if (alertId !== undefined) {
        where.push('step.alert_id = ?')
        values.push(alertId)
      }
      if (beforeSeq !== null) {
        where.push('step.seq < ?')
        values.push(beforeSeq)
      }
      return statements
        .big(`${selectSteps} ${whereOf(where)} ORDER BY step.seq DESC LIMIT ?`)
        .all(...values, limit)
        .map(stepOfRow)
    },
    alertStepsAfter: async (seq, limit) =>
      statements.big(`${selectSteps} WHERE step.seq > ? ORDER BY step.seq LIMIT ?`).all(seq, limit).map(stepOfRow),
    async alertEngine() {
      const row = statements.raw('SELECT owner, rules_revision, evaluated_ms, error FROM alert_engine').get()
      if (row === undefined) return { owner: null, rulesRevision: 0, evaluatedMs: null, error: null }
      return {
        owner: textOf(row[0]) || null,
        rulesRevision: numberOf(row[1]),
        evaluatedMs: numberOrNull(row[2]),
        error: textOrNull(row[3]),
      }
    },
  }
}

function filterOf({ within, phases, clusterId, rule, severity }: AlertFilter): {
  where: string[]
  values: unknown[]
} {
  const where: string[] = []
  const values: unknown[] = []
  for (const [expression, allowed] of [
    ['cluster.name', within?.clusters],
    ["json_extract(alert.labels, '$.namespace')", within?.namespaces],
    ['alert.phase', phases],
  ] as const) {
    if (allowed === undefined) continue
    where.push(`${expression} IN (${allowed.map(() => '?').join(', ')})`)
    values.push(...allowed)
  }
  for (const [column, value] of [
    ['cluster_id', clusterId],
    ['rule', rule],
    ['severity', severity],
  ] as const) {
    if (value === undefined) continue
    where.push(`alert.${column} = ?`)
    values.push(value)
  }
  return { where, values }
}

function whereOf(where: readonly string[]): string {
  return where.length === 0 ? '' : `WHERE ${where.join(' AND ')}`
}
