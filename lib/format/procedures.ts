import type { Cluster, RecoveryStep } from '../contract/plain'
import { defragmentWarning } from './defragmentWarning'
import {
  type Addressed,
  etcdctlCommand,
  etcdctlStep,
  isReachedLocally,
  longTimeout,
  sharesUrl,
  shownName,
} from './etcdctl'
import { pauseCaution, type Voter } from './pauseCaution'
import type { Distribution } from './recovery/distribution'
import { change, namesOf, type Step, step, timestamp } from './recovery/step'
import { sh } from './shellQuote'

/** The routine procedures. Maintenance and the checks of `doctor` both print these, so they cannot disagree. */

export interface Procedure {
  readonly title: string
  /** True if the cluster rejects writes or serves wrong data until the procedure is complete. */
  readonly isUrgent: boolean
  /** True if it fixes a fault, and is not routine. */
  readonly isRepair: boolean
  /** What the operator must know before the first step. */
  readonly lines?: readonly string[]
  readonly steps: readonly RecoveryStep[]
}

export interface Installed {
  readonly distribution: Distribution
  readonly members: readonly Addressed[]
}

/** Saves a backup in the form that the distribution restores. */
export function backUp(source: Addressed, { distribution, members }: Installed): Step {
  if (distribution.backUp) return distribution.backUp(source)
  const page = distribution.insteadOfEtcdctl?.snapshot
  if (page !== undefined) return step(`Save a snapshot from ${shownName(source)}. See ${page}`)
  const text = isReachedLocally(source, members)
    ? `On ${shownName(source)}, save a snapshot.`
    : `Save a snapshot from ${shownName(source)}.`
  return step(text, saveSnapshot(source))
}

export const saveSnapshot = (member: Addressed, file?: string) =>
  etcdctlCommand([member], 'snapshot', 'save', file ?? sh`"etcd-${timestamp}.db"`)

export function disarm(members: readonly Addressed[]): RecoveryStep {
  return etcdctlStep('Disarm the alarm so that etcd accepts writes.', members, 'alarm', 'disarm')
}

export const hasAlarm = ({ alarms }: Cluster, type: 'NOSPACE' | 'CORRUPT') =>
  alarms.some((alarm) => alarm.type === type)

/** The distribution's setup of etcdctl, with the hosts on which it runs. */
export function etcdctlSetupOf({ distribution: { etcdctlSetup = [] }, members }: Installed): Step[] {
  const hosts = members.length === 0 ? '' : ` This cluster runs on ${namesOf(members)}.`
  return etcdctlSetup.map((one) => ({ ...one, text: `${one.text}${hosts}` }))
}

/** Puts the distribution's setup of etcdctl before steps that use it. */
export function withEtcdctl<One extends { readonly command?: string | undefined }>(
  installed: Installed,
  steps: readonly One[],
): (One | Step)[] {
  return [...(steps.some(({ command }) => command?.startsWith('etcdctl ')) ? etcdctlSetupOf(installed) : []), ...steps]
}

export interface Condition {
  /** True if a voter is down, slow or not known to be healthy. */
  readonly isWeakened: boolean
  readonly isDiverged: boolean
  /** True with a NOSPACE alarm. */
  readonly isFull: boolean
}

/**
 * Returns the step that takes the place of a defragmentation while that is unsafe, or else null. A member serves nothing
 * while it defragments, which can cost the quorum. A full cluster has to be repaired even so, after `cautionSteps`.
 */
export function waitBeforeDefragmenting({ isWeakened, isDiverged, isFull }: Condition): Step | null {
  return isDiverged || (isWeakened && !isFull)
    ? step('Wait until all voting members are healthy and have the same data.')
    : null
}

/** Returns the step that precedes a defragmentation if the cluster has no member to spare. */
export function cautionSteps(members: readonly Voter[]): Step[] {
  const caution = pauseCaution(members)
  if (caution === null) return []
  const otherwise = caution.kind === 'restore' ? ' Continue without that only if it is impossible.' : ''
  return [step(`${caution.text}${otherwise}`)]
}

/** Defragments one member at a time, and the leader last. */
export function defragment(
  targets: readonly (Addressed & {
    readonly isLeader?: boolean | undefined
    readonly version?: string | null | undefined
  })[],
  { distribution, members }: Installed,
): Step[] {
  const warning = defragmentWarning(targets.map(({ version }) => version))
  const steps = targets
    .toSorted((a, b) => Number(a.isLeader ?? false) - Number(b.isLeader ?? false))
    .map((member) => {
      const name = member.isLeader && targets.length > 1 ? `the leader, ${shownName(member)}, last` : shownName(member)
      const text = `Defragment ${name}. It serves no requests until the command finishes.`
      const page = distribution.insteadOfEtcdctl?.maintenance
      if (page !== undefined) return step(`${text} See ${page}`, undefined, change)
      const where = isReachedLocally(member, members)
        ? ' Run the command on its own host.'
        : sharesUrl(member, members)
          ? " Several members share this URL: replace it with the member's own."
          : ''
      return step(`${text}${where}`, etcdctlCommand([member], longTimeout, 'defrag'), change)
    })
  return warning === null ? steps : [step(warning), ...steps]
}
