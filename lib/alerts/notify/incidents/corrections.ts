import { z } from 'zod'
import type { Incident } from '../../../contract'

/** Decides when the cause that a message gave for an incident has to be corrected. */

/** How many corrections a channel receives for one incident, at all of its severities together. */
export const maxCorrections = 2
/** How often a cause is checked again. No alert transition marks that it has changed. */
export const causeCheckMs = 5_000
/** A named cause is replaced only after it has been outdated for this long, so that a brief change uses no correction. */
const settleMs = 15_000

/** What a message said about the first cause of an incident. */
export const statedCause = z.object({
  kind: z.string(),
  members: z.array(z.string()),
  title: z.string(),
  nextStep: z.string(),
  /** Since when the incident has had a better cause. */
  outdatedSinceMs: z.number().optional(),
})
export type StatedCause = z.infer<typeof statedCause>

export interface CurrentCause extends StatedCause {
  /** True if the trouble has ended, although its alert is still firing. */
  readonly isOver: boolean
}

export const unknownCause: StatedCause = { kind: 'unknown', members: [], title: '', nextStep: '' }

export function currentCauseOf({ causes: [cause], to, quietSince }: Incident): CurrentCause {
  const { kind, members, title, nextStep } = cause ?? unknownCause
  return { kind, members: members.toSorted(), title, nextStep, isOver: Boolean(to ?? quietSince) }
}

export const asStated = ({ kind, members, title, nextStep }: StatedCause): StatedCause => ({
  kind,
  members,
  title,
  nextStep,
})

export const isSameCause = (a: StatedCause, b: StatedCause) => a.kind === b.kind && `${a.members}` === `${b.members}`

/** Advice can quote a measurement, which changes all the time. */
const withoutNumbers = (text: string) => text.replace(/\d[\d.,]*( ?[a-zµ]{1,3}\b)?/gi, '')

function isBetter(current: CurrentCause, stated: StatedCause, corrections: number): boolean {
  if (current.kind === 'unknown') return false
  if (!isSameCause(current, stated)) return true
  // The same cause can need another step, as a full database does after its quota was raised. The last correction is
  // kept for a different cause.
  const mayAdvise = !current.isOver && corrections < maxCorrections - 1
  return mayAdvise && withoutNumbers(current.nextStep) !== withoutNumbers(stated.nextStep)
}

/** Notes since when a stated cause has been outdated. `corrections` is the number that the incident has already had. */
export function compared(stated: StatedCause, current: CurrentCause, corrections: number, nowMs: number): StatedCause {
  if (corrections >= maxCorrections || !isBetter(current, stated, corrections)) return asStated(stated)
  return { ...stated, outdatedSinceMs: Math.min(stated.outdatedSinceMs ?? nowMs, nowMs) }
}

export function isCorrectionDue({ kind, outdatedSinceMs }: StatedCause, nowMs: number): boolean {
  return outdatedSinceMs !== undefined && (kind === 'unknown' || nowMs - outdatedSinceMs >= settleMs)
}
