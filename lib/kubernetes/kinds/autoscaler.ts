import type { JsonObject } from '../decode/decodeObject'
import { type Condition, objectAt, textAt } from '../decode/fields'
import type { AutoscalerFacts, Kind } from './kind'

export const autoscaler: Kind = {
  kind: 'HorizontalPodAutoscaler',
  resource: 'horizontalpodautoscalers',
  groups: ['autoscaling'],
  listing: 'never',
  facts: ({ spec, conditions }) => ({ autoscaler: autoscalerFactsOf(spec, conditions) }),
}

function autoscalerFactsOf(spec: JsonObject, conditions: readonly Condition[]): AutoscalerFacts {
  const target = objectAt(spec, 'scaleTargetRef')
  const active = conditions.find((one) => one.type === 'ScalingActive')
  const able = conditions.find((one) => one.type === 'AbleToScale')
  const limited = conditions.find((one) => one.type === 'ScalingLimited')
  const atLimit = limited?.status === 'True' && limited.reason === 'TooManyReplicas'
  // ScalingDisabled is intentional: the target has been scaled to zero.
  const cannotScale = (active?.status === 'False' && active.reason !== 'ScalingDisabled') || able?.status === 'False'
  const message = cannotScale
    ? ((active?.status === 'False' ? active.message : able?.message) ?? '')
    : atLimit
      ? (limited?.message ?? '')
      : ''
  const targetKind = textAt(target, 'kind') ?? ''
  const targetName = textAt(target, 'name') ?? ''
  return { targetKind, targetName, atLimit, cannotScale, message }
}
