import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { parseKeyText } from '../kubernetes/decode/parseKey'
import type { AlertRuleRow } from '../store'
import { leadsToNamespaces } from './limitedScope'

/** Restricts stored alert rules to a grant. A document is not validated, and that of a built-in rule has only its edits. */

/** Removes inaccessible names from a rule's `clusters`. Returns null if the rule named only inaccessible clusters. */
export function ruleWithinClusters(row: AlertRuleRow, isAllowed: (name: string) => boolean): AlertRuleRow | null {
  const { document } = row
  if (!isJsonObject(document) || !Array.isArray(document.clusters) || document.clusters.length === 0) return row
  const clusters = document.clusters.filter((name) => isAllowed(String(name)))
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

/** Whether a rule is known to cover only these namespaces. The texts of any other rule can be about the others. */
export function coversOnly(
  { document }: AlertRuleRow,
  namespaces: readonly string[],
  roots: readonly string[],
): boolean {
  return (
    isJsonObject(document) && isJsonObject(document.measure) && selectsOnly(document.measure.where, namespaces, roots)
  )
}

/**
 * Removes other namespaces from a rule's selectors, and its texts if it covers others. Returns null if the rule is
 * about something outside, because its name then is too. A built-in rule stays listed, without its edits.
 */
export function ruleWithinNamespaces(
  row: AlertRuleRow,
  namespaces: readonly string[],
  roots: readonly string[],
): AlertRuleRow | null {
  let isOutside = false
  const hiddenNames: string[] = []

  function visibleSelector(where: JsonObject): JsonObject {
    const listed = Array.isArray(where.namespaces) ? where.namespaces : []
    const visible = listed.filter((name) => namespaces.includes(name))
    hiddenNames.push(...listed.filter((name) => !visible.includes(name)).map(String))
    const keys = [where.key, where.prefix].filter((key) => key !== undefined).map(String)
    // The name of an object can be from any namespace that the selector covers.
    const hasBareName =
      !selectsOnly(where, namespaces, roots) && (where.name ?? where.text ?? where.search) !== undefined
    const accounts = JSON.stringify([where.authors, where.user]).matchAll(/serviceaccount:([a-z0-9-]+)/g)
    const hasOutsideAccount =
      !selectsOnly(where, namespaces, roots) && [...accounts].some(([, name = '']) => !namespaces.includes(name))
    isOutside ||=
      hasBareName ||
      hasOutsideAccount ||
      (listed.length > 0 && visible.length === 0) ||
      keys.some((key) => !leadsToNamespaces(key, namespaces, roots))
    return listed.length === 0 ? where : { ...where, namespaces: visible }
  }

  function visiblePart(part: unknown, field: string): unknown {
    if (Array.isArray(part)) return part.map((element) => visiblePart(element, ''))
    if (!isJsonObject(part)) return part
    if (field === 'where') return visibleSelector(part)
    if (part.name === 'namespace') isOutside ||= !namespaces.includes(String(part.value))
    if (part.kind === 'promql') isOutside ||= /namespace/.test(JSON.stringify(part))
    return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, visiblePart(inner, name)]))
  }

  if (!isJsonObject(row.document)) return row
  const { measure, labels, enabled } = row.document
  const { annotations: _annotations, runbookUrl: _runbookUrl, ...withoutTexts } = row.document
  const shown = coversOnly(row, namespaces, roots) ? row.document : withoutTexts
  const document = measure === undefined ? shown : { ...shown, measure: visiblePart(measure, '') }
  if (isJsonObject(labels) && labels.namespace !== undefined)
    isOutside ||= !namespaces.includes(String(labels.namespace))
  // The name or the labels of a rule for several namespaces can list them.
  const texts = JSON.stringify([row.name, labels]).toLowerCase()
  isOutside ||= hiddenNames.some((name) => texts.includes(name))
  if (!isOutside) return { ...row, document }
  return row.source === 'builtin' ? { ...row, document: { enabled } } : null
}
