import type { Caveat, IncidentDetail, ProblemDetail } from '../../contract'
import { incidentHref } from '../../contract/plain'
import { externalHref } from '../../core/basePath'
import { stepText } from '../../format/explanation'
import {
  causeLabel,
  hasUnseenEnd,
  impactLabel,
  incidentDuration,
  isStatedByFact,
  noteHeading,
  unexplainedLabel,
  unexplainedText,
  unhedgedTitle,
} from '../../format/incident'
import { factLines, factsHeading } from '../../format/incidentFacts'
import { faultIdsOf, faultTimeline } from '../../format/incidentFaults'
import { classificationText, leaderChangeWhen } from '../../format/leaderChangeText'
import { leaderMoveText } from '../../format/leaderMove'
import { logGroupsHeading, logGroupText, unquotedLogGroups } from '../../format/logGroup'
import { link, type Markdown, md, withLineBreaks } from '../../format/markdown'
import { fixHeading, problemCauseText } from '../../format/problem'
import { formatDuration, formatUtc } from '../../format/units'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store'
import { alertMoments, type Moment } from '../incidents/alertMoments'
import { isAboutIncident, spanOfIncident } from '../incidents/alertsOfIncident'
import { caveatSection } from './summaryMarkdown'
import { withoutRepeats } from './withoutRepeats'

const maxMoments = 100
const maxObjects = 50

/** Writes an incident as Markdown, with the impact first and the cause once. It quotes no stored value. */
export async function postmortem(
  scope: Scope,
  cluster: ClusterRow,
  incident: IncidentDetail,
  caveats: readonly Caveat[],
): Promise<string> {
  const { id, from, title, severity, impact, notes, review, problem } = incident
  const moments = problem?.timeline.map(({ at, text }) => ({ atMs: Date.parse(at), text })) ?? [
    ...incidentMoments(incident),
    ...(await alertMoments(scope, cluster, spanOfIncident(incident, scope.nowMs), (alert) =>
      isAboutIncident(alert, incident, scope.nowMs),
    )),
  ]
  moments.sort((a, b) => a.atMs - b.atMs)
  // The end of a long timeline has the recovery.
  const omitted = moments.splice(maxMoments / 2, Math.max(0, moments.length - maxMoments))
  const day = formatUtc(Date.parse(from)).slice(0, 11)
  const timeline = moments.map(({ atMs, text }, at) => {
    const skipped = at === maxMoments / 2 && omitted.length > 0 && md`- And ${String(omitted.length)} more\n`
    return md`${skipped}- ${formatUtc(atMs).replace(day, '').replace(' UTC', '')} ${text}\n`
  })
  const noteLines = notes.map(
    (note) => md`- ${formatUtc(Date.parse(note.at))}, ${noteHeading(note)}.${withLineBreaks(note.text)}\n`,
  )
  return md`## Incident in ${cluster.name}${problem ? md`: ${title}` : md` on ${day}`}

Began ${formatUtc(Date.parse(from))}, ${incident.to !== null && md`lasted `}${incidentDuration(incident, scope.nowMs)}. Severity: ${severity}. ${link('Open in etcdscope', externalHref(scope.externalUrl ?? '', incidentHref(cluster.name, id)))}

### Impact

**${impactLabel(incident)}.** ${problem ? md`\n\n${problem.objects.slice(0, maxObjects).map(({ summary }) => md`- Symptom: ${summary}\n`)}` : md`${impact.summary}\n`}
### Cause

${review && md`Reviewed: ${noteHeading(review)}.\n\n`}${problem ? problemCause(problem) : etcdCause(incident)}
### Timeline (UTC)

${timeline}${notes.length > 0 && md`\n### Notes\n\n${noteLines}`}${caveatSection(caveats)}`.text
}

function etcdCause(incident: IncidentDetail): Markdown {
  const {
    causes: [cause, ...others],
    observations,
  } = withoutRepeats(incident)
  if (cause === undefined) return md``
  const isKnown = cause.kind !== 'unknown'
  const confidence = isStatedByFact(cause)
    ? 'An observed fact states this cause.'
    : 'This cause is inferred from the symptoms, and can be wrong.'
  const unexplained = unexplainedText(cause)
  const paragraphs = [
    md`${causeLabel(cause, 0)}: ${cause.summary}`,
    isKnown && md`Confidence: ${confidence}`,
    unexplained && md`${unexplainedLabel}: ${unexplained}`,
    ...others.map((other, at) => md`${causeLabel(other, at + 1)}: ${unhedgedTitle(other)}.`),
  ]
  // Each line has a label, because recorded text must not begin one.
  const evidence = [
    ...cause.evidence.map(({ text, supports }) => md`- ${supports ? 'For the cause' : 'Against it'}: ${text}\n`),
    ...factLines(incident, timeOfDay).map((text) => md`- ${factsHeading}: ${text}\n`),
    ...unquotedLogGroups(incident).map((group) => md`- ${logGroupsHeading}: ${logGroupText(group)}\n`),
    ...observations.map((text) => md`- Symptom: ${text}\n`),
  ]
  return md`${paragraphs.map((text, at) => text && md`${at > 0 && md`\n`}${text}\n`)}${evidence.length > 0 && md`\n### Evidence\n\n${evidence}`}`
}

const timeOfDay = (ms: number) => formatUtc(ms).slice(11).replace(' UTC', '')

function problemCause(problem: ProblemDetail): Markdown {
  const { causes, isProven, fix, isFixProven, suspects } = problem
  const lines = [
    ...causes.slice(1).map((step) => md`- Then: ${stepText(step)}\n`),
    ...suspects.slice(isProven ? 0 : 1).map((step) => md`- Also possibly related: ${stepText(step)}\n`),
  ]
  return md`${problemCauseText(problem)}\n${
    lines.length > 0 && md`\n${lines}`
  }${fix && md`\n${fixHeading(isFixProven)}: ${stepText(fix)}.\n`}`
}

function incidentMoments(incident: IncidentDetail): Moment[] {
  const { from, to, faults = [], precededBy, leaderChanges, causes, impact } = incident
  // The first cause has its own section, and the incident's times stand for it.
  const ownIds = causes.slice(0, 1).map((cause) => faultIdsOf(cause).join())
  const listed = faults.filter(({ id, kind }) => kind !== 'other' || !ownIds.includes(id))
  // After an outage or without polls, the time of an election is not that of the pause.
  const areTimed = impact.writePause?.precision === 'at-most'
  const end = hasUnseenEnd(incident) ? 'The incident was closed, but its end was not seen' : 'The incident ended'
  return [
    ...precededBy.filter(({ kind }) => kind !== 'leader-change').map(({ at, summary }) => ({ at, text: summary })),
    { at: from, text: 'The incident began' },
    ...listed.flatMap(faultTimeline),
    ...leaderChanges.map((change) => {
      const { at, classification, leaderlessMs } = change
      const when = change.earliestAt && `, not observed, ${leaderChangeWhen(change, formatUtc)}`
      const pause = areTimed && leaderlessMs > 0 ? `, at most ${formatDuration(leaderlessMs)} without a leader` : ''
      const type = classification === 'unknown' ? '' : ` (${classificationText(change)})`
      return { at, text: `Leader change${type}: ${leaderMoveText(change)}${when ?? pause}` }
    }),
    ...(to === null ? [] : [{ at: to, text: end }]),
  ].map(({ at, text }) => ({ atMs: Date.parse(at), text }))
}
