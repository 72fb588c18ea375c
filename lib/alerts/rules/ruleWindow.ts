import type { AlertMeasure } from '../../contract'
import { dayMs } from '../../core/time/lengths'
import { lookbackMs, ruleDependencies } from '../evaluation/dependencies'
import { windowedStates } from './describeExpression'
import { durationText } from './durationText'
import { expressionOf } from './expressionOf'

/** The longest period that the measure reads. */
export function windowMsOf(measure: AlertMeasure): number {
  const { metrics, changes, states } = ruleDependencies([expressionOf(measure)])
  const counted = [...changes, ...states.filter(({ state }) => windowedStates.has(state))]
  const windowsMs = [...metrics.values(), ...counted.map(({ windowMs }) => windowMs)]
  return windowsMs.length === 0 ? lookbackMs : Math.max(...windowsMs)
}

const units = [
  ['day', dayMs],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const

/** The value of `{{ window }}`, worded to follow "in the last": "hour", "15 minutes". */
export function windowText(measure: AlertMeasure): string {
  const windowMs = windowMsOf(measure)
  const unit = units.find(([, unitMs]) => windowMs % unitMs === 0)
  if (unit === undefined) return durationText(windowMs)
  const [name, unitMs] = unit
  return windowMs === unitMs ? name : `${windowMs / unitMs} ${name}s`
}
