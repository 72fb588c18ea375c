import { stringify } from 'yaml'
import { appliesTo } from '../alerts/engine/ruleCache'
import { mayMatchUnder, selectionParams } from '../alerts/evaluation/changeSelection'
import { ruleDependencies } from '../alerts/evaluation/dependencies'
import type { EffectiveRule } from '../alerts/rules/effectiveRules'
import { expressionOf } from '../alerts/rules/expressionOf'
import type { ChangeSelector, Correction, Corrections, InputOf, ResponseOf } from '../contract'
import { maxCorrections, prefixesLeftOut, prefixProblem } from '../contract/history/correctedPrefixes'
import { badRequest } from '../core/errors'
import { kubernetesPrefixesOf } from '../history/common/kubernetesPrefixes'
import { snapshotOf } from '../history/common/recordedSnapshot'
import { clusterOf } from '../history/common/scope'
import type { WriteScope } from '../query/common/writeScope'
import type { ClusterRow } from '../store'
import { loadEffectiveRules } from './alerts/alertRules'

/** Marks an author as automation, or a prefix as not configuration, and undoes that (ADR 0300). */

const meanings = { automation: 'automation', notConfiguration: 'not configuration' }

const isEditable = ({ connector }: WriteScope, { name }: ClusterRow) => connector?.connectionOf(name).origin === 'saved'

function correctionsOf({ nowMs }: WriteScope, cluster: ClusterRow): Corrections {
  return snapshotOf(cluster, nowMs)?.document.corrections ?? { automation: [], notConfiguration: [] }
}

export async function corrections(
  scope: WriteScope,
  input: InputOf<'corrections'>,
): Promise<ResponseOf<'corrections'>> {
  const cluster = await clusterOf(scope, input.cluster)
  return { ...correctionsOf(scope, cluster), isEditable: isEditable(scope, cluster) }
}

export async function previewCorrection(
  scope: WriteScope,
  { cluster: name, kind, value }: InputOf<'previewCorrection'>,
): Promise<ResponseOf<'previewCorrection'>> {
  const cluster = await clusterOf(scope, name)
  const current = correctionsOf(scope, cluster)
  const isMarked = current[kind].includes(value)
  if (!isMarked) checkNew(scope, cluster, { kind, value })
  const resources = await scope.reader.resourcesOf(cluster)
  const isAffected = ({ rule }: EffectiveRule) => {
    const { changes, states } = ruleDependencies([expressionOf(rule.measure)])
    return kind === 'automation'
      ? changes.some(({ where }) => hasWorkOfPeople(where)) ||
          states.some(({ state }) => state === 'hand-edits-in-effect')
      : changes.some(
          ({ where }) => mayMatchUnder(where, value, resources) && losesKeys(where, value, current.notConfiguration),
        )
  }
  const rules = (await loadEffectiveRules(scope))
    // A disabled rule is affected once somebody enables it.
    .filter((one) => appliesTo({ ...one, rule: { ...one.rule, enabled: true } }, cluster.name) && isAffected(one))
    .map(({ id, rule }) => ({ id, name: rule.name, isEnabled: rule.enabled }))
  const after = withCorrection(current, { kind, value }, !isMarked)
  const lists = Object.fromEntries(Object.entries(after).filter(([, { length }]) => length > 0))
  const file = scope.connector?.connectionOf(cluster.name).file ?? null
  const manual = isEditable(scope, cluster) ? null : { file, lines: stringify({ corrections: lists }) }
  return { isMarked, rules, manual }
}

/** A rule about edits also gets the routine work of people, unless it gets all routine work. */
function hasWorkOfPeople(where: ChangeSelector): boolean {
  const { params, filter } = selectionParams(where)
  return params.people === 'true' || (params.significance?.includes('status') === false && filter?.routine !== 'all')
}

/** Whether the rule leaves out keys with this mark that it selects with only the other marks. */
function losesKeys(where: ChangeSelector, prefix: string, marked: readonly string[]): boolean {
  const { params } = selectionParams(where)
  const isCovered = (marks: readonly string[]) => prefixesLeftOut(marks, params).some((one) => prefix.startsWith(one))
  const others = marked.filter((one) => one !== prefix)
  return isCovered([prefix]) && !isCovered(others)
}

function checkNew(scope: WriteScope, cluster: ClusterRow, { kind, value }: Correction): void {
  if (kind === 'automation') {
    if (value.includes('*'))
      throw badRequest('value', 'A mark names one author. Put a pattern in the automation setting.')
    if (value !== value.trim()) throw badRequest('value', 'The name must not start or end with a space.')
    return
  }
  const problem = prefixProblem(value, kubernetesPrefixesOf(scope, cluster))
  if (problem !== null) throw badRequest('value', `The prefix ${problem}.`)
}

function withCorrection(current: Corrections, { kind, value }: Correction, isMarked: boolean): Corrections {
  const others = current[kind].filter((one) => one !== value)
  if (isMarked && others.length >= maxCorrections[kind])
    throw badRequest('value', `A cluster can have ${maxCorrections[kind]} such marks. Undo one first.`)
  return { ...current, [kind]: isMarked ? [...others, value] : others }
}

async function setCorrection(scope: WriteScope, name: string, correction: Correction, isMarked: boolean) {
  const cluster = await clusterOf(scope, name)
  if (scope.connector === undefined || !isEditable(scope, cluster))
    throw badRequest('cluster', `${cluster.name} was not connected here. Set corrections in its configuration file.`)
  if (isMarked) checkNew(scope, cluster, correction)
  const note = `${isMarked ? 'marked' : 'removed the mark of'} ${correction.value} as ${meanings[correction.kind]}`
  const saved = await scope.connector.correct(
    cluster.name,
    (current) =>
      current[correction.kind].includes(correction.value) === isMarked
        ? null
        : withCorrection(current, correction, isMarked),
    () => scope.operator.recordConnection(cluster, note),
  )
  return { ...saved, isEditable: true }
}

export const addCorrection = (scope: WriteScope, { cluster, body }: InputOf<'addCorrection'>) =>
  setCorrection(scope, cluster, body, true)

export const removeCorrection = (scope: WriteScope, { cluster, kind, value }: InputOf<'removeCorrection'>) =>
  setCorrection(scope, cluster, { kind, value }, false)
