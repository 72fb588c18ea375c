import { AppError } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import { conditionIn, isTerminating, numberIn, objectsIn, textIn } from '../../kubernetes/dependencies/paths'
import { type ObjectFinding, problem, rootedAt, stateOf } from '../chain'
import type { ObjectHistory } from '../objectHistory'
import { workloadResources } from '../ownership'
import type { ObjectVersion } from '../version'

/** Finds a scheduler or controller manager that has stopped, and the objects that wait for it. */

export type Component = 'kube-scheduler' | 'kube-controller-manager'

/** The recording of a renewal can be this late. */
export const expirySlackMs = 15_000

export interface ExpiredLease extends ObjectVersion {
  readonly expiredMs: number
}

/** Returns the component's Lease if it had expired at `history.now`. Null if it had not, or if that is unknown. */
export function expiredLeaseOf(history: ObjectHistory, component: Component): Promise<ExpiredLease | null> {
  return history.cached(`expired ${component}`, async () => {
    const { scope, cluster, now } = history
    const key = history.keyOf('leases', 'kube-system', component)
    // Only a later change of another Lease proves that a renewal could have been written and recorded.
    const couldRenewAfter = async (ms: number) =>
      ms + expirySlackMs < now.atMs &&
      (await history.changes({ resources: ['leases'], fromMs: ms + expirySlackMs }, 1)).length > 0
    // Every screen asks this, and a Lease's value has a long chain of deltas, so its time is checked first.
    const [renewal] = await history.changes({ key: bytesOfText(key) }, 1)
    if (renewal === undefined || !(await couldRenewAfter(renewal.atMs))) return null
    // Retention removes old renewals, and the last version that it kept would look expired.
    const row = await scope.reader.valueAt(cluster, now.epoch, bytesOfText(key), now.revision).catch((error) => {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    })
    if (row === null) return null
    const lease = await history.at(key, now.revision)
    const seconds = numberIn(lease?.object, 'spec.leaseDurationSeconds')
    if (lease === null || seconds === null) return null
    const expiredMs = lease.atMs + seconds * 1000
    return (await couldRenewAfter(expiredMs)) ? { ...lease, expiredMs } : null
  })
}

/** Returns the component that has to act on an object next, if it is one of the two. */
export function awaitedComponent({ resource, object }: ObjectVersion): Component | null {
  if (isTerminating(object)) return null
  if (resource === 'pods') {
    const isUnseen =
      textIn(object, 'spec.nodeName') === '' &&
      ['', 'default-scheduler'].includes(textIn(object, 'spec.schedulerName')) &&
      objectsIn(object, 'spec.schedulingGates').length === 0 &&
      conditionIn(object, 'PodScheduled', 'False') === undefined
    return isUnseen && ['', 'Pending'].includes(textIn(object, 'status.phase')) ? 'kube-scheduler' : null
  }
  const isUnseen = (numberIn(object, 'metadata.generation') ?? 0) > (numberIn(object, 'status.observedGeneration') ?? 0)
  return isUnseen && workloadResources.some((one) => one === resource) ? 'kube-controller-manager' : null
}

export async function stoppedComponentFinding(
  history: ObjectHistory,
  version: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const component = at === history.now.revision ? awaitedComponent(version) : null
  const lease = component && (await expiredLeaseOf(history, component))
  if (!lease) return null
  const summary = `waits for ${component}, which does not renew its Lease`
  return problem(version, maxBigInt(version.revision, lease.revision), 'ComponentStopped', summary, async () =>
    rootedAt(stateOf(lease, lease.revision, 'is no longer renewed')),
  )
}
