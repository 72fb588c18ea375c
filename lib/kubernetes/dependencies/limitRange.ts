import type { JsonObject } from '../decode/decodeObject'
import { objectIn, objectsIn } from './paths'
import { amountOf, containersOf, demandOf } from './podSpec'

/** Reproduces how the LimitRanger admission plugin fills in and validates a Pod's resource requests and limits. */

const limitsIn = (ranges: readonly JsonObject[], type: string) =>
  ranges.flatMap((range) => objectsIn(range, 'spec.limits')).filter((one) => one.type === type)

/** The Pod spec with the requests and limits that it has after admission. */
export function withDefaults(spec: JsonObject, ranges: readonly JsonObject[]): JsonObject {
  const defaults = (field: string): JsonObject =>
    Object.assign({}, ...limitsIn(ranges, 'Container').map((one) => objectIn(one, field)))
  const filled = (container: JsonObject) => {
    const limits = objectIn(container, 'resources.limits')
    // A missing request defaults to the container's own limit first, and only then to the LimitRange's default.
    const requests = { ...defaults('defaultRequest'), ...limits, ...objectIn(container, 'resources.requests') }
    return { ...container, resources: { limits: { ...defaults('default'), ...limits }, requests } }
  }
  return {
    ...spec,
    containers: objectsIn(spec, 'containers').map(filled),
    initContainers: objectsIn(spec, 'initContainers').map(filled),
  }
}

/** Whether the ranges reject the Pod because of one resource, such as `cpu`. */
export function violatesLimits(template: JsonObject, ranges: readonly JsonObject[], resource: string): boolean {
  const spec = withDefaults(template, ranges)
  const violates = (part: JsonObject, bounds: readonly JsonObject[]) => {
    const [request, limit] = [demandOf(part, `requests.${resource}`), demandOf(part, `limits.${resource}`)]
    return bounds.some((one) => {
      const bound = (field: string) => amountOf(objectIn(one, field)[resource])
      const [max, ratio] = [bound('max'), bound('maxLimitRequestRatio')]
      return (
        request < bound('min') ||
        (max > 0 && (limit === 0 || limit > max || request > max)) ||
        (ratio > 0 && (limit === 0 || limit > request * ratio))
      )
    })
  }
  const exceedsOwnLimit = (part: JsonObject) =>
    demandOf(part, `requests.${resource}`) > (demandOf(part, `limits.${resource}`) || Number.POSITIVE_INFINITY)
  return (
    // A LimitRange does not count the overhead of a RuntimeClass.
    violates({ ...spec, overhead: {} }, limitsIn(ranges, 'Pod')) ||
    containersOf(spec)
      .map((container) => ({ containers: [container] }))
      .some((part) => exceedsOwnLimit(part) || violates(part, limitsIn(ranges, 'Container')))
  )
}
