import { isEqualJson } from '../../../core/json/isEqualJson'
import type { JsonObject } from '../../decode/decodeObject'
import { managersOf } from '../../describe/managedFields'
import { contentOf, fieldSplitter, fieldsBelow, isHelmManager } from './fieldTree'

const helmWriteTimes = (object: JsonObject) =>
  managersOf(object).flatMap(({ manager, time }) => (isHelmManager(manager) ? time : []))

/** Whether turning `live` into `restored` only takes back what others did to Helm's object, so the chart agrees with it. */
export function restoresChartValues(live: JsonObject, restored: JsonObject): boolean {
  // Only its time shows a write by which Helm has removed a field.
  const times = helmWriteTimes(restored)
  if (times.length === 0 || helmWriteTimes(live).some((time) => !times.includes(time))) return false
  const split = fieldSplitter([live, restored], 'apply')
  const [from, to] = [fieldsBelow(split(live)), fieldsBelow(split(restored))]
  return [...from.keys(), ...to.keys()].every((id) => {
    const [present, wanted] = [from.get(id), to.get(id)]
    if (isEqualJson(contentOf(present), contentOf(wanted))) return true
    const isOfChart = !wanted?.owners.length || wanted.owners.some(isHelmManager)
    return isOfChart && !present?.owners.some(isHelmManager)
  })
}
