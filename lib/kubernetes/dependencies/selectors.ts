import type { JsonObject } from '../decode/decodeObject'
import { objectIn, objectsIn, textIn, textsIn } from './paths'

export const hasLabels = (wanted: JsonObject, labels: JsonObject): boolean =>
  Object.entries(wanted).every(([name, value]) => labels[name] === value)

/** Evaluates a LabelSelector. An empty selector matches everything. */
export const matchesSelector = (selector: JsonObject, labels: JsonObject): boolean =>
  hasLabels(objectIn(selector, 'matchLabels'), labels) &&
  objectsIn(selector, 'matchExpressions').every((one) => meetsRequirement(one, labels))

export const mentionsLabel = (selector: JsonObject, label: string): boolean =>
  Object.hasOwn(objectIn(selector, 'matchLabels'), label) ||
  objectsIn(selector, 'matchExpressions').some((requirement) => textIn(requirement, 'key') === label)

export function meetsRequirement(requirement: JsonObject, labels: JsonObject): boolean {
  const key = textIn(requirement, 'key')
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined
  const values: unknown[] = textsIn(requirement, 'values')
  switch (requirement.operator) {
    case 'In':
      return values.includes(value)
    case 'NotIn':
      return !values.includes(value)
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
    case 'Gt':
      return integerOf(value) > Number(values[0])
    case 'Lt':
      return integerOf(value) < Number(values[0])
    default:
      return false
  }
}

const integerOf = (value: unknown) => (/^\d+$/.test(String(value)) ? Number(value) : Number.NaN)
