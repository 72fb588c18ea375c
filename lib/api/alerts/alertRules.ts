import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { builtInGroupOf, builtInRules, runbookOf } from '../../alerts/builtin'
import { appliesTo } from '../../alerts/engine/ruleCache'
import type { LabelledCluster } from '../../alerts/evaluation/scrapeTarget'
import { editOf } from '../../alerts/rules/builtInEdits'
import { checkPaths, pathWarning } from '../../alerts/rules/checkPaths'
import { unmatchedMatchers } from '../../alerts/rules/checkPromql'
import { checkRule } from '../../alerts/rules/checkRule'
import { builtinId, type EffectiveRule, effectiveRules } from '../../alerts/rules/effectiveRules'
import { expressionOf } from '../../alerts/rules/expressionOf'
import { missingInputsOf } from '../../alerts/rules/missingInput'
import { printMeasure } from '../../alerts/rules/promql'
import { windowMsOf } from '../../alerts/rules/ruleWindow'
import { topicOf } from '../../alerts/rules/topicOf'
import { unitOf } from '../../alerts/rules/unitOf'
import { type AlertRule, type AlertRuleInput, alertRuleInput, type InputOf, type ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { unknownClusterText } from '../../format/unknownCluster'
import { mapInBatches } from '../../history/common/mapInBatches'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { WriteScope } from '../../query/common/writeScope'
import type { SavedRule } from '../../store'
import { saveWithChannels } from './ruleChannels'
import { renamedSilences } from './ruleSelectors'

/** More rules than this are probably a mistake, and would slow down every response. */
const rulesLimit = 2_000

export async function alertRules(scope: Scope, input: InputOf<'alertRules'>): Promise<ResponseOf<'alertRules'>> {
  const cluster = input.cluster === undefined ? null : await clusterOf(scope, input.cluster)
  const rules = await loadEffectiveRules(scope)
  const own = rules.filter((one) => cluster === null || one.rule.clusters.length === 0 || appliesTo(one, cluster.name))
  const missingInputOf = cluster && (await missingInputsOf(scope, cluster))
  const listed = await itemsOf(scope, own, cluster?.id ?? null)
  const items = await mapInBatches(listed, async (item) => ({ ...item, missingInput: await missingInputOf?.(item) }))
  return { items: items.filter((item) => input.state === undefined || item.state === input.state), nextCursor: null }
}

export async function alertRule(scope: Scope, input: InputOf<'alertRule'>): Promise<AlertRule> {
  return itemOf(scope, await ruleOf(scope, input.id))
}

export async function createAlertRule(scope: WriteScope, { body }: InputOf<'createAlertRule'>): Promise<AlertRule> {
  const { channels: wanted, ...rule } = body
  const rules = await loadEffectiveRules(scope)
  if (rules.length >= rulesLimit) throw badRequest('body', `The limit of ${rulesLimit} rules has been reached.`)
  rejectDuplicateName(rule, rules, null)
  await validateRule(scope, rule)
  const id = `rule-${randomUUID()}`
  await saveWithChannels(scope, { rule: savedRule(id, rule), silences: [] }, { from: rule.name, to: rule.name }, wanted)
  return itemOf(scope, await ruleOf(scope, id))
}

export async function changeAlertRule(scope: WriteScope, { id, body }: InputOf<'changeAlertRule'>): Promise<AlertRule> {
  const { channels: wanted, ...rule } = body
  const saved = await ruleOf(scope, id)
  const to = rule.name
  // Choosing channels is no edit of the rule, so it also works for one from the configuration file.
  if (wanted !== undefined && isDeepStrictEqual(rule, alertRuleInput.parse(JSON.parse(JSON.stringify(saved.rule))))) {
    await saveWithChannels(scope, { rule: null, silences: [] }, { from: to, to }, wanted)
    return itemOf(scope, saved)
  }
  rejectIfConfigured(saved)
  const rules = await loadEffectiveRules(scope)
  rejectDuplicateName(rule, rules, saved.id)
  if (saved.source === 'builtin' && to !== saved.rule.name) {
    throw badRequest('name', 'A built-in rule cannot be renamed. Create a new rule instead.')
  }
  await validateRule(scope, rule, saved.rule)
  // If another rule has the old name too, that one took precedence and keeps its channels.
  const isShadowed = rules.some((other) => other.id !== saved.id && other.rule.name === saved.rule.name)
  const from = isShadowed ? to : saved.rule.name
  const silences = from === to ? [] : await renamedSilences(scope, from, to)
  await saveWithChannels(scope, { rule: savedRule(saved.id, rule), silences }, { from, to }, wanted)
  return itemOf(scope, await ruleOf(scope, saved.id))
}

export function savedRule(id: string, rule: AlertRuleInput): SavedRule {
  const original = builtInRules.find(({ name }) => builtinId(name) === id)
  const document = original ? editOf(rule, original) : rule
  return { id, name: rule.name, source: original ? 'builtin' : 'database', document }
}

/** Resets a built-in rule to its default, or deletes a custom one. Rejects a rule from the configuration file. */
export async function deleteAlertRule(
  scope: WriteScope,
  input: InputOf<'deleteAlertRule'>,
): Promise<ResponseOf<'deleteAlertRule'>> {
  const rule = await ruleOf(scope, input.id)
  rejectIfConfigured(rule)
  await scope.operator.deleteAlertRule(rule.id)
  if (rule.source !== 'builtin') return { rule: null }
  return { rule: await itemOf(scope, await ruleOf(scope, rule.id)) }
}

export async function loadEffectiveRules(scope: Scope): Promise<EffectiveRule[]> {
  return effectiveRules(builtInRules, await scope.reader.alertRules())
}

/** Returns the metrics recorded for any cluster. Rules may use them even if the metric catalogue does not list them. */
export async function recordedMetrics({ reader }: Scope): Promise<ReadonlySet<string>> {
  const readable = (await reader.clusters()).filter(({ storageError }) => storageError === undefined)
  const names = await Promise.all(readable.map((cluster) => reader.metricNames(cluster)))
  return new Set(names.flat().map(({ metric }) => metric))
}

/** Returns the clusters with their labels and members, which PromQL selectors can match. */
export async function labelledClusters({ reader, nowMs }: Scope): Promise<LabelledCluster[]> {
  return (await reader.clusters()).map((row) => {
    const { labels, members } = snapshotOf(row, nowMs)?.document ?? {}
    return { name: row.name, labels, members }
  })
}

/** Finds a rule by ID or name. Rejects with NOT_FOUND. */
export async function ruleOf(scope: Scope, idOrName: string, subject = 'id'): Promise<EffectiveRule> {
  const rules = await loadEffectiveRules(scope)
  const found = rules.find(({ id }) => id === idOrName) ?? rules.find(({ rule }) => rule.name === idOrName)
  if (found === undefined) throw new AppError('NOT_FOUND', 'Rule not found.', { subject })
  return found
}

function rejectIfConfigured({ source }: EffectiveRule): void {
  if (source !== 'settings') return
  throw new AppError('PERMISSION_DENIED', 'This rule is defined in the configuration file. Change it there.', {
    subject: 'id',
  })
}

function rejectDuplicateName(rule: AlertRuleInput, rules: readonly EffectiveRule[], ownId: string | null): void {
  if (rules.some((other) => other.id !== ownId && other.rule.name === rule.name)) {
    throw badRequest('name', `A rule named ${JSON.stringify(rule.name)} already exists.`)
  }
}

/** Rejects a rule that is invalid or refers to an unknown cluster or metric. The error names the field. */
async function validateRule(scope: Scope, rule: AlertRuleInput, saved?: AlertRuleInput): Promise<void> {
  const watched = (await scope.reader.clusters()).map((cluster) => cluster.name)
  for (const [index, name] of rule.clusters.entries())
    if (!watched.includes(name)) throw badRequest(`clusters.${index}`, unknownClusterText(name, watched))
  checkRule(rule, await recordedMetrics(scope), await labelledClusters(scope))
  checkPaths(rule, saved)
}

async function itemOf(scope: Scope, rule: EffectiveRule): Promise<AlertRule> {
  const [item] = await itemsOf(scope, [rule], null)
  if (item === undefined) throw new AppError('INTERNAL', 'Could not build the response for the rule.')
  return item
}

/** If `clusterId` is null, alert counts and errors cover all clusters. */
async function itemsOf(scope: Scope, rules: readonly EffectiveRule[], clusterId: number | null): Promise<AlertRule[]> {
  const { reader } = scope
  const [counts, faults, engine] = await Promise.all([reader.alertCounts(), reader.ruleErrors(), reader.alertEngine()])
  const clusters = rules.some(({ rule }) => rule.measure.kind === 'promql') ? await labelledClusters(scope) : []
  const inCluster = (one: { clusterId: number }) => clusterId === null || one.clusterId === clusterId
  return rules.map((effective) => {
    const { rule } = effective
    const own = counts.filter((count) => count.ruleId === effective.id && inCluster(count))
    const sum = (phase: 'pending' | 'firing') => own.reduce((total, count) => total + count[phase], 0)
    const used = rule.enabled && effective.unused === null
    const fault = faults.find((one) => one.ruleId === effective.id && inCluster(one))
    const [unmatched] = used ? unmatchedMatchers(rule, clusters) : []
    const mismatch = unmatched && `No cluster or member matches ${unmatched}.`
    const printed = printMeasure(rule)
    return {
      ...rule,
      id: effective.id,
      source: effective.source,
      readOnly: effective.source === 'settings',
      modified: effective.modified,
      topic: topicOf(rule.measure),
      group: builtInGroupOf(rule.name),
      windowMs: windowMsOf(rule.measure),
      runbook: runbookOf(rule.name),
      unit: unitOf(expressionOf(rule.measure)),
      expression: printed.text,
      promql: printed.promql,
      state: !used ? 'disabled' : sum('firing') > 0 ? 'firing' : sum('pending') > 0 ? 'pending' : 'inactive',
      firing: sum('firing'),
      evaluatedAt: used && engine.evaluatedMs !== null ? timeOf(engine.evaluatedMs) : null,
      error:
        effective.unused ?? (used ? (engine.error ?? fault?.error ?? mismatch ?? pathWarning(rule) ?? null) : null),
      updatedAt: timeOrNull(effective.updatedMs),
    }
  })
}
