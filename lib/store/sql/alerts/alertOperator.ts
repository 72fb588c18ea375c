import { ScopeError } from '@/lib/core/errors'
import type { AlertOperator } from '../../alerts'
import type { LoggedParts, Shown } from '../access/operatorLog'
import { numberOf, textOf, textOrNull } from '../engine/statements'
import { announceRules } from './alertWriter'

/** What people change of rules and alerts. Each is one transaction. */
export function createAlertOperator({ statements, pulses, clock, change }: LoggedParts): AlertOperator {
  function shownRule(id: string): Shown | null {
    const row = statements.raw('SELECT name, document FROM alert_rule WHERE id = ?').get(id)
    return row === undefined ? null : { ...JSON.parse(textOf(row[1])), name: textOf(row[0]) }
  }
  function shownAlert(id: string): Shown | null {
    const row = statements
      .raw(
        `SELECT alert.rule, cluster.name, acked.by, acked.note FROM alert JOIN cluster ON cluster.id = alert.cluster_id
         LEFT JOIN alert_acknowledgement AS acked ON acked.alert_id = alert.id WHERE alert.id = ?`,
      )
      .get(id)
    if (row === undefined) return null
    const [acknowledgedBy, note] = [textOrNull(row[2]), textOrNull(row[3])]
    return { name: textOf(row[0]), cluster: textOf(row[1]), acknowledgedBy, note }
  }
  return {
    saveAlertRule: async ({ id, name, source, document }) =>
      change({ kind: 'alert rule', read: () => shownRule(id) }, () => {
        const taken = statements.raw('SELECT 1 FROM alert_rule WHERE name = ? AND source = ? AND id <> ?')
        if (taken.get(name, source, id) !== undefined) {
          throw new ScopeError(
            'BAD_REQUEST',
            `A rule named ${JSON.stringify(name)} already exists. Choose another name.`,
            {
              subject: 'name',
            },
          )
        }
        statements
          .run('INSERT OR REPLACE INTO alert_rule (id, name, source, document, updated_ms) VALUES (?, ?, ?, ?, ?)')
          .run(id, name, source, JSON.stringify(document), clock.nowMs())
        announceRules(statements, pulses)
      }),
    deleteAlertRule: async (id) =>
      change({ kind: 'alert rule', read: () => shownRule(id) }, () => {
        const { changes } = statements.run(`DELETE FROM alert_rule WHERE id = ? AND source <> 'settings'`).run(id)
        if (changes > 0) announceRules(statements, pulses)
        return changes > 0
      }),
    acknowledgeAlert: async (alertId, { by, note }) =>
      change({ kind: 'alert', read: () => shownAlert(alertId) }, () => {
        const row = statements.raw('SELECT cluster_id, value, summary FROM alert WHERE id = ?').get(alertId)
        if (row === undefined) return false
        const atMs = clock.nowMs()
        statements
          .run('INSERT OR REPLACE INTO alert_acknowledgement (alert_id, at_ms, by, note) VALUES (?, ?, ?, ?)')
          .run(alertId, atMs, by, note)
        statements
          .run(
            `INSERT INTO alert_transition (alert_id, kind, at_ms, value, summary, by, note)
             VALUES (?, 'acknowledged', ?, ?, ?, ?, ?)`,
          )
          .run(alertId, atMs, row[1], row[2], by, note)
        pulses.bump(numberOf(row[0]), 'alerts')
        return true
      }),
  }
}
