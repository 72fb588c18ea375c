import { isJsonObject } from '../core/json/jsonObject'
import { parseKeyText } from '../kubernetes/decode/parseKey'
import type { AlertRuleRow } from '../store'

/** Restricts stored alert rules to a grant. A document is not validated, and that of a built-in rule has only its edits. */

/** Returns null for a custom rule that covers other clusters. A built-in rule loses their names. */
export function ruleWithinClusters(row: AlertRuleRow, allowed: readonly string[] | null): AlertRuleRow | null {
  const { document } = row
  if (allowed === null || !isJsonObject(document)) return row
  const named = Array.isArray(document.clusters) ? document.clusters : []
  const clusters = named.filter((name) => allowed.includes(name))
  if (row.source !== 'builtin') return named.length > 0 && clusters.length === named.length ? row : null
  if (named.length === 0) return row
  return clusters.length === 0 ? null : { ...row, document: { ...document, clusters } }
}

/** Whether a selector of changes, or a list of label matchers, matches nothing outside the namespaces. */
function selectsOnly(where: unknown, namespaces: readonly string[], roots: readonly string[]): boolean {
  const isOwn = (name: unknown) => typeof name === 'string' && namespaces.includes(name)
  if (Array.isArray(where))
    return where
      .filter(isJsonObject)
      .some(({ name, op = '=', value }) => name === 'namespace' && op === '=' && isOwn(value))
  if (!isJsonObject(where)) return false
  if (Array.isArray(where.namespaces) && where.namespaces.length > 0 && where.namespaces.every(isOwn)) return true
  return [where.key, where.prefix].some(
    (key) => typeof key === 'string' && isOwn(parseKeyText(`${key}x`, roots)?.namespace),
  )
}

/** Whether a measure, or a node of an expression, reads nothing outside the namespaces. */
function readsOnly(part: unknown, namespaces: readonly string[], roots: readonly string[]): boolean {
  if (!isJsonObject(part)) return false
  const operands = [part.expression, part.of, part.left, part.right].filter((operand) => operand !== undefined)
  if (operands.length > 0) return operands.every((operand) => readsOnly(operand, namespaces, roots))
  return part.op === 'number' || selectsOnly(part.where, namespaces, roots)
}

/** Whether a rule is known to cover only these namespaces. Any part of another rule can be about the others. */
export function coversOnly(
  { document }: AlertRuleRow,
  namespaces: readonly string[],
  roots: readonly string[],
): boolean {
  return isJsonObject(document) && readsOnly(document.measure, namespaces, roots)
}

/** Returns null for a custom rule that covers other namespaces. Such a built-in rule keeps the edits that name nothing. */
export function ruleWithinNamespaces(
  row: AlertRuleRow,
  namespaces: readonly string[],
  roots: readonly string[],
): AlertRuleRow | null {
  if (coversOnly(row, namespaces, roots)) return row
  if (row.source !== 'builtin' || !isJsonObject(row.document)) return null
  // A threshold has the unit of its measure, so it is hidden with an edited one.
  const shown = ['enabled', 'clusters', 'missingData', ...(row.document.measure ? [] : ['comparison', 'thresholds'])]
  return { ...row, document: Object.fromEntries(Object.entries(row.document).filter(([name]) => shown.includes(name))) }
}
