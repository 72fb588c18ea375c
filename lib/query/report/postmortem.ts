import { type Caveat, type IncidentDetail, settingsChannelName } from '../../contract'
import { incidentHref } from '../../contract/plain'
import { externalHref } from '../../core/basePath'
import { minuteMs } from '../../core/time/lengths'
import { widened } from '../../core/time/timeSpan'
import { endExplanationOf } from '../../format/endReasons'
import {
  causeLabel,
  hasUnseenEnd,
  impactLabels,
  incidentDuration,
  isStatedByFact,
  noteHeading,
  unexplainedLabel,
  unexplainedText,
  unhedgedTitle,
} from '../../format/incident'
import { faultTimeline } from '../../format/incidentFaults'
import { classificationText, leaderChangeWhen } from '../../format/leaderChangeText'
import { leaderMoveText } from '../../format/leaderMove'
import { link, md } from '../../format/markdown'
import { ruleTitle } from '../../format/ruleTitle'
import { formatDuration, formatUtc } from '../../format/units'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store'
import { isAboutIncident, spanOfIncident } from '../incidents/alertsOfIncident'
import { caveatSection } from './summaryMarkdown'

interface Moment {
  readonly atMs: number
  readonly text: string
}

const maxAlerts = 1_000
const maxMoments = 100

/** Writes an incident as Markdown. Like the incident itself, it quotes no stored value. */
export async function postmortem(
  scope: Scope,
  cluster: ClusterRow,
  incident: IncidentDetail,
  caveats: readonly Caveat[],
): Promise<string> {
  const { id, from, title, severity, impact, causes, notes, review } = incident
  const moments = [...incidentMoments(incident), ...(await alertMoments(scope, cluster, incident))]
  moments.sort((a, b) => a.atMs - b.atMs)
  // The end of a long timeline has the recovery.
  const omitted = moments.splice(maxMoments / 2, Math.max(0, moments.length - maxMoments))
  const day = formatUtc(Date.parse(from)).slice(0, 11)
  const timeline = moments.map(({ atMs, text }, at) => {
    const skipped = at === maxMoments / 2 && omitted.length > 0 && md`- And ${String(omitted.length)} more\n`
    return md`${skipped}- ${formatUtc(atMs).replace(day, '').replace(' UTC', '')} ${text}\n`
  })
  const [cause] = causes
  const isKnown = cause !== undefined && cause.kind !== 'unknown'
  const confidence = isStatedByFact(cause)
    ? 'An observed fact states this cause.'
    : 'This cause is inferred from the symptoms, and can be wrong.'
  const unexplained = cause && unexplainedText(cause)
  const noteLines = notes.map((note) => md`- ${formatUtc(Date.parse(note.at))}, ${noteHeading(note)}. ${note.text}\n`)
  return md`## Incident in ${cluster.name}: ${title}

Began ${formatUtc(Date.parse(from))}, ${incident.to === null ? '' : 'lasted'} ${incidentDuration(incident, scope.nowMs)}. Severity: ${severity}. ${link('Open in etcdscope', externalHref(scope.externalUrl ?? '', incidentHref(cluster.name, id)))}

### Impact

**${impactLabels[impact.level]}.** ${impact.summary}

### Cause

${review && md`Reviewed: ${noteHeading(review)}.\n\n`}${
  cause && md`${causeLabel(cause, 0)}: ${isKnown && md`${unhedgedTitle(cause)}. `}${cause.summary}\n`
}${isKnown && md`\nConfidence: ${confidence}\n`}${unexplained && md`\n${unexplainedLabel}: ${unexplained}\n`}
### Timeline (UTC)

${timeline}${notes.length > 0 && md`\n### Notes\n\n${noteLines}`}${caveatSection(caveats)}`.text
}

function incidentMoments(incident: IncidentDetail): Moment[] {
  const { from, to, faults = [], precededBy, leaderChanges } = incident
  const end = hasUnseenEnd(incident) ? 'The incident was closed, but its end was not seen' : 'The incident ended'
  return [
    ...precededBy.filter(({ kind }) => kind !== 'leader-change').map(({ at, summary }) => ({ at, text: summary })),
    { at: from, text: 'The incident began' },
    ...faults.flatMap(faultTimeline),
    ...leaderChanges.map((change) => {
      const { at, classification, leaderlessMs } = change
      const when = change.earliestAt && `, not observed, ${leaderChangeWhen(change, formatUtc)}`
      const pause = leaderlessMs > 0 ? `, at most ${formatDuration(leaderlessMs)} without a leader` : ''
      const type = classification === 'unknown' ? '' : ` (${classificationText(change)})`
      return { at, text: `Leader change${type}: ${leaderMoveText(change)}${when ?? pause}` }
    }),
    ...(to === null ? [] : [{ at: to, text: end }]),
  ].map(({ at, text }) => ({ atMs: Date.parse(at), text }))
}

const messageTexts = { sent: 'was sent to', failed: 'could not be sent to', waiting: 'is waiting for' }

async function alertMoments({ reader, nowMs }: Scope, cluster: ClusterRow, incident: IncidentDetail) {
  const during = widened(spanOfIncident(incident, nowMs), minuteMs, 15 * minuteMs)
  const filter = { clusterId: cluster.id, phases: ['firing', 'resolved'], during } as const
  const found = await reader.alerts(filter, { limit: maxAlerts, after: null, withoutQuotes: true })
  const alerts = found.filter((alert) => isAboutIncident(alert, incident, nowMs) && alert.supersededBy === null)
  const [messages, channels] = await Promise.all([reader.messagesAbout(alerts.map(({ id }) => id)), reader.channels()])
  const nameOf = (id: string) => channels.find((channel) => channel.id === id)?.name ?? settingsChannelName(id)
  return [
    ...alerts.flatMap((alert): Moment[] => {
      const { rule, labels, severity, startsMs, activeMs, endsMs, acknowledged } = alert
      const name = `The ${severity} alert "${ruleTitle(rule)}"${labels.member ? ` for ${alert.annotations.member_display_name ?? labels.member}` : ''}`
      const unseen = endExplanationOf(alert)
      return [
        { atMs: startsMs ?? activeMs, text: `${name} fired` },
        ...(acknowledged ? [{ atMs: acknowledged.atMs, text: `${name} was acknowledged by ${acknowledged.by}` }] : []),
        ...(endsMs === null ? [] : [{ atMs: endsMs, text: `${name} ${unseen ? `was closed: ${unseen}` : 'ended'}` }]),
      ]
    }),
    ...messages.map(({ atMs, channelId, state, reason }) => ({
      atMs,
      text: `A message${reason && ` (${reason})`} ${messageTexts[state]} ${nameOf(channelId)}`,
    })),
  ]
}
