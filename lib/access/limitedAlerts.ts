import { changeGroupNames, engineAnnotation } from '../contract'
import { isJsonObject } from '../core/json/jsonObject'
import type { AcknowledgeableAlert, AlertRuleRow, StoreReader } from '../store'
import { coversOnly } from './limitedRules'
import { kubernetesRootsOf } from './limitedScope'

/** An alert repeats the texts of its rule, so it loses those that a viewer of some namespaces may not read there. */

export async function createAlertLimiter(reader: StoreReader, namespaces: readonly string[] | null) {
  if (namespaces === null) return (alert: AcknowledgeableAlert) => alert
  const rules = new Map((await reader.alertRules()).map((row) => [row.id, row]))
  const roots = rules.size === 0 ? [] : kubernetesRootsOf(await reader.clusters())
  const textChanges = new Map((await reader.ruleTextChanges()).map(({ name, atMs }) => [name, atMs]))
  return (alert: AcknowledgeableAlert) => {
    const rule = rules.get(alert.ruleId)
    // A built-in rule has no stored document unless it is edited, and its original texts are public.
    const isBuiltIn = rule === undefined ? alert.ruleId.startsWith('builtin-') : rule.source === 'builtin'
    // An alert and its history keep the texts of earlier versions of the rule, which can have covered more.
    const isUnchanged = rule !== undefined && rule.updatedMs < alert.activeMs
    if (isUnchanged && coversOnly(rule, namespaces, roots)) return alert
    const areTextsKnown = isBuiltIn ? (textChanges.get(alert.rule) ?? 0) < alert.activeMs : isUnchanged
    if (areTextsKnown) return withoutRuleTexts(alert, rule, isBuiltIn)
    return { ...withoutRuleTexts(alert, rule, false), summary: plainSummary(alert) }
  }
}

function plainSummary({ rule, labels: { key, namespace, name } }: AcknowledgeableAlert): string {
  return `${rule}: ${name === undefined ? (key ?? namespace) : `${namespace}/${name}`}`
}

/** The labels that describe an alert's object. A rule adds its own to them, and a deleted rule's names are unknown. */
const objectLabels: readonly string[] = [...changeGroupNames, 'op', 'kind', 'object_kind']

function withoutRuleTexts(
  alert: AcknowledgeableAlert,
  rule: AlertRuleRow | undefined,
  isBuiltIn: boolean,
): AcknowledgeableAlert {
  const edits = isJsonObject(rule?.document) ? rule.document : {}
  const isShown = (name: string) =>
    !(isJsonObject(edits.annotations) && name in edits.annotations) && (isBuiltIn || engineAnnotation.test(name))
  const isShownLabel = (name: string) =>
    objectLabels.includes(name) || (isBuiltIn && !(isJsonObject(edits.labels) && name in edits.labels))
  return {
    ...alert,
    labels: Object.fromEntries(Object.entries(alert.labels).filter(([name]) => isShownLabel(name))),
    summary: alert.annotations.summary === undefined || isShown('summary') ? alert.summary : plainSummary(alert),
    annotations: Object.fromEntries(Object.entries(alert.annotations).filter(([field]) => isShown(field))),
    runbookUrl: isBuiltIn && edits.runbookUrl === undefined ? alert.runbookUrl : null,
  }
}
