import { severityRank } from '../../format/severity'
import { incidentRule } from '../builtin/memberRules'
import { defaultGroupIntervalMs, type GroupDocument, type Statement } from './groupDocument'
import { type Causes, type StatedCause, unknownCause } from './incidents/corrections'
import type { NotifiedAlert } from './notification'

/** Reads and extends the record of what a channel was told about a group. */

export const highestRank = (some: readonly Pick<Statement, 'severity'>[]) =>
  some.reduce((rank, { severity }) => Math.max(rank, severityRank[severity]), -1)

export const lastMessageOf = ({ statements, lastMs }: GroupDocument) =>
  statements.filter(({ atMs, isCorrection }) => atMs === lastMs && !isCorrection)

/** The built-in rule tells incidents apart by its groups. Other rules about incidents may have only one group. */
const statementsAbout = ({ rule, labels }: NotifiedAlert, statements: readonly Statement[]) =>
  statements.filter((one) => one.rule === rule && (rule === incidentRule || one.incident === labels.incident))

/** The highest severity in the last message about an alert's rule, or -1. An earlier message counts only if it is recent. */
export function knownRankOf(alert: NotifiedAlert, { statements, lastMs }: GroupDocument): number {
  const known = statementsAbout(alert, statements).filter(
    ({ atMs, isCorrection }) => !isCorrection && (atMs === lastMs || alert.startsMs - atMs < defaultGroupIntervalMs),
  )
  return highestRank(known.filter(({ atMs }) => atMs === known.at(-1)?.atMs))
}

/** Returns the causes that were stated for an alert's incident, the last one at its severity, and the corrections. */
export function causesStatedFor(
  { labels, severity }: Pick<NotifiedAlert, 'labels' | 'severity'>,
  group: GroupDocument,
) {
  const own = group.statements.filter(({ incident, cause }) => incident === labels.incident && cause !== undefined)
  return {
    all: own.flatMap(({ cause }) => cause ?? []),
    stated: own.findLast((one) => one.severity === severity)?.cause,
    corrections: own.filter(({ isCorrection }) => isCorrection).length,
  }
}

const asStated = (cause?: StatedCause): StatedCause | undefined =>
  cause && {
    kind: cause.kind,
    members: cause.members,
    title: cause.title,
    stepKind: cause.stepKind,
    elections: cause.elections,
  }

/** Adds what a message says about these alerts, and drops the statements that no decision needs any more. */
export function withStatements(
  group: GroupDocument,
  alerts: readonly NotifiedAlert[],
  causes: Causes,
  message: Pick<Statement, 'atMs' | 'isCorrection'>,
): Statement[] {
  const added = alerts.map((alert): Statement => {
    const { id, rule, severity, firing, labels } = alert
    // A message about an incident that cannot be read has no cause.
    const unread = rule === incidentRule && firing ? (causesStatedFor(alert, group).stated ?? unknownCause) : undefined
    return { ...message, rule, severity, firing, incident: labels.incident, cause: asStated(causes?.get(id)) ?? unread }
  })
  const open = new Set(group.members.flatMap(({ alert }) => alert.labels.incident ?? []))
  const kept = group.statements.filter(
    ({ atMs, incident = '' }) =>
      open.has(incident) || message.atMs - atMs < defaultGroupIntervalMs || atMs === group.lastMs,
  )
  const keyOf = ({ rule, incident, severity, firing, cause, isCorrection, atMs }: Statement) =>
    JSON.stringify([rule, incident, severity, firing, cause?.kind, isCorrection && atMs])
  const all = [...kept, ...added]
  const newest = new Map(all.map((one) => [keyOf(one), one]))
  return all.filter((one) => newest.get(keyOf(one)) === one)
}
