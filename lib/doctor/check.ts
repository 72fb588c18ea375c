import type { CheckResult, RecoveryStep } from '../contract'
import { listText } from '../core/text/listText'
import { backUp, cautionSteps, defragment, waitBeforeDefragmenting } from '../format/procedures'
import { distributions } from '../format/recovery/distributions'
import { printed, step } from '../format/recovery/step'
import type { Facts, MemberFacts } from './facts'

/** The record that defines a check, and what checks have in common. */

export type Outcome = Pick<CheckResult, 'status' | 'details' | 'fix'>

export interface Check extends Pick<CheckResult, 'id' | 'topic' | 'title' | 'why' | 'source'> {
  /** True if the API server's data can be enough. Other checks are not run while no member is known. */
  readonly worksWithoutMembers?: true | ((facts: Facts) => boolean)
  /** True if it compares the version with what is known of etcd's releases. It cannot pass once that is outdated. */
  readonly reliesOnReleases?: true
  /** Returns null if the check does not apply to this cluster. */
  run(facts: Facts): Outcome | null
}

export const etcdDocs = 'https://etcd.io/docs/v3.6'

type Fix = string | RecoveryStep

const finding =
  (status: 'failed' | 'warning') =>
  (details: readonly string[], ...fix: readonly Fix[]): Outcome => ({
    status,
    details: [...details],
    fix: fix.map((step) => (typeof step === 'string' ? { text: step } : step)),
  })

/** Only a risk of data loss or of an outage fails. */
export const failed = finding('failed')
export const warning = finding('warning')
export const unknown = (...details: string[]): Outcome => ({ status: 'unknown', details, fix: [] })
export const passed = (...details: string[]): Outcome => ({ status: 'passed', details, fix: [] })

export const namesOf = (members: readonly MemberFacts[]) => listText(members.map(({ name }) => name))
export const startedOf = ({ members }: Facts) => members.filter(({ isUnstarted }) => !isUnstarted)

/** Lists each value once, with the members that have it. Members without a value are left out. */
export function byValue(members: readonly MemberFacts[], read: (member: MemberFacts) => string | undefined) {
  const values = [...new Set(members.flatMap((member) => read(member) ?? []))]
  return values.map((value) => ({ value, members: members.filter((member) => read(member) === value) }))
}

/** A check stays unknown while a member is silent, but it says that the others were examined. */
export const passedExcept = (silent: readonly MemberFacts[]) =>
  unknown(`There is no data from ${namesOf(silent)}. Every other member passed.`)

/** A check passes only if it has seen every member. `lack` says why no member has the data. */
export function passedIfSeen(facts: Facts, isSeen: (member: MemberFacts) => boolean, lack: string, details: string) {
  const members = startedOf(facts)
  const missing = members.filter((member) => !isSeen(member))
  if (missing.length === 0) return passed(details)
  const isOnlySilent = missing.length < members.length && missing.every(({ version }) => version === undefined)
  if (isOnlySilent) return passedExcept(missing)
  return unknown(missing.length < members.length ? `${lack} That concerns ${namesOf(missing)}.` : lack)
}

export const lackOfMetrics = ({ origin }: Facts) =>
  origin === 'files'
    ? 'The files do not have the metrics that this check needs.'
    : "The members' metrics were not read."

export const lackOfSettings = ({ origin, hasKubeconfig }: Facts) =>
  ({
    etcd: hasKubeconfig
      ? 'etcd does not show its variables or configuration file, and no spec of a Pod supplied them. Run `etcdscope analyze FILE` on that file or on its log.'
      : 'etcd does not show its variables or configuration file. Add --context if it runs in Pods, or run `etcdscope analyze FILE` on that file or on its log.',
    apiserver:
      "The settings are not in the spec of etcd's Pods. Run `etcdscope analyze FILE` on the members' logs or configuration files.",
    files: "The files do not show all settings. Add each member's configuration file, or its log from a start.",
  })[origin]

export const distributionOf = ({ distribution = 'plain' }: Facts) => distributions[distribution]

const installedOf = (facts: Facts) => ({ distribution: distributionOf(facts), members: facts.members })

const noSource = step(
  "Run `etcdscope recover` before you save a backup, because no healthy member is known to have this cluster's data.",
)

/** A backup of the wrong data would be restored later, and can displace a good one. */
export function backupSteps(facts: Facts): RecoveryStep[] {
  const { members, alarms = [], foreign = [] } = facts
  const fit = members.filter(
    ({ hasTrustedData, clientUrls }) =>
      (hasTrustedData ?? !alarms.includes('CORRUPT')) && !clientUrls.some((url) => foreign.includes(url)),
  )
  const hasDoubts = fit.length < members.length || foreign.length > 0
  const source = fit.find(({ isHealthy, isLearner }) => isHealthy && !isLearner) ?? (hasDoubts ? undefined : fit[0])
  if (source === undefined) return printed(hasDoubts ? [noSource] : [])
  return printed([backUp(source, installedOf(facts))])
}

/** Saves a backup and defragments the members, or says what to wait for. */
export function defragmentSteps(facts: Facts, targets: readonly MemberFacts[]): RecoveryStep[] {
  const { origin, members, problems, alarms = [], isDegraded = false } = facts
  // Files do not show whether a member is healthy now, so the operator checks that.
  const isPast = origin === 'files'
  const wait = waitBeforeDefragmenting({
    isWeakened: isDegraded || members.some((one) => !one.isLearner && (one.problem || !(one.isHealthy ?? isPast))),
    isDiverged: problems.length > 0,
    isFull: alarms.includes('NOSPACE'),
  })
  if (wait !== null) return printed([wait])
  const voters = members.map(({ name, isLearner, problem, isHealthy }) => ({
    name,
    isLearner: isLearner === true,
    healthy: isHealthy ?? (isPast && !problem),
    observed: isHealthy !== undefined || Boolean(problem),
  }))
  return [
    ...printed(isPast ? [] : cautionSteps(voters)),
    ...printed(isPast ? [step('Check that every voting member is healthy.')] : []),
    ...backupSteps(facts),
    ...printed(defragment(targets, installedOf(facts))),
  ]
}

/** A finding about settings says which members could not be examined completely. */
export function hiddenSettings(facts: Facts): string[] {
  const hidden = startedOf(facts).filter(({ variables }) => variables === undefined)
  if (hidden.length === 0) return []
  return [
    `The variables and configuration files of ${namesOf(hidden)} are not visible. They can add settings, or override the command line.`,
  ]
}
