import { stringify } from 'yaml'
import { appliesTo } from '../alerts/engine/ruleCache'
import { selectionParams } from '../alerts/evaluation/changeSelection'
import { ruleDependencies } from '../alerts/evaluation/dependencies'
import type { EffectiveRule } from '../alerts/rules/effectiveRules'
import { expressionOf } from '../alerts/rules/expressionOf'
import type { Correction, Corrections, InputOf, ResponseOf } from '../contract'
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
  const rules = (await loadEffectiveRules(scope))
    .filter((one) => appliesTo(one, cluster.name) && isAffected(one, { kind, value }))
    .map(({ id, rule }) => ({ id, name: rule.name }))
  const after = withCorrection(current, { kind, value }, !isMarked)
  const lists = Object.fromEntries(Object.entries(after).filter(([, { length }]) => length > 0))
  const file = scope.connector?.connectionOf(cluster.name).file ?? null
  const manual = isEditable(scope, cluster) ? null : { file, lines: stringify({ corrections: lists }) }
  return { isMarked, rules, manual }
}

function isAffected({ rule }: EffectiveRule, { kind, value }: Correction): boolean {
  const { changes, states } = ruleDependencies([expressionOf(rule.measure)])
  const selections = changes.map(({ where }) => selectionParams(where))
  if (kind === 'notConfiguration') return selections.some(({ params }) => prefixesLeftOut([value], params).length > 0)
  // A rule about edits also gets the routine work of people, unless it gets all routine work.
  const hasWorkOfPeople = ({ params, filter }: (typeof selections)[number]) =>
    params.people === 'true' || (params.significance?.includes('status') === false && filter?.routine !== 'all')
  return selections.some(hasWorkOfPeople) || states.some(({ state }) => state === 'hand-edits-in-effect')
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
