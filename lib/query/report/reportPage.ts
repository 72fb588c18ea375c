import type {
  AnswerOf,
  Caveat,
  Incident,
  IncidentCause,
  IncidentDetail,
  LeaderChange,
  Member,
  Summary,
} from '../../contract'
import { outdatedReason } from '../../core/cluster/etcdReleases'
import type { TimeSpan } from '../../core/time/timeSpan'
import { changedMembersOf, changedSeriesNote, changedSeriesOf, changeText } from '../../format/changedSeries'
import {
  basisLabels,
  causeLabel,
  incidentDuration,
  noteHeading,
  repetitionText,
  symptomsHeading,
  unexplainedLabel,
  unexplainedText,
} from '../../format/incident'
import { factLines, factsHeading } from '../../format/incidentFacts'
import { classificationText, unobservedElectionText } from '../../format/leaderChangeText'
import { logGroupsHeading, logGroupText, unquotedLogGroups } from '../../format/logGroup'
import { presentStep } from '../../format/presentStep'
import { formatBytes, formatDuration, formatUtc, plural } from '../../format/units'
import {
  fileSections,
  limitsOfInput,
  noIncidentIn,
  notableHeading,
  notableText,
  type ReportInput,
} from './fileSections'
import { type Html, html, list, table, withCode } from './html'
import { htmlPage } from './htmlPage'
import type { Mask } from './maskNames'
import type { Repeated } from './rankIncidents'
import { summarySection } from './summarySection'
import { utcTime } from './svgChart'
import { withoutRepeats } from './withoutRepeats'

export interface ReportData {
  readonly cluster: string
  readonly span: TimeSpan
  readonly listed: Pick<AnswerOf<'incidents'>, 'items'>
  /** The most harmful first. */
  readonly ranked: readonly Repeated[]
  readonly caveats: readonly Caveat[]
  readonly described: readonly IncidentDetail[]
  readonly charts: readonly (Html | null)[]
  readonly members: readonly (Pick<
    Member,
    'name' | 'version' | 'dbSizeBytes' | 'quotaBytes' | 'noQuota' | 'knownBugs' | 'clientUrls' | 'peerUrls'
  > & { readonly note?: string | undefined })[]
  readonly requests?: AnswerOf<'logRequests'> | undefined
  readonly input?: ReportInput
  readonly summary?: Summary | null
  readonly leaderChanges: readonly Omit<LeaderChange, 'causes'>[]
  readonly operations: AnswerOf<'operations'>
  readonly isMasked: boolean
  /** Every recorded text must pass through this function. */
  readonly mask: Mask
  readonly version: string
  readonly nowMs: number
}

const time = (iso: string) => utcTime(Date.parse(iso))

export function reportPage(data: ReportData): string {
  const { span, mask, nowMs, input } = data
  const hasMembers = input?.hasMembers ?? true
  const body = html`${hasMembers ? html`<p>${input?.hasTimes === false ? 'The files have no times' : `${utcTime(span.fromMs)} to ${utcTime(span.toMs)}`}. All times are UTC.</p>` : null}
<p><small>Created by etcdscope ${data.version} at ${utcTime(nowMs)}. It contains no stored values or credentials. ${
    data.isMasked
      ? 'Names, addresses and keys are masked.'
      : `It contains names, addresses and ${input?.snapshots[0] ? 'keys' : 'key prefixes'}.`
  }</small></p>
${hasMembers ? memberSections(data) : null}
${input ? fileSections(input, data.isMasked, mask) : null}`
  return htmlPage(`etcd report: ${mask(data.cluster)}`, body)
}

function memberSections(data: ReportData): Html {
  const { listed, members, mask, input } = data
  const charts = data.charts.filter((chart) => chart !== null)
  // The caveats say so, and empty sections about etcd would add nothing.
  const isBlind = !input && charts.length + members.length + listed.items.length === 0
  return html`${input ? limitsOfInput(input, charts.length > 0, mask) : null}
${lacks(data)}
${data.summary ? summarySection(data.summary, data.isMasked) : null}
${isBlind ? null : etcdSections(data, charts)}`
}

function etcdSections(data: ReportData, charts: readonly Html[]): Html {
  const { listed, ranked, described, mask, input } = data
  return html`<h2>Incidents</h2>
${
  listed.items.length === 0
    ? html`<p>${input?.hasTimes ? noIncidentIn(input) : charts.length === 0 ? 'No metrics were recorded in this period, so incidents are unknown.' : 'No incident was found in the recorded metrics.'}</p>`
    : incidentTables(data)
}
${described.length < ranked.length ? html`<p>The first ${described.length} rows are described below.</p>` : null}
${described.map((one, at) => incidentSection(one, ranked[at]?.starts ?? [], mask))}
${input?.notable.length ? html`<h2>${notableHeading}</h2>\n<ul>${input.notable.map((one) => html`<li>${mask(notableText(one))}</li>`)}</ul>` : null}
${chartSection(charts, input)}
${events(data)}
${expensiveRequests(data)}
<h2>Members${input ? '' : ' when the report was created'}</h2>
${table(
  ['Name', 'etcd version', 'Database size', 'Quota', ...(input ? [] : ['Known bugs that lose data'])],
  data.members.map(({ name, note, version, dbSizeBytes, quotaBytes, noQuota, knownBugs }) => [
    note ? `${mask(name)} (${note})` : mask(name),
    version ?? 'unknown',
    dbSizeBytes === null ? 'unknown' : formatBytes(dbSizeBytes),
    noQuota ? 'none' : quotaBytes === null ? 'unknown' : formatBytes(quotaBytes),
    ...(input
      ? []
      : [
          version === null || (!knownBugs.some(({ losesData }) => losesData) && outdatedReason([version], data.nowMs))
            ? 'unknown'
            : knownBugs
                .filter(({ losesData }) => losesData)
                .map((bug) => html`${bug.title} (fixed in ${bug.fixedIn})<br>`),
        ]),
  ]),
)}`
}

function incidentTables({ listed, ranked, mask, nowMs }: ReportData): Html {
  const head = ['Start', 'Duration', 'Severity', 'Likely cause', 'Impact']
  const rowOf = (one: Incident) => [
    time(one.from),
    incidentDuration(one, nowMs),
    one.severity,
    mask(one.title),
    mask(one.impact.summary),
  ]
  if (ranked.length === listed.items.length)
    return html`${ranked.length > 1 ? html`<p>The most harmful incident is first.</p>` : null}${table(
      head,
      ranked.map(({ worst }) => rowOf(worst)),
    )}`
  return html`<p>The most harmful incident is first. One that repeats has one row, which shows its worst case.</p>
${table(
  [...head, 'Times'],
  ranked.map(({ worst, starts }) => [...rowOf(worst), String(starts.length)]),
)}
<details><summary>All ${plural(listed.items.length, 'incident')}, newest first</summary>${table(head, listed.items.map(rowOf))}</details>`
}

/** Saved files cover a few moments, so only a limit of the analysis is news. */
function lacks({ caveats, input, mask }: ReportData): Html | null {
  const shown = caveats.filter(({ kind }) => input === undefined || kind === 'limit' || kind === 'unfinished')
  return list(
    'What this report lacks',
    shown.map(({ text }) => mask(text)),
  )
}

function chartSection(charts: readonly Html[], input: ReportInput | undefined): Html | null {
  if (charts.length > 0) return html`<h2>Charts</h2>\n<p><small>Incidents are shaded.</small></p>${charts}`
  // A report about files begins with what they lack.
  return input ? null : html`<h2>Charts</h2>\n<p>No metrics were recorded in this period.</p>`
}

function incidentSection(incident: IncidentDetail, starts: readonly string[], mask: Mask): Html {
  const { from, title, causes, observations, precededBy, assessments, notes, review } = withoutRepeats(incident)
  const rows = changedSeriesOf(incident)
  const columns = changedMembersOf(rows)
  return html`<h2>${time(from)}: ${mask(title)}</h2>
<p><b>${mask(incident.impact.summary)}</b> ${repetitionText(starts)}</p>
${review && html`<p><b>${mask(noteHeading(review))}</b></p>`}
${list(factsHeading, factLines(incident, utcTime).map(mask))}
${causes.map((cause, rank) => causeSection(cause, rank, incident, mask))}
${list(logGroupsHeading, unquotedLogGroups(incident).map(logGroupText).map(mask))}
${list(symptomsHeading, observations.map(mask))}
${list(
  'What changed just before',
  precededBy.map(({ at, summary }) => `${time(at)} ${mask(summary)}`),
)}
${
  assessments.length < 2
    ? null
    : list(
        'Assessments',
        assessments.map((one) => `${time(one.at)} ${basisLabels[one.basis]}: ${mask(one.title)}`),
      )
}
${list(
  'Notes',
  notes.map((note) => `${time(note.at)} ${mask(noteHeading(note))}\n${mask(note.text)}`),
)}
${
  rows.length === 0
    ? null
    : html`<h3>What changed in the metrics</h3>
<p><small>${changedSeriesNote}</small></p>
${table(
  ['Before → during', ...columns.map((member) => (member === '' ? 'Cluster' : mask(member)))],
  rows.map((row) => [mask(row.label), ...columns.map((member) => changeText(row, member))]),
)}`
}`
}

function causeSection(cause: IncidentCause, rank: number, incident: Incident, mask: Mask): Html {
  const { kind, title, summary, evidence, check } = cause
  const step = presentStep(incident, cause)
  const unexplained = unexplainedText(cause)
  const heading = [
    kind === 'unknown' ? [] : causeLabel(cause, rank),
    title === incident.title ? [] : mask(title),
  ].flat()
  return html`<h3>${heading.join(': ') || 'Unknown cause'}</h3>
<p>${mask(summary)}</p>
<ul>${evidence.map(({ text, supports }) => html`<li>${supports ? '' : 'Against: '}${mask(text)}</li>`)}</ul>
${unexplained ? html`<p><b>${unexplainedLabel}:</b> ${mask(unexplained)}</p>` : null}
${check && html`<p><b>To confirm:</b> ${withCode(mask(check))}</p>`}
<p><b>${step.label}:</b> ${withCode(mask(step.text))}</p>`
}

function events({ leaderChanges, operations, mask }: ReportData): Html | null {
  const rows = [
    ...leaderChanges.map(({ at, earliestAt, fromName, toName, term, ...type }) => ({
      at,
      text: `${fromName === toName ? `${toName} was re-elected` : `The leader changed from ${fromName ?? 'an unknown member'} to ${toName}`} ${term === '0' ? `(${type.planned ? `${classificationText(type)}, ` : ''}from metrics)` : `in term ${term} (${classificationText(type)})`}.${earliestAt ? ` ${unobservedElectionText({ at, earliestAt }, formatUtc)}` : ''}`,
    })),
    ...operations.items.map(({ from, summary }) => ({ at: from, text: summary })),
  ].sort((a, b) => Date.parse(a.at) - Date.parse(b.at))
  if (rows.length === 0) return null
  return html`<h2>Leader changes and operations</h2>
${table(
  ['Time', 'Event'],
  rows.map(({ at, text }) => [time(at), mask(text)]),
)}`
}

function expensiveRequests({ requests, mask, input, members }: ReportData): Html | null {
  if (requests === undefined) return null
  const { byPrefix, expensive, delayed, truncated } = requests
  const rows = byPrefix.map((one) => [
    ...[one.prefixes, one.clients].map((names) => names.map(mask).join(', ') || 'unknown'),
    `${one.requests} (${one.unpaginated} unpaginated)`,
    formatBytes(one.maxBytes),
    formatDuration(one.maxTookMs),
  ])
  const counts = `etcd logs only slow requests. Of those, ${expensive} were large, and ${delayed} were small and waited for something else.`
  return html`<h2>Expensive requests</h2>
<p>${input?.withoutLog.length === members.length && input.unmatched.length === 0 ? 'They are unknown without a log.' : counts}${truncated ? ' Only the newest lines and the largest groups are included.' : ''}</p>
${rows.length === 0 ? null : table(['Prefix', 'Clients', 'Requests', 'Largest', 'Slowest'], rows)}`
}
