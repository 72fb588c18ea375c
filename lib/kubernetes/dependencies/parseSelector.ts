import type { JsonObject } from '../decode/decodeObject'

/** Parses a label selector as `kubectl --selector` does. */

const name = '[A-Za-z0-9](?:[-\\w.]{0,61}[A-Za-z0-9])?'
const dnsLabel = '[a-z0-9](?:[-a-z0-9]*[a-z0-9])?'
const validKey = new RegExp(`^(?:(?=[^/]{1,253}/)${dnsLabel}(?:\\.${dnsLabel})*/)?${name}$`)
const validValue = new RegExp(`^(?:${name})?$`)
const nameRule = 'Use up to 63 letters, digits, "-", "_" and ".", with a letter or digit at both ends.'
const requirement = /^(?:!\s*(\S+)|([^\s=!<>()]+)(?:\s*(==?|!=|<|>)(.*)|\s+(in|notin)\s*\((.*)\))?)$/s
const operators: Readonly<Record<string, string>> = { '!=': 'NotIn', notin: 'NotIn', '>': 'Gt', '<': 'Lt' }

/** Whether a search text has an operator. A bare key is a valid selector too, but is more likely part of a name. */
export const looksLikeSelector = (text: string): boolean => /[=!<>]|\s(?:in|notin)\s*\(/.test(text)

/** Returns a LabelSelector, or the reason why the text is invalid. */
export function parseSelector(text: string): JsonObject | string {
  const parts = text.trim() === '' ? [] : text.split(/,(?![^()]*\))/)
  const matchExpressions = parts.map((part) => parseRequirement(part.trim()))
  return matchExpressions.find((one) => typeof one === 'string') ?? { matchExpressions }
}

function parseRequirement(text: string): JsonObject | string {
  if (text === '') return 'A comma must have a requirement on both sides.'
  const [, absent, key = absent, sign, value, word = sign, list] = requirement.exec(text) ?? []
  if (key === undefined)
    return `${JSON.stringify(text)} is not a label requirement. Use key=value, key!=value, key in (a,b), key notin (a,b), key or !key.`
  if (!validKey.test(key))
    return `${JSON.stringify(key)} is not a label key. ${nameRule} A lower-case domain and "/" can come first.`
  if (word === undefined) return { key, operator: absent === undefined ? 'Exists' : 'DoesNotExist' }
  const values = (list?.split(',') ?? [value ?? '']).map((one) => one.trim())
  const invalid = values.find((one) => !validValue.test(one))
  if (invalid !== undefined) return `${JSON.stringify(invalid)} is not a label value. ${nameRule}`
  if ('<>'.includes(word) && !/^\d+$/.test(values.join())) return `"${word}" must be followed by a whole number.`
  return { key, operator: operators[word] ?? 'In', values }
}
