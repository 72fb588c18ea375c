import { z } from 'zod'
import type { Incident, IncidentFault } from '../../../contract'

/** Decides when the cause that a message gave for an incident has to be corrected. */

/** How many corrections a channel receives for one incident, at all of its severities together. */
const maxCorrections = 2
/** How often a cause is checked again. No alert transition marks that it has changed. */
export const causeCheckMs = 5_000
/** A named cause is replaced only after it has been outdated for this long, so that a brief change uses no correction. */
export const settleMs = 15_000
/** A step changes as soon as another member fails. By this time that is a fault, and one update reports both. */
export const stepSettleMs = 30_000

/** What a message said about the first cause of an incident. */
export const statedCause = z.object({
  kind: z.string(),
  members: z.array(z.string()),
  title: z.string().default(''),
  stepKind: z.string().optional(),
  /** The number of unplanned elections. */
  elections: z.number().default(0),
})
export type StatedCause = z.infer<typeof statedCause>

type Fault = Pick<StatedCause, 'kind' | 'members'>

export interface CurrentCause extends StatedCause {
  /** True if the trouble has ended, although its alert is still firing. */
  readonly isOver: boolean
  /** True if nothing is left of the whole incident. */
  readonly hasEnded: boolean
  /** True if a more severe alert of the incident is about to fire. */
  readonly isRising?: boolean
  /** The other causes of the incident that are not rivals of this one, because they have other members or times. */
  readonly separate?: readonly Fault[]
  readonly faults?: readonly IncidentFault[] | undefined
}

/** The first cause of each incident that could be read, by the ID of its alert. */
export type Causes = ReadonlyMap<string, CurrentCause> | undefined

/** An incident as of now. If only a remainder of it lasts, `whole` also has the parts that have ended. */
export type RecentIncident = Incident & { readonly whole?: Incident }

export const unknownCause: StatedCause = { kind: 'unknown', members: [], title: '', elections: 0 }

/** Whether the first cause has ended. A lost quorum or an exceeded quota can stay first for a while after that. */
export function hasCauseEnded({ causes: [cause], to, quietSince, faults = [] }: Incident): boolean {
  return (
    Boolean(to ?? quietSince) ||
    faults.some(({ id, kind, to }) => id === cause?.kind && (id === 'quorum-lost' || kind === 'nospace') && to !== null)
  )
}

export function currentCauseOf(incident: RecentIncident, nowMs: number): CurrentCause {
  const { causes, leaderChanges, to, quietSince, faults } = incident
  const allCauses = incident.whole?.causes ?? causes
  const { kind, members, title, stepKind = '' } = causes[0] ?? unknownCause
  const isAmong = (one: Fault, others: readonly Fault[] = []) => others.some((other) => isSameCause(one, other))
  const separate = [
    ...causes.filter((one) => isAmong(one, causes[0]?.unexplained)),
    ...allCauses.filter((one) => one.kind !== 'unknown' && !isAmong(one, causes)),
  ]
  const elections = leaderChanges.filter(({ planned, at }) => !planned && Date.parse(at) <= nowMs).length
  const isOver = hasCauseEnded(incident)
  const hasEnded = Boolean(to ?? quietSince)
  return { kind, members: members.toSorted(), title, stepKind, isOver, hasEnded, elections, separate, faults }
}

/** Whether only the wait for a recurrence can be left of an incident. */
export const isFadingCause = ({ hasEnded, faults = [] }: CurrentCause) =>
  hasEnded || (faults.length > 0 && faults.every(({ to }) => to !== null))

export const isSameCause = (a: Fault, b: Fault) =>
  a.kind === b.kind && `${a.members.toSorted()}` === `${b.members.toSorted()}`

/** Whether another cause leaves the stated one true, because it is a second fault or has spread to more members. */
export function isAddedTo(stated: StatedCause, { kind, members, separate = [] }: CurrentCause): boolean {
  const hasSpread =
    kind === stated.kind && stated.members.length > 0 && stated.members.every((one) => members.includes(one))
  return hasSpread || separate.some((one) => isSameCause(one, stated))
}

export const mayCorrect = (corrections: number) => corrections < maxCorrections

/** These causes do not pass by themselves, or put data at risk. */
export const severeKinds: ReadonlySet<string> = new Set([
  'restart-loop',
  'failed-start',
  'disk-full',
  'storage-failure',
  'quota-exceeded',
  'quorum-lost',
  'corruption',
  'data-loss',
])

/** A severe cause is news once per incident, so none can flap. */
export const isWorse = ({ kind }: Fault, stated: readonly Fault[]) =>
  severeKinds.has(kind) && !stated.some((one) => one.kind === kind)

/** `corrections` is the number that the incident has already had. */
export function isBetter(current: CurrentCause, stated: StatedCause, corrections: number): boolean {
  if (current.kind === 'unknown' || !mayCorrect(corrections)) return false
  // The message about a member that is down says that it may have crashed. Confirming that would add a message to
  // every crash of a member that flaps, so it is corrected only for a crash with a step of its own.
  if (stated.kind === 'member-down' && isSameCause(current, { ...stated, kind: 'member-crash' }))
    return Boolean(current.stepKind)
  // An addition that has already ended neither corrects anything nor leaves anything to do.
  if (!isSameCause(current, stated)) return !(current.isOver && isAddedTo(stated, current))
  // The same cause can need another step, as a full database does after its quota was raised. The last correction is
  // kept for a different cause.
  const mayAdvise = !current.isOver && corrections < maxCorrections - 1
  return mayAdvise && stated.stepKind !== undefined && current.stepKind !== stated.stepKind
}
