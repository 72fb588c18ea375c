import type { CauseKind, Incident, IncidentCause } from '../contract'
import { faultIdsOf, faultText, lastingFaults } from './incidentFaults'

/** The damage of these causes stays after they have ended, and so does their step. */
const damagingKinds: readonly CauseKind[] = ['restore', 'data-loss', 'mass-deletion', 'lease-expiry', 'corruption']

export interface PresentStep {
  readonly label: string
  readonly text: string
}

/** The step of a cause that was repaired gives way to that of a fault that lasts, or else is marked as past. */
export function presentStep({ causes, faults = [], remainder }: Incident, cause: IncidentCause): PresentStep {
  const faultsOf = (subject: IncidentCause) =>
    faults.filter(({ id }) => id.split(',').some((part) => faultIdsOf(subject).includes(part)))
  const own = faultsOf(cause)
  const isRepaired = own.length > 0 && own.every(({ to, isEndUnseen }) => to !== null && !isEndUnseen)
  if (!isRepaired || damagingKinds.includes(cause.kind)) return { label: 'Next step', text: cause.nextStep }
  const lasting = lastingFaults(faults)
  if (lasting.length === 0) return { label: 'Advice at the time', text: cause.nextStep }
  const left = [...(remainder?.causes ?? []), ...causes].find((other) => lastingFaults(faultsOf(other)).length > 0)
  const state = `This fault is over. What remains: ${lasting.map(faultText).join('; ')}.`
  return { label: 'Next step', text: left ? `${state} ${left.nextStep}` : state }
}
