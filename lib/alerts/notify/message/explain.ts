import type { AlertRuleInput, Cluster } from '../../../contract'
import { classified } from '../../../contract/clusters/leaderTransition'
import { etcdctlAtMember } from '../../../format/clusterCommands'
import { defragmentAdvice, formatHealth, formatQuotaUsage, quotaProblems } from '../../../format/clusterHealth'
import { withVariableHint } from '../../../format/commandVariables'
import { likelyCauseLabel, unhedgedTitle } from '../../../format/incident'
import { factsHeading } from '../../../format/incidentFacts'
import { classificationText, classificationTexts, leaderChangeWhen } from '../../../format/leaderChangeText'
import { pauseCaution } from '../../../format/pauseCaution'
import { formatBytes } from '../../../format/units'
import { mainPrefix } from '../../../history/members/quota'
import { causesOf } from '../../../incidents/elections/causesOf'
import { leaderChangeItem } from '../../../incidents/elections/leaderChangeItem'
import type { ElectionCause } from '../../../incidents/elections/rankElection'
import { findIncidents } from '../../../incidents/findIncidents'
import { presentOf } from '../../../members/presentOf'
import type { ClusterRow, LeaderChangeInput, StoreReader } from '../../../store'
import { builtInNamed } from '../../builtin'
import { freeSpaceStep } from '../../builtin/databaseRules'
import { labelsAsShown } from '../../evaluation/shownNames'
import { windowMsOf } from '../../rules/ruleWindow'
import { topicOf } from '../../rules/topicOf'
import type { Context, NotifiedAlert } from '../notification'
import type { TimeFormat } from './zonedTime'

interface ExplainInput {
  readonly reader: StoreReader
  readonly row: ClusterRow
  readonly cluster: Cluster
  readonly rule: AlertRuleInput
  readonly alert: NotifiedAlert
  readonly nowMs: number
  readonly clock: TimeFormat
}

/** How long a rule's condition can lag behind the event that caused it, because metrics are scraped at intervals. */
const detectionLagMs = 2 * 60_000
/** At most this many leader changes are analysed, because each takes several queries that delay the notification. */
const rankedChangesLimit = 10

/** Returns one line of evidence for an alert, or null. The rule's topic, such as leadership, selects the evidence. */
export async function explain(input: ExplainInput): Promise<Context | null> {
  const { cluster, rule } = input
  const asEvidence = (text: string | null) => (text === null ? null : { surroundings: text, brief: { evidence: text } })
  switch (topicOf(rule.measure)) {
    case 'leadership':
      return leaderChurnCause(input)
    case 'members':
      return memberEvents(input)
    case 'database':
      return withDefragmentStep(asEvidence(await databaseUsage(input)), input)
    case 'recording':
      // The error of a live cluster concerns single resources.
      return cluster.error === null || cluster.state === 'live'
        ? null
        : { surroundings: `Cause: ${cluster.error}`, brief: { cause: cluster.error } }
    default:
      return null
  }
}

/** Names the most frequent cause, and lists the latest leader changes. Planned ones count only if there are no others. */
async function leaderChurnCause(input: ExplainInput): Promise<Context | null> {
  const changes = await changesBetween(input, input.nowMs - windowMsOf(input.rule.measure), input.nowMs)
  if (changes.length === 0) return null
  const notPlanned = changes.filter(({ planned }) => !planned)
  const candidates = (notPlanned.length > 0 ? notPlanned : changes).slice(-rankedChangesLimit).reverse()
  const causeOfEach = await Promise.all(candidates.map((change) => firstCause(input, change)))
  const causes = causeOfEach.filter((one) => one !== null)
  const counts = classificationTexts.flatMap((type) => {
    const count = changes.filter((change) => classificationText(classified(change)) === type).length
    return count === 0 ? [] : `${count} ${type === 'unknown' ? 'of unknown type' : type}`
  })
  const frequency = (kind: string) => causes.filter((one) => one.kind === kind).length
  const [commonest] = causes.toSorted((a, b) => frequency(b.kind) - frequency(a.kind))
  // The cause of a few changes does not explain the others.
  const cause = commonest && frequency(commonest.kind) >= candidates.length - causes.length ? commonest : undefined
  const unknown = commonest ? 'The cause of most changes is unknown.' : 'The cause is unknown.'
  const elections = candidates.map((change, at) => {
    const own = causeOfEach[at]
    return `- ${describeLeaderChange(change, input.clock)} ${own ? causeText(own) : 'The cause is unknown.'}`
  })
  const explained = cause && candidates[causeOfEach.indexOf(cause)]
  const found = explained && (await incidentCauseOf(input, explained))
  const next = found ? (found.firstStep ?? found.nextStep) : cause?.check
  const overall = [
    cause === undefined ? unknown : causeText(cause),
    ...(found ? [`Incident: ${found.title}.`] : []),
    ...(next ? [next.replaceAll('`', '')] : []),
    // The summary has the count from when the alert fired, which can be minutes before it is sent.
    `Changes by now (${input.clock(input.nowMs)}): ${counts.join(', ')}.`,
  ].join(' ')
  const share =
    cause && frequency(cause.kind) < candidates.length
      ? ` (${frequency(cause.kind)} of ${candidates.length} changes)`
      : ''
  const likely = cause ? `${found ? unhedgedTitle(found) : cause.evidence}${share}.` : 'Unknown.'
  const brief = {
    impact: 'Writes pause during an election.',
    cause: likely,
    next: next ?? 'Open the leader changes behind the link.',
  }
  return { surroundings: [overall, ...elections].join('\n'), brief }
}

/** An incident has already drawn on the old leader's log and Pod, so its cause replaces the advice to read them. */
async function incidentCauseOf(input: ExplainInput, { atMs, fromName }: LeaderChangeInput) {
  const range = { fromMs: atMs - detectionLagMs, toMs: atMs + detectionLagMs }
  const incidents = await findIncidents(input, input.row, range, 20).catch(() => [])
  return incidents
    .filter(({ leaderChanges }) => leaderChanges.some(({ at }) => Date.parse(at) === atMs))
    .flatMap(({ causes }) => causes)
    .find(
      ({ members, evidence }) =>
        members.includes(fromName ?? '') &&
        evidence.some(({ source, supports }) => (source === 'log' || source === 'history') && supports),
    )
}

/** Lists the member failures and the leader change just before the alert fired. They may be its cause or its effect. */
async function memberEvents(input: ExplainInput): Promise<Context | null> {
  const { reader, row, rule, alert, nowMs } = input
  const pendingMs = rule.thresholds.find(({ severity }) => severity === alert.severity)?.forMs ?? 0
  const fromMs = alert.startsMs - pendingMs - detectionLagMs
  const change = (await changesBetween(input, fromMs, alert.startsMs)).at(-1)
  const cause = change === undefined ? null : await firstCause(input, change)
  const states = (await reader.memberStates(row, fromMs, nowMs)).toSorted((a, b) => a.fromMs - b.fromMs)
  const down = [...new Map(states.map((one) => [one.memberId, one])).values()].filter(
    (one) => one.state === 'down' && one.fromMs > fromMs && one.fromMs <= alert.startsMs,
  )
  const sentences = [
    ...down.map((one) => `${one.name} stopped responding at ${input.clock(one.fromMs)}.`),
    ...(change === undefined ? [] : [describeLeaderChange(change, input.clock)]),
  ]
  const evidence = sentences.join(' ')
  const surroundings = `Related events: ${evidence}${cause === null ? '' : ` ${causeText(cause)}`}`
  return evidence === '' ? null : { surroundings, brief: { evidence } }
}

/** The rules about the quota advise deleting data, which a file that is mostly free does not need. */
function withDefragmentStep(context: Context | null, { cluster, alert, row, nowMs }: ExplainInput): Context | null {
  const advice = defragmentAdvice(cluster)
  const isAboutMember = [undefined, cluster.quota.mostlyFree?.member].includes(labelsAsShown(alert).member)
  // An alarm has the steps of its incident, and a user's rule has its own.
  const isAboutQuota = builtInNamed(alert.rule)?.nextStep === freeSpaceStep
  if (context === null || advice === null || !isAboutMember || !isAboutQuota) return context
  const caution = pauseCaution(presentOf(row, nowMs)?.members ?? [])?.kind ?? null
  return {
    ...context,
    state: { step: { faults: [], members: [], pausesMember: true, caution } },
    brief: {
      ...context.brief,
      next: withVariableHint(`${advice}. Run \`${etcdctlAtMember} defrag\` for that member.`),
    },
  }
}

/** Returns the same quota forecast text as the overview screen, or the usage if the quota is not nearly reached. */
async function databaseUsage({ reader, row, cluster, nowMs }: ExplainInput): Promise<string | null> {
  const { quota } = cluster
  // If the database filled up within seconds, the cached forecast does not name the growing key prefix yet.
  const current = {
    ...cluster,
    quota: { ...quota, mainPrefix: quota.mainPrefix ?? (await mainPrefix(reader, row, nowMs)) },
  }
  const usage = formatQuotaUsage(current)
  if (usage === null) return null
  const [forecast] = quotaProblems(current, nowMs)
  return [
    `${forecast === undefined ? `Database: ${usage}` : formatHealth(forecast)}.`,
    ...(quota.reclaimableBytes ? [`Defragmentation would reclaim ${formatBytes(quota.reclaimableBytes)}.`] : []),
  ].join(' ')
}

async function changesBetween(
  { reader, row }: ExplainInput,
  fromMs: number,
  toMs: number,
): Promise<LeaderChangeInput[]> {
  return (await reader.leaderChanges(row, fromMs, toMs)).toSorted((a, b) => a.atMs - b.atMs)
}

async function firstCause({ reader, row, nowMs }: ExplainInput, change: LeaderChangeInput) {
  const [cause] = await causesOf(reader, row, change, nowMs)
  return cause === undefined || cause.kind === 'unknown' ? null : cause
}

const causeText = ({ fact, evidence }: ElectionCause) =>
  `${fact ? `${factsHeading}: ${fact.text} ` : ''}${likelyCauseLabel}: ${evidence}.`

function describeLeaderChange(change: LeaderChangeInput, clock: TimeFormat): string {
  const { fromName, toName } = change
  const event = fromName === null || fromName === toName ? 'was elected' : `replaced ${fromName} as`
  return `${toName} ${event} leader ${leaderChangeWhen(leaderChangeItem(change), clock)}.`
}
