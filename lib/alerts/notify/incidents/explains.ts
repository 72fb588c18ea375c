import type { AlertMeasure, Incident } from '../../../contract'
import { lastingFaults } from '../../../format/incidentFaults'
import { detectorOf } from '../../../incidents/detectors'
import { lostLeader, memberFailure } from '../../../incidents/explainedInputs'
import { ruleDependencies } from '../../evaluation/dependencies'
import { expressionOf } from '../../rules/expressionOf'
import type { StatedCause } from './corrections'

type Labels = Readonly<Record<string, string>>
type Test = (incident: Incident, labels: Labels) => boolean

const leaderChangeInputs = /^(unplanned-|recent-|etcd_server_)?leader.changes/

/** Each row has the names of rule inputs that an incident accounts for by its effects, whatever its cause is. */
const effects: readonly (readonly [RegExp, Test])[] = [
  [leaderChangeInputs, ({ leaderChanges }) => leaderChanges.some(({ planned }) => !planned)],
  [
    /^(unplanned-)?application-leader-changes$/,
    ({ impact }, { application }) =>
      impact.level === 'unavailable' && (impact.lostLeases ?? []).some(({ name }) => name === application),
  ],
  // A message names a lost quorum as a fault, even if the failure of a member is the first cause.
  [
    /^(quorum-lost|etcd_server_(has_leader|is_learner))$/,
    ({ faults }) => lastingFaults(faults).some(({ id }) => id === 'quorum-lost'),
  ],
  [
    /^grpc_server_handl|^etcd_server_proposals_failed/,
    ({ impact }, labels) => impact.level === 'unavailable' || impact.members.includes(labels.member ?? ''),
  ],
]

/** A lost quorum that a membership change caused is reported as that change, and is not listed as a cause itself. */
const hasCostQuorum = ({ causes, impact }: Incident) =>
  causes[0]?.kind === 'membership-change' &&
  impact.level === 'unavailable' &&
  // A drop in traffic, which names no member, and an alarm that blocks writes have the same level.
  impact.members.length > 0 &&
  !causes.some(({ kind }) => kind === 'quota-exceeded' || kind === 'corruption')

/** The notification names only the first cause, so no other cause can stand in for an alert. */
function isCaused(name: string, incident: Incident, { member }: Labels): boolean {
  const [cause] = incident.causes
  if (cause === undefined || cause.kind === 'unknown') return false
  return detectorOf[hasCostQuorum(incident) ? 'quorum-lost' : cause.kind].explains.some(
    ({ inputs, isPerMember }) =>
      inputs.test(name) && (!isPerMember || member === undefined || cause.members.includes(member)),
  )
}

function readsOnly(measure: AlertMeasure, labels: Labels, accepts: (input: string) => boolean): boolean {
  const { states, metrics, changes } = ruleDependencies([expressionOf(measure)])
  const names = states.map(({ state }) => (state === 'alarm' ? `alarm ${labels.type}` : state))
  // The metrics that only substitute for a state are not inputs of their own.
  const substitutes = ruleDependencies(states.map(({ state }) => ({ op: 'state', state }))).metrics
  const inputs = [...names, ...[...metrics.keys()].filter((name) => !substitutes.has(name))]
  return changes.length === 0 && inputs.length > 0 && inputs.every(accepts)
}

export const countsLeaderChanges = (measure: AlertMeasure) =>
  readsOnly(measure, {}, (name) => leaderChangeInputs.test(name))

export const reportsLostLeader = (measure: AlertMeasure) =>
  readsOnly(measure, {}, (name) => lostLeader.inputs.test(name))

/** An incident explains an alert if it accounts for everything that the rule reads. This also covers custom rules. */
export function explains(incident: Incident, measure: AlertMeasure, labels: Labels): boolean {
  const isSymptom = (name: string) =>
    isCaused(name, incident, labels) || effects.some(([pattern, test]) => pattern.test(name) && test(incident, labels))
  return readsOnly(measure, labels, isSymptom)
}

/** Like `explains`, but with the first cause that a message gave. */
export function explainsAsStated(
  incident: Incident,
  { kind, members }: StatedCause,
  measure: AlertMeasure,
  labels: Labels,
): boolean {
  const [first, ...others] = incident.causes
  const causes = first !== undefined && isDetected(kind) ? [{ ...first, kind, members }, ...others] : []
  return explains({ ...incident, causes }, measure, labels)
}

/** Whether a cause of this kind means that its members have failed, unlike a slow disk. */
export const explainsFailure = (kind: string) => isDetected(kind) && detectorOf[kind].explains.includes(memberFailure)

export const hasPreventiveStep = (kind = '') => isDetected(kind) && detectorOf[kind].isPreventive === true

const isDetected = (kind: string): kind is keyof typeof detectorOf => Object.hasOwn(detectorOf, kind)
