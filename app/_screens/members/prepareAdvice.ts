import type { Alert, BackupCheck, Cluster, DoctorReport, Member, RecoveryStep } from '@/lib/contract'
import { healthOf } from '@/lib/contract/plain'
import { memberName } from '@/lib/core/cluster/memberName'
import { hasFreeSpace, isCutOff } from '@/lib/format/clusterHealth'
import { formatBackupStatus } from '@/lib/format/clusterStatus'
import { arrangeChecks, type Finding } from '@/lib/format/doctor'
import { pauseCaution } from '@/lib/format/pauseCaution'
import { hasAlarm, type Procedure } from '@/lib/format/procedures'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { highestSeverity, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { formatTimestamp, plural } from '@/lib/format/units'
import { alarmMessages, describeMemberProblem } from './prepareMembersSummary'

/** Ranks the members' problems, the checks of `doctor`, the backups and the maintenance procedures in one list. */

export interface Advice {
  readonly id: string
  /** Null for routine work. */
  readonly tone: StatusTone | null
  readonly title: string
  /** The first line is shown before the entry is opened. */
  readonly lines: readonly string[]
  readonly steps: readonly RecoveryStep[]
  readonly finding?: Finding | undefined
}

export interface AdviceInput {
  readonly cluster: Cluster
  readonly members: readonly Member[]
  readonly procedures: readonly Procedure[]
  readonly checks: DoctorReport['items']
  readonly backups: { readonly last: BackupCheck | null; readonly lastGood: BackupCheck | null } | undefined
  /** The firing alerts that are not suppressed. */
  readonly alerts: readonly Pick<Alert, 'rule' | 'severity'>[]
  readonly nowMs: number
}

/** These have their own entries, which follow the cluster without a survey. */
export const mergedChecks = ['health', 'backup']
const spaceChecks = ['database-size', 'defragmentation']
const toneOrder: readonly (StatusTone | null)[] = ['critical', 'warn', 'unknown', 'info', 'ok', null]

export function prepareAdvice(input: AdviceInput): Advice[] {
  const { cluster, members, procedures, checks } = input
  const isCurrent = cluster.state !== 'stopped' && cluster.state !== 'archived'
  const { findings } = arrangeChecks({ items: checks })
  const [backUp, reclaim] = ['Back up', 'Compact and defragment'].map((title) =>
    procedures.find((one) => one.title === title),
  )
  const repairs = procedures.filter(({ isRepair }) => isRepair)
  const isFull = cluster.alarms.some(({ type }) => type === 'NOSPACE')
  // One entry has the steps that free space, so that none advises a defragmentation while another says to wait.
  const space = reclaim || isFull ? findings.filter(({ id }) => spaceChecks.includes(id)) : []
  const others = findings.filter((one) => !mergedChecks.includes(one.id) && !space.includes(one))
  const urgent = [
    ...repairs.filter(({ isUrgent }) => isUrgent).map((one) => procedureAdvice(one, 'critical')),
    ...(isCurrent ? alarmAdvice(input, repairs) : []),
  ]
  const ofMembers = isCurrent && !cluster.lastObserved ? members.flatMap((member) => memberAdvice(member, input)) : []
  // Freeing space pauses members, so a failed one comes first if the cluster has none to spare.
  const isMemberFirst =
    isFull && !hasFreeSpace(cluster) && !hasAlarm(cluster, 'CORRUPT') && pauseCaution(members)?.kind === 'restore'
  const now = [
    ...(isMemberFirst ? [...ofMembers, ...urgent] : [...urgent, ...ofMembers]),
    ...repairs.filter(({ isUrgent }) => !isUrgent).map((one) => procedureAdvice(one, 'warn')),
  ]
  const later = [
    ...alertAdvice(input, findings),
    ...(members.length > 0 || input.backups?.last ? [backupAdvice(input, findings, backUp)] : []),
    ...(reclaim ? [spaceAdvice(reclaim, space[0])] : []),
    ...others.map(findingAdvice),
  ]
  return [...now, ...later.sort((a, b) => toneOrder.indexOf(a.tone) - toneOrder.indexOf(b.tone))]
}

const toneOf = ({ status }: Finding) => (status === 'failed' ? 'critical' : 'warn')

const procedureAdvice = ({ title, steps, lines = [] }: Procedure, tone: Advice['tone']): Advice => ({
  id: title,
  tone,
  title,
  lines,
  steps,
})

function findingAdvice(finding: Finding): Advice {
  const { id, title, details, fix } = finding
  return { id, tone: toneOf(finding), title, lines: details, steps: fix, finding }
}

const spaceAdvice = (reclaim: Procedure, finding: Finding | undefined): Advice => ({
  ...procedureAdvice(reclaim, finding ? toneOf(finding) : null),
  lines: finding?.details ?? [],
  finding,
})

/** An urgent repair already stands for the alarm. */
function alarmAdvice({ cluster, members }: AdviceInput, repairs: readonly Procedure[]): Advice[] {
  const lines = alarmMessages(cluster, members)
  if (lines.length === 0 || repairs.some(({ isUrgent }) => isUrgent)) return []
  return [{ id: 'alarms', tone: 'critical', title: 'Clear the alarm', lines, steps: [] }]
}

function memberAdvice(member: Member, { cluster, nowMs }: AdviceInput): Advice[] {
  const [id, name, health] = [member.id, memberName(member), healthOf(member)]
  if (member.difference !== null && !member.isDisputed) {
    const lines = [member.difference]
    return [{ id, tone: 'critical', title: `${name} differs from the others`, lines, steps: [] }]
  }
  if (health === 'healthy') return []
  const tone = health === 'unknown' ? 'unknown' : cluster.quorum.state === 'lost' ? 'critical' : 'warn'
  const steps = [
    ...(isCutOff(cluster) ? [{ text: 'Check the network, the proxy and any tunnel with `etcdscope check`.' }] : []),
    { text: `Check that the host of ${name} is up, and that etcd runs on it.` },
    { text: `Read the last lines of the log of ${name}. Fix the error that they show, and start etcd.` },
  ]
  const lines = [describeMemberProblem(member, nowMs)]
  return [{ id, tone, title: `Check ${name}`, lines, steps: member.latencyMs === null ? steps : [] }]
}

/** The rules that report the same condition as a check. */
const rulesOfChecks: Readonly<Record<string, RegExp>> = {
  certificates: /^etcdCertificate/,
  'database-size': /^etcdDatabaseQuota/,
  defragmentation: /^etcdDatabaseHighFragmentation/,
  backup: /^etcdBackup/,
}

function alertAdvice({ alerts }: AdviceInput, findings: readonly Finding[]): Advice[] {
  const isListed = ({ rule, severity }: AdviceInput['alerts'][number]) =>
    findings.some((one) => rulesOfChecks[one.id]?.test(rule) && (severity !== 'critical' || one.status === 'failed'))
  const own = alerts.filter(
    (one) => /^etcd(?!scope)|leader/i.test(one.rule) && one.severity !== 'info' && !isListed(one),
  )
  const worst = highestSeverity(own)
  if (worst === null) return []
  const lines = [[...new Set(own.map(({ rule }) => ruleTitle(rule)))].join(', ')]
  return [
    { id: 'alerts', tone: severityTone[worst], title: `${plural(own.length, 'alert')} about etcd`, lines, steps: [] },
  ]
}

function backupAdvice(
  { cluster, backups, checks, nowMs }: AdviceInput,
  findings: readonly Finding[],
  backUp: Procedure | undefined,
): Advice {
  const { last, lastGood } = backups ?? {}
  const finding = findings.find(({ id }) => id === 'backup')
  const checked = ({ file, at }: BackupCheck) => `${file}, checked ${formatTimestamp(Date.parse(at), nowMs)}`
  const failure = last && last.verdict !== 'good' ? last : null
  const verdict = failure?.verdict === 'bad' ? 'Bad backup' : 'Backup that could not be checked'
  const good = lastGood
    ? [
        `Last good backup: ${checked(lastGood)}`,
        `It has ${plural(lastGood.keys ?? 0, 'key')} at revision ${lastGood.revision}.`,
        ...lastGood.notes,
      ]
    : ['No good backup has been reported.']
  const hasPassed = checks.some(({ id, status }) => id === 'backup' && status === 'passed')
  const isOpen = backups === undefined || (lastGood && !failure && !hasPassed)
  return {
    id: 'backup',
    tone: finding ? toneOf(finding) : isOpen ? 'unknown' : failure || !lastGood ? 'warn' : 'ok',
    title: 'Backups',
    lines: [
      ...(failure ? [`${verdict}: ${checked(failure)}`, ...failure.problems] : []),
      ...(backups === undefined ? [] : good),
      ...(finding && !failure ? finding.details : []),
      `Seen by the members: ${formatBackupStatus(cluster, nowMs)}.`,
    ],
    steps: [
      ...(backUp?.steps ?? []),
      { text: 'After each backup, run `etcdscope check-backup` with `--server` on its file.' },
    ],
    finding,
  }
}
