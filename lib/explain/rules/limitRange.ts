import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { violatesLimits, withDefaults } from '../../kubernetes/dependencies/limitRange'
import { withRuntimeClass } from '../../kubernetes/dependencies/nodeFit'
import { objectIn, objectsIn, textIn } from '../../kubernetes/dependencies/paths'
import { containersOf, podSpecOf } from '../../kubernetes/dependencies/podSpec'
import type { Chain } from '../chain'
import { originOf } from '../follow'
import { lastBreak, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { limitRangeEdits } from '../suspects'
import type { ObjectChange } from '../version'
import { policyOrTemplate } from './policy'
import type { PodRejection } from './rejection'

/** Explains rejections that depend on the requests and limits of a Pod, to which LimitRanges add defaults. */

interface Admission {
  readonly spec: JsonObject
  readonly ranges: readonly JsonObject[]
  readonly quota: JsonObject | null
}

/** Finds the change to the template, a LimitRange, a RuntimeClass or the named quota that caused Pods to be rejected. */
export async function resourceBreak(
  history: ObjectHistory,
  { workload, onset, admitted }: PodRejection,
  quotaName: string | null,
  isRejected: (admission: Admission) => boolean,
): Promise<ObjectChange | null> {
  const ranges = history.keyOf('limitranges', workload.namespace)
  const quota = quotaName === null ? null : history.keyOf('resourcequotas', workload.namespace, quotaName)
  const classes = history.keyOf('runtimeclasses', null)
  const sources = [
    specOf(workload),
    specsUnder(ranges),
    ...(quota === null ? [] : [specOf({ key: quota }), specsUnder(classes)]),
  ]
  const change = await lastBreak(history, sources, onset.revision, ({ get, under }) => {
    const spec = podSpecOf(get(workload.key) ?? workload.object)
    return isRejected({
      spec: withRuntimeClass(spec, get(classes + textIn(spec, 'runtimeClassName'))),
      ranges: under(ranges),
      quota: quota === null ? null : get(quota),
    })
  })
  // If a Pod was admitted after the change, the change did not cause the rejection.
  return change !== null && change.revision > (admitted ?? 0n) ? change : null
}

/** Blames `change`, if any. If the workload never had a Pod, the creation of the workload can be the cause instead. */
const blame = (history: ObjectHistory, rejection: PodRejection, change: ObjectChange | null): Promise<Chain> =>
  change !== null && rejection.admitted !== null
    ? originOf(history, change)
    : policyOrTemplate(history, rejection, { start: change, reads: ({ path }) => path.includes('resources') })

export async function limitRangeCause(history: ObjectHistory, rejection: PodRejection): Promise<Chain> {
  const { workload, message, onset } = rejection
  const [, ...names] = /(\S+) usage per|(\S+) max limit to request|equal to (\S+) limit/.exec(message) ?? []
  const resource = names.find(Boolean) ?? ''
  const isRejected = ({ spec, ranges }: Admission) => violatesLimits(spec, ranges, resource)
  const change = await resourceBreak(history, rejection, null, isRejected)
  if (change !== null) return blame(history, rejection, change)
  // Fall back to edits of the violated limit. The search above evaluates only the Pod template, so it misses a
  // violation in a PersistentVolumeClaim or an injected container.
  const field = message.includes('minimum') ? 'min' : message.includes('ratio') ? 'maxLimitRequestRatio' : 'max'
  const bounds = (range: JsonObject | null) =>
    objectsIn(range, 'spec.limits').flatMap((one) => objectIn(one, field)[resource] ?? [])
  return policyOrTemplate(history, rejection, {
    edits: (after) => limitRangeEdits(history, workload.namespace, { after, at: onset.revision }, bounds),
    reads: ({ path }) => path.includes('resources'),
  })
}

/** Explains a Pod that lacks a CPU or memory request or limit that a quota requires. LimitRange defaults count. */
export async function requiredResourcesCause(
  history: ObjectHistory,
  rejection: PodRejection,
  [name = '']: readonly string[],
): Promise<Chain> {
  const isRejected = ({ spec, ranges, quota }: Admission) =>
    Object.keys(objectIn(quota, 'spec.hard')).some((required) => {
      const [, kind = 'requests', resource] = /^(?:(requests|limits)\.)?(cpu|memory)$/.exec(required) ?? []
      return (
        resource !== undefined &&
        rejection.message.includes(required) &&
        containersOf(withDefaults(spec, ranges)).some((one) => !(resource in objectIn(one, `resources.${kind}`)))
      )
    })
  return blame(history, rejection, await resourceBreak(history, rejection, name, isRejected))
}
