import { hash } from 'node:crypto'
import type { AcknowledgeableAlert } from '../../store'
import { incidentRule } from '../builtin/memberRules'
import type { DecryptedChannel } from './channels/decryptedChannel'
import { commonLabels, type Notification } from './notification'

/** The key that identifies a group of alerts at a receiver. It is JSON, with a `[name, value]` pair for each label. */

export function groupKeyOf(
  alert: AcknowledgeableAlert,
  labels: Readonly<Record<string, string>>,
  { groupBy }: DecryptedChannel,
): string {
  const values = groupBy.toSorted().map((name) => [name, labels[name] ?? ''])
  return boundedKey(values.length === 0 ? alert.groupKey : JSON.stringify([alert.groupKey, ...values]))
}

/** A long group key is hashed, because labels have any length and PostgreSQL limits an index entry to 2,704 bytes. */
export const boundedKey = (key: string) => (Buffer.byteLength(key) <= 2_000 ? key : hash('sha256', key))

/** A hashed key has none. */
export function labelsInKey(groupKey: string): Record<string, string> {
  try {
    const [inner, ...parts] = JSON.parse(groupKey)
    return { ...labelsInKey(inner), ...Object.fromEntries(parts.filter(Array.isArray)) }
  } catch {
    return {}
  }
}

export function groupLabelsOf(
  alerts: Notification['alerts'],
  groupKey: string,
  { groupBy }: DecryptedChannel,
): Record<string, string> {
  // An incident's group keeps its labels when other alerts join it.
  const own = alerts.filter(({ rule }) => rule === incidentRule)
  const common = commonLabels((own.length > 0 ? own : alerts).map((alert) => alert.labels))
  const names = ['alertname', 'cluster', ...groupBy, ...Object.keys(labelsInKey(groupKey))]
  return Object.fromEntries(Object.entries(common).filter(([name]) => names.includes(name)))
}
