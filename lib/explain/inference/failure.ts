import { minuteMs } from '../../core/time/lengths'
import { formatSpan } from '../../format/units'
import type { Reason, Suspicion } from '../chain'
import type { ObjectChange, ObjectVersion } from '../version'

export type Moment = Pick<ObjectVersion, 'revision' | 'atMs'>

/** A failure of a program. Either the status of a Pod shows it, or a user reports it. */
export interface Failure {
  readonly onset: Moment
  /** Changes in (after, through] are examined. An older one counts if a container first read it in this range. */
  readonly after: bigint
  readonly through: bigint
  /** The errors that Kubernetes reports. */
  readonly message: string
  /** The Pod that failed first. Absent if a user reports the failure. */
  readonly pod?: ObjectVersion
  /** Set if the Pod's first exit differs from its later ones, so what it read at the restart can matter. */
  readonly isAfterRestart?: boolean
}

/** Suspects a change, and adds the evidence of the time at which it took effect. */
export function timed(
  { onset }: Failure,
  change: ObjectChange,
  reasons: readonly Reason[],
  effectMs = change.atMs,
): Suspicion {
  const distanceMs = Math.abs(onset.atMs - effectMs)
  const isLater = effectMs > onset.atMs
  // Users round the time that they report, so a change just after it is still likely.
  const [near, far] = isLater ? [1, 3] : [3, 15]
  const weight = distanceMs <= near * minuteMs ? 2 : distanceMs <= far * minuteMs ? 1 : isLater ? -2 : -0.5
  const span = formatSpan(distanceMs)
  const when =
    distanceMs < 1_000
      ? 'when the failure began'
      : `${span} ${isLater ? 'after the reported time' : 'before the failure began'}`
  return { step: change, distanceMs, reasons: [...reasons, [weight, `It took effect ${when}.`]] }
}
