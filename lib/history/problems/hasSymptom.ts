import { isTroubled } from '../../core/cluster/runs'
import { diagnose } from '../../explain/diagnose'
import type { ObjectHistory } from '../../explain/objectHistory'
import { currentStepOf, healthStepsOf } from '../../explain/ownership'
import { expiredLeaseOf } from '../../explain/rules/stoppedComponent'
import type { Episode } from '../../store/interfaces/problems'
import { controllerEffects } from './controllerCandidates'

/**
 * Whether an object still has, without a break, the symptom that it had at `point`. It searches for no cause. Once
 * false, it stays false at later points, so the end of a symptom can be found by bisection.
 */
export async function hasSymptom(
  history: ObjectHistory,
  { type, key, name, reason, point }: Pick<Episode, 'type' | 'key' | 'name' | 'reason' | 'point'>,
): Promise<boolean> {
  const { revision, atMs } = history.now
  const version = key === null ? null : await history.at(key, revision)
  if (version === null) return false
  if (type === 'controller') {
    const component = [...controllerEffects.keys()].find((one) => one === name)
    const lease = component && (await expiredLeaseOf(history, component))
    return lease != null && lease.revision <= BigInt(point.revision)
  }
  if (type !== 'workload') {
    const finding = await diagnose(history, version.key)
    return finding?.state === 'problem' && finding.reason === reason && finding.since <= BigInt(point.revision)
  }
  // A workload has not recovered until it has its Pods again, although their failure has ended before.
  const step = await currentStepOf(history, version, revision)
  if (step !== null) return isTroubled(step, atMs) && step.healthSinceMs <= point.atMs
  return (await healthStepsOf(history, version, revision)).at(-1)?.status === 'unrecorded'
}
