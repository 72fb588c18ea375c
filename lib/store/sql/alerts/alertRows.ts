import type { ChangeRecord, Wording, Wordings } from '@/lib/contract'
import { severities } from '@/lib/contract/api/constants'
import type { AcknowledgeableAlert, AlertInput, AlertTransitionRow, QueuedChangesRow } from '../../interfaces/alerts'
import { int, int64, json, mapped, ofTable, optional, real, sqlOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

function oneOf<const Value extends string>(values: readonly Value[]) {
  return mapped(text, (value) => {
    const known = values.find((one) => one === value)
    if (known === undefined) throw new TypeError(`expected one of ${values.join(', ')}, got ${value}`)
    return known
  })
}
const phases = ['pending', 'firing', 'resolved', 'cancelled'] as const
const textMap = mapped(json, (parsed) =>
  Object.fromEntries(Object.entries(parsed ?? {}).map(([name, value]) => [name, String(value)])),
)

const optionalJson = <Value>() =>
  mapped(text.orNull, (json): Value | undefined => JSON.parse(json ?? 'null') ?? undefined)

const stored = {
  id: text,
  fingerprint: text,
  ruleId: text,
  rule: text,
  severity: oneOf(severities),
  phase: oneOf(phases),
  activeMs: int,
  startsMs: int.orNull,
  endsMs: int.orNull,
  evaluatedMs: int,
  value: real.orNull,
  peak: real.orNull,
  threshold: real,
  comparison: text,
  unit: text,
  labels: textMap,
  summary: text,
  annotations: textMap,
  wordings: optionalJson<Wordings>(),
  runbookUrl: text.orNull,
  groupKey: text,
  supersededBy: text.orNull,
  leaderChangeTerm: int64.orNull,
}
const common = { ...ofTable('alert', stored), cluster: ofTable('cluster', { id: int, name: text }) }

/** `openAlertColumns` and `alertColumns` are selected from {@link alertTables}. */
export const openAlertColumns = { ...common, state: json('alert.state') }
export const alertColumns = mapped(
  { ...openAlertColumns, acknowledged: optional(ofTable('acked', { atMs: int, by: text, note: text })) },
  ({ state, ...alert }): AcknowledgeableAlert => ({
    ...alert,
    ...changesOf(state),
    asOfMs: asOfMsOf(state),
    burst: (state as Pick<AcknowledgeableAlert, 'burst'> | null)?.burst,
  }),
)
export const alertTables = `alert JOIN cluster ON cluster.id = alert.cluster_id AND NOT cluster.deleted
  LEFT JOIN alert_acknowledgement AS acked ON acked.alert_id = alert.id`

const kinds = [...phases, 'acknowledged'] as const
const step = {
  alertId: text,
  seq: int,
  atMs: int,
  value: real.orNull,
  summary: text,
  wording: optionalJson<Wording>(),
  by: text.orNull,
  note: text.orNull,
}
export const transitionColumns = { alert: alertColumns, ...ofTable('step', { ...step, kind: oneOf(kinds) }) }
/** A row of the kind `changes` has its records in `note`. */
export const queueColumns = mapped(
  { alert: alertColumns, ...ofTable('step', { ...step, kind: oneOf([...kinds, 'changes']) }) },
  ({ kind, ...row }): AlertTransitionRow | QueuedChangesRow => {
    const { alertId, seq, atMs, alert, note } = row
    return kind === 'changes'
      ? { alertId, seq, atMs, alert, kind, changes: JSON.parse(note ?? '[]') }
      : { ...row, kind }
  },
)
export const transitionTables = `alert_transition AS step JOIN alert ON alert.id = step.alert_id
  JOIN cluster ON cluster.id = alert.cluster_id AND NOT cluster.deleted
  LEFT JOIN alert_acknowledgement AS acked ON acked.alert_id = alert.id`

export function saveAlert(statements: Statements, alert: AlertInput): void {
  const { id: _key, ...others } = stored
  statements.upsert('alert', 'id', `${sqlOf(others)}, cluster_id, state`).save({
    ...alert,
    clusterId: alert.cluster.id,
    value: finiteOrNull(alert.value),
    peak: finiteOrNull(alert.peak),
    labels: JSON.stringify(alert.labels),
    annotations: JSON.stringify(alert.annotations),
    wordings: JSON.stringify(alert.wordings) ?? null,
    state: JSON.stringify(alert.state),
  })
}

function changesOf(state: unknown): Pick<AcknowledgeableAlert, 'changeId' | 'change' | 'recentChanges'> {
  const { details, changes } = (state ?? {}) as {
    details?: { changeId?: string }
    changes?: { recent: ChangeRecord[] }
  }
  const change = changes?.recent.at(-1)
  if (change !== undefined) return { changeId: change.id, change, recentChanges: changes?.recent }
  return details?.changeId === undefined ? {} : { changeId: details.changeId }
}

/** JSON cannot represent NaN or infinity. */
const finiteOrNull = (value: number | null) => (value !== null && Number.isFinite(value) ? value : null)

function asOfMsOf(state: unknown): number | undefined {
  const asOfMs = (state as { hold?: { asOfMs?: unknown } } | null)?.hold?.asOfMs
  return typeof asOfMs === 'number' ? asOfMs : undefined
}
