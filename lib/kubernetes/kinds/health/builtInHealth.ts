import type { JsonObject } from '../../decode/decodeObject'
import { conditionsOf, integerAt, objectAt, textAt } from '../fields'
import type { Figures } from '../kind'
import type { ObjectStatus } from '../result'
import { countHealth } from './conventions'
import { healthy, type Verdict, verdict } from './verdict'

export const healthOfStatus = {
  Current: 'Healthy',
  InProgress: 'Progressing',
  Terminating: 'Progressing',
  Failed: 'Degraded',
  Unknown: 'Unknown',
} as const

/** The health of a built-in kind. It follows kstatus, except where kstatus hides a pause or a failure. */
export function builtInHealth(
  resource: string,
  object: JsonObject,
  kstatus: ObjectStatus,
  figures: Figures | null,
): Verdict {
  const fallback = verdict(healthOfStatus[kstatus.status], [kstatus.reason, kstatus.status], kstatus.message)
  if (figures === null || kstatus.status === 'Terminating' || kstatus.status === 'Unknown') return fallback
  const [spec, status] = [objectAt(object, 'spec'), objectAt(object, 'status')]
  const condition = (type: string) => conditionsOf(object)?.find((one) => one.type === type && one.status === 'True')

  if (resource === 'pods' && status.phase === 'Failed') {
    return verdict(
      'Degraded',
      [textAt(status, 'reason'), 'PodFailed'],
      textAt(status, 'message') ?? 'The Pod has failed.',
    )
  }
  const failure = resource === 'jobs' ? condition('Failed') : undefined
  if (failure !== undefined)
    return verdict('Degraded', [failure.reason, 'JobFailed'], failure.message || kstatus.message)
  if (spec.suspend === true && !condition('Complete'))
    return verdict('Suspended', ['Suspended'], 'spec.suspend is true.')

  const isServing = (figures.available ?? 0) >= (figures.desired ?? 0)
  if (spec.paused === true && isServing) return verdict('Suspended', ['RolloutPaused'], 'spec.paused is true.')
  if (
    textAt(objectAt(spec, 'updateStrategy'), 'type') !== 'OnDelete' ||
    kstatus.reason === 'LatestGenerationNotObserved'
  )
    return fallback
  const { desired, updated } = figures
  if (
    desired !== null &&
    updated !== null &&
    updated < desired &&
    (integerAt(status, 'replicas') ?? figures.current ?? 0) >= desired
  ) {
    return verdict(
      'Progressing',
      ['WaitingForPodDeletion'],
      `${updated} of ${desired} updated, waiting for pods to be deleted. The update strategy is OnDelete.`,
    )
  }
  if ((figures.current ?? 0) > (desired ?? 0))
    return verdict('Progressing', ['ExtraPods'], 'Surplus pods are terminating.')
  return countHealth({ ...figures, available: figures.ready }) ?? healthy
}
