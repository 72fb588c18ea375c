import { isJsonObject } from '../core/json/jsonObject'
import type { AcknowledgeableAlert, AlertRuleRow, StoreReader } from '../store'
import { coversOnly } from './limitedRules'
import { kubernetesRootsOf } from './limitedScope'

/** An alert repeats the texts of its rule, so it loses those that a viewer of some namespaces may not read there. */

const engineAnnotation = /^(change_(ids?|at|at_source|author|count)|end_reason|run|reminders)$/

export async function createAlertLimiter(reader: StoreReader, namespaces: readonly string[] | null) {
  if (namespaces === null) return (alert: AcknowledgeableAlert) => alert
  const rules = new Map((await reader.alertRules()).map((row) => [row.id, row]))
  const roots = rules.size === 0 ? [] : kubernetesRootsOf(await reader.clusters())
  return (alert: AcknowledgeableAlert) => {
    const rule = rules.get(alert.ruleId)
    // A rule can have covered more before its last edit.
    const isOwn = rule !== undefined && rule.updatedMs <= alert.evaluatedMs && coversOnly(rule, namespaces, roots)
    return isOwn ? alert : withoutRuleTexts(alert, rule)
  }
}

function withoutRuleTexts(alert: AcknowledgeableAlert, rule: AlertRuleRow | undefined): AcknowledgeableAlert {
  // A built-in rule has no stored document until it is edited, and its original texts are public.
  const isBuiltIn = rule === undefined ? alert.ruleId.startsWith('builtin-') : rule.source === 'builtin'
  const edits = isJsonObject(rule?.document) ? rule.document : {}
  const isShown = (name: string) =>
    !(isJsonObject(edits.annotations) && name in edits.annotations) && (isBuiltIn || engineAnnotation.test(name))
  const { key, namespace, name } = alert.labels
  const subject = name === undefined ? (key ?? namespace) : `${namespace}/${name}`
  return {
    ...alert,
    summary:
      alert.annotations.summary === undefined || isShown('summary') ? alert.summary : `${alert.rule}: ${subject}`,
    annotations: Object.fromEntries(Object.entries(alert.annotations).filter(([field]) => isShown(field))),
    runbookUrl: isBuiltIn && edits.runbookUrl === undefined ? alert.runbookUrl : null,
  }
}
