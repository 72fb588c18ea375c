import {
  type Alert,
  type Cluster,
  healthOf,
  type Incident,
  isNotice,
  type Member,
  noMetricsMessage,
  type RecoveryPlan,
  roleOf,
} from '../../contract'
import { allInputs, etcdInputs } from '../../contract/clusters/outdated'
import { gapsWithin } from '../../contract/history/gaps'
import { beganWithRestore } from '../../contract/history/kinds'
import { memberName } from '../../core/cluster/memberName'
import { scopeText } from '../../core/cluster/recordingScope'
import { AppError } from '../../core/errors'
import {
  clusterHealth,
  clusterProblems,
  defragmentAdvice,
  formatHealth,
  isCutOff,
  memberCountMissingFrom,
} from '../../format/clusterHealth'
import { formatBackupStatus, formatRecordingStatus, quotaStatus, recordedSince } from '../../format/clusterStatus'
import { asRoot, clientUrl, etcdctlSetup } from '../../format/etcdctl'
import { withAsOf } from '../../format/heldAlert'
import { maintenanceProcedures } from '../../format/maintenance'
import { entrySummary } from '../../format/notice'
import { outdatedWarnings } from '../../format/outdated'
import { attentionReasons, incidentProblems } from '../../format/overviewSummary'
import type { Procedure } from '../../format/procedures'
import { prometheusNote } from '../../format/prometheusStatus'
import { factsOfSilent, lastKnownText } from '../../format/recovery/lastKnown'
import { countedAlerts, countedGroups, severitiesDescending, unsuppressed } from '../../format/severity'
import type { StatusTone } from '../../format/statusTone'
import { formatBytes, formatDuration, formatSpan, formatTimestamp } from '../../format/units'
import { unreadableWarnings } from '../../format/unreadable'
import { timeHead } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstItems } from '../pages'
import { queryCommand } from '../queryCommand'
import { severityTones } from '../severityTones'
import { quietly, type Source } from '../source/source'
import { stepsText } from '../terminal/stepsText'
import { Table, type TerminalColumn } from '../terminal/table'
import type { Terminal, Tone } from '../terminal/terminal'
import { visibleText } from '../terminal/visibleText'

/** Further alerts are only counted, so that the output fits on one screen. */
const maxListedAlerts = 5
const maxListedNotices = 3

/** Treats a denied request as an empty list. Users limited to some namespaces cannot list members or incidents. */
function emptyIfDenied(error: unknown): { readonly items: readonly never[] } {
  if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return { items: [] }
  throw error
}

interface ClusterStatus {
  readonly cluster: Cluster
  readonly members: readonly Member[]
  readonly firing: readonly Alert[]
  readonly pending: readonly Alert[]
  /** Only the incidents that are still open. */
  readonly incidents: readonly Incident[]
}

export async function readClusterStatus(source: Source, cluster: Cluster): Promise<ClusterStatus> {
  if (cluster.historyUnavailable) return { cluster, members: [], firing: [], pending: [], incidents: [] }
  const alertsIn = (state: 'firing' | 'pending') =>
    firstItems(
      (page) => quietly(source).request('alerts', { ...page, cluster: cluster.name, state }),
      Number.POSITIVE_INFINITY,
    )
  const [members, alerts, pending, recent] = [
    await quietly(source).request('members', { cluster: cluster.name }).catch(emptyIfDenied),
    await alertsIn('firing'),
    await alertsIn('pending'),
    await quietly(source).request('incidents', { cluster: cluster.name, from: '-1m', to: 'now' }).catch(emptyIfDenied),
  ]
  const firing = unsuppressed(alerts.items)
  const incidents = recent.items.filter(({ to }) => to === null)
  return { cluster, members: members.items, firing, pending: unsuppressed(pending.items), incidents }
}

export const status = queryCommand(
  {
    name: 'status',
    summary: 'show cluster health, recording state and firing alerts',
    options: {
      ...clusterOption,
      check: { help: 'exit with code 1 if a cluster needs attention' },
      urls: { help: 'list only the members, with their IDs and client URLs' },
    },
    examples: [
      { line: 'etcdscope status', description: 'show the status of all clusters' },
      {
        line: 'etcdscope status --check >/dev/null || echo "etcd needs attention"',
        description: 'use the exit code in a monitoring script',
      },
    ],
    exitCodes: {
      1: 'an error occurred or, with --check, a cluster needs attention or a critical alert other than a notice is firing',
    },
  },
  async ({ cluster: named, check, urls }, { source, terminal, asJson, printJson }) => {
    const { items } = await source.request('clusters', {})
    const clusters = named === undefined ? items : [await chosenCluster(source, named)]
    const found: ClusterStatus[] = []
    for (const cluster of clusters) found.push(await readClusterStatus(source, cluster))
    if (asJson) await printJson(found)
    else if (found.length === 0) terminal.note('No cluster has been recorded yet.')
    else if (urls) await terminal.write(found.map((status) => formatAddresses(status, terminal)).join('\n'))
    else {
      const texts = found.map(async (one) =>
        formatClusterStatus(one, await planFor(source, one), await noticesOf(source, one), terminal),
      )
      await terminal.write((await Promise.all(texts)).join('\n'))
    }
    return check && !found.every(isHealthy) ? 1 : 0
  },
)

/** An urgent procedure depends on the distribution, which the plan names. */
async function planFor(source: Source, { cluster, members }: ClusterStatus): Promise<RecoveryPlan | undefined> {
  if (!maintenanceProcedures(cluster, members).some(({ isUrgent }) => isUrgent)) return undefined
  return source.request('recovery', { cluster: cluster.name }).catch((error) => void emptyIfDenied(error))
}

/** Returns a line for each of the newest notices. */
async function noticesOf(source: Source, { cluster, firing }: ClusterStatus): Promise<string[]> {
  if (!firing.some(isNotice)) return []
  const filter = { cluster: cluster.name, state: 'firing', notices: 'true', perOperation: 'true' }
  const { items, nextCursor } = await quietly(source).request('alerts', { ...filter, limit: maxListedNotices })
  const lines = items.map((notice) => entrySummary(notice).replace(`${cluster.name}: `, ''))
  return nextCursor === null ? lines : [...lines, '`etcdscope alerts` lists the others.']
}

const tones: Readonly<Record<StatusTone, Tone | null>> = {
  ok: 'good',
  progress: null,
  info: null,
  warn: 'warn',
  critical: 'bad',
  unknown: 'dim',
}

function isHealthy({ cluster, firing }: ClusterStatus): boolean {
  if (cluster.state === 'archived') return true
  if (cluster.state === 'reconnecting') return false
  const alerts = firing.filter((alert) => alert.severity === 'critical' && !isNotice(alert))
  return attentionReasons(cluster, { leaderChanges: [], workloads: null, alerts }, Date.now()).length === 0
}

function formatClusterStatus(
  { cluster, members, firing: withNotices, pending, incidents }: ClusterStatus,
  plan: RecoveryPlan | undefined,
  notices: readonly string[],
  terminal: Terminal,
): string {
  const { paint } = terminal
  const nowMs = Date.now()
  const firing = withNotices.filter((alert) => !isNotice(alert))
  const [incident] = incidentProblems(incidents)
  const health = clusterHealth(cluster, nowMs)
  // An incident becomes the headline, unless the cluster's state is critical, such as a lost quorum.
  const headline = incident === undefined || health.tone === 'critical' ? health : incident
  const title = `${paint('strong', cluster.name)}  ${paint(tones[headline.tone], visibleText(formatHealth(headline)))}\n`
  if (cluster.historyUnavailable) return title
  const otherProblems = clusterProblems(cluster, nowMs).slice(1)
  const count = memberCountMissingFrom([health, ...otherProblems], cluster)
  const lines = [
    ...(incident === undefined
      ? []
      : [headline === health ? (['incident', incident.detail] as const) : (['health', formatHealth(health)] as const)]),
    ...otherProblems.map((problem) => ['problem', formatHealth(problem)] as const),
    ...(count === null ? [] : [['members', count] as const]),
    ['leader', formatLeader(cluster, nowMs)],
    ['database', formatDatabase(cluster, nowMs)],
    ...(members.length === 0 ? [] : [['backup', formatBackupStatus(cluster, nowMs)] as const]),
    ['history', formatHistory(cluster)],
    ...outdatedWarnings(cluster, ...allInputs).map((text) => ['outdated', text] as const),
    ...(cluster.scope ? [['scope', scopeText(cluster.scope)] as const] : []),
    ...(cluster.prometheus ? [['note', prometheusNote(cluster.prometheus, nowMs).text] as const] : []),
    ...unreadableWarnings(cluster.unreadable ?? []).map((text) => ['note', text] as const),
    ...cluster.restrictions.map(
      ({ what, remedy }) =>
        [
          'note',
          remedy === null
            ? what
            : `${what}. ${cluster.source === 'etcd' ? `To grant it, ${asRoot}` : 'Run:'} ${remedy}`,
        ] as const,
    ),
    ...notices.map((text) => ['notice', text] as const),
    ['alerts', formatAlertCounts(countedAlerts(firing), pending)],
  ] as const
  const advice = cluster.quorum.state === 'lost' ? recoveryAdvice : isCutOff(cluster) ? connectionAdvice : null
  const inOrder = severitiesDescending.flatMap((one) => listedAlerts(firing).filter((alert) => alert.severity === one))
  const alerts = new Table(alertColumns, { ...terminal, columns: terminal.columns && terminal.columns - 12 })
  return [
    title,
    ...lines.map(([name, text]) => `  ${paint('dim', name.padEnd(8))}  ${visibleText(text)}\n`),
    indented(alerts.lines(inOrder.slice(0, maxListedAlerts)), 12),
    members.length === 0 ? '' : `\n${indented(new Table(memberColumns(cluster, members), terminal).lines(members), 2)}`,
    ...members.flatMap((member) => {
      const facts = factsOfSilent(member)
      return facts ? `  ${visibleText(`${memberName(member)} last reported: ${lastKnownText(facts, nowMs)}`)}\n` : []
    }),
    advice === null ? '' : `\n${indented(advice, 2)}\n`,
    ...maintenanceProcedures(cluster, members, plan)
      .filter(({ isUrgent }) => isUrgent)
      .map(procedureText),
  ].join('')
}

const recoveryAdvice = 'Run `etcdscope recover` for a plan. Do not restart a member that still runs.'
const connectionAdvice =
  'The cluster may still be running. Check the network, the proxy and any tunnel with `etcdscope check`.\n' +
  'If etcd does not respond on its own hosts either, run `etcdscope recover` for a plan.'

function formatAddresses({ cluster, members }: ClusterStatus, terminal: Terminal): string {
  const columns: TerminalColumn<Member>[] = [
    ...memberColumns(cluster, members).slice(0, 3),
    { head: 'ID', text: ({ id }) => id },
    { head: 'CLIENT URL', text: (member) => clientUrl(member) ?? 'unknown' },
  ]
  const table = new Table(columns, terminal).lines(members) || 'The members are not known.\n'
  const warnings = outdatedWarnings(cluster, ...etcdInputs).map((text) => `${visibleText(text)}\n`)
  return `${terminal.paint('strong', cluster.name)}\n${indented([...warnings, table].join(''), 2)}`
}

/** One row for each alert that is counted. The row of a rule about changes says how many it stands for. */
const listedAlerts = (firing: readonly Alert[]): Alert[] =>
  countedGroups(firing).flatMap(([first, ...others]) =>
    first && others.length > 0 ? { ...first, summary: `(1 of ${others.length + 1}) ${first.summary}` } : (first ?? []),
  )

function formatAlertCounts(firing: readonly Alert[], pending: readonly Alert[]): string {
  if (pending.length === 0) return firing.length === 0 ? 'none' : `${firing.length} firing`
  const rules = [...new Set(pending.map(({ rule }) => rule))].slice(0, maxListedAlerts)
  return `${firing.length || 'none'} firing, ${pending.length} pending (${rules.join(', ')})`
}

function procedureText({ title, lines = [], steps }: Procedure): string {
  return `\n  ${[title, ...lines, etcdctlSetup].map((line) => visibleText(line)).join('\n  ')}\n${stepsText(steps)}`
}

function indented(lines: string, by: number): string {
  return lines.replace(/^(?=.)/gm, ' '.repeat(by))
}

function formatLeader({ source, quorum, leader, raftTerm, restrictions, prometheus }: Cluster, nowMs: number): string {
  const isScraped = prometheus !== undefined || restrictions.some(({ what }) => what.startsWith(noMetricsMessage))
  if (source === 'apiserver' && quorum.voters === 0 && !isScraped) return 'not visible through an apiserver'
  if (leader === null) return 'unknown'
  const since = leader.since === null ? '' : ` for ${formatSpan(nowMs - Date.parse(leader.since))}`
  return `${leader.name}${since}, term ${raftTerm ?? 'unknown'}`
}

function formatDatabase(cluster: Cluster, nowMs: number): string {
  const { dbSizeBytes, quotaBytes } = cluster
  const { label: text } = quotaStatus(cluster, nowMs)
  if (dbSizeBytes === null) return text
  const size = formatBytes(dbSizeBytes)
  const separator = text === defragmentAdvice(cluster) ? '.' : ','
  return `${quotaBytes === null ? size : `${size} of ${formatBytes(quotaBytes)}`}${separator} ${text}`
}

function formatHistory(cluster: Cluster): string {
  const { storedRevision } = cluster
  const firstTime = recordedSince(cluster)
  const gaps = gapsWithin(cluster)
  // If recording is interrupted, show only the state. The headline or a problem line already gives the reason.
  const isInterrupted = cluster.state === 'reconnecting' || cluster.state === 'stopped'
  const text = isInterrupted ? cluster.state : formatRecordingStatus(cluster, gaps)
  if (storedRevision === null) return `empty, ${text}`
  const since = firstTime === null ? '' : ` since ${formatTimestamp(Date.parse(firstTime), Date.now())}`
  // A complete recording says nothing about the writes that etcd itself has lost.
  const restore = cluster.epochs.findLast(beganWithRestore)
  const note =
    restore && `; new epoch since ${formatTimestamp(Date.parse(restore.startedAt), Date.now())} (${restore.reason})`
  return `up to revision ${storedRevision}${since}, ${text}${note ?? ''}`
}

const alertColumns: readonly TerminalColumn<Alert>[] = [
  { head: 'SEVERITY', text: ({ severity }) => severity, tone: ({ severity }) => severityTones[severity] },
  { head: timeHead('SINCE'), text: ({ startsAt }) => formatTimestamp(Date.parse(startsAt), Date.now()) },
  { head: 'ALERT', text: (alert) => withAsOf(alert.summary, alert, Date.now()), minWidth: 20 },
]

/** Prefers the read latency, because that is what the member's clients experience. */
function formatLatency({ readLatencyMs, latencyMs }: Member): string {
  const shownMs = readLatencyMs ?? latencyMs
  return shownMs === null ? 'unknown' : formatDuration(shownMs)
}

const lastKnown = (text: string | null | undefined) => (text == null ? 'unknown' : `was ${text}`)
const sizeText = (bytes: number | null | undefined) => (bytes == null ? null : formatBytes(bytes))

const healthTones = { healthy: 'good', degraded: 'warn', unhealthy: 'bad', unknown: 'dim' } as const

/** The REASON column appears only if a member has a problem. */
function memberColumns({ state, leader }: Cluster, members: readonly Member[]): readonly TerminalColumn<Member>[] {
  const problemOf = (member: Member) =>
    state === 'stopped' ? '' : (member.degraded ?? member.error ?? member.difference ?? '')
  return [
    { head: 'MEMBER', text: memberName, minWidth: 10 },
    { head: 'ROLE', text: (member) => roleOf(member, leader !== null) },
    { head: 'HEALTH', text: healthOf, tone: (member) => healthTones[healthOf(member)] },
    { head: 'VERSION', text: (member) => member.version ?? lastKnown(factsOfSilent(member)?.version) },
    {
      head: 'DATABASE',
      text: (member) => sizeText(member.dbSizeBytes) ?? lastKnown(sizeText(factsOfSilent(member)?.dbSizeBytes)),
    },
    { head: 'LATENCY', text: formatLatency },
    ...(members.some((member) => problemOf(member) !== '')
      ? [{ head: 'REASON', text: problemOf, minWidth: 20 } satisfies TerminalColumn<Member>]
      : []),
  ]
}
