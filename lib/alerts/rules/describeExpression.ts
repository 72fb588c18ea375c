import type { AlertExpression, AlertStateName, ChangeSelector } from '../../contract'
import { alertStateCatalogue, alertStates } from '../../contract/plain'
import { typeLabel } from '../../format/changeLabels'
import { defaultStateWindowMs } from '../evaluation/dependencies'
import { durationText } from './durationText'

/** Describes in English the measures that PromQL cannot express. */

export function describeExpression(node: AlertExpression): string {
  switch (node.op) {
    case 'number':
      return String(node.value)
    case 'latest':
      return node.metric + matchers(node.where)
    case 'window':
      return `${node.fn} of ${node.metric}${matchers(node.where)} over ${durationText(node.windowMs)}`
    case 'quantile':
      return `p${node.quantile * 100} of ${node.metric}${matchers(node.where)} over ${durationText(node.windowMs)}`
    case 'changes':
      return describeChanges(node)
    case 'state':
      return describeState(node.state, node.windowMs)
    case 'aggregate': {
      const by = node.without === undefined ? (node.by ?? []) : []
      const grouping =
        by.length > 0 ? ` by ${by.join(', ')}` : node.without ? ` without ${node.without.join(', ')}` : ''
      return `${node.fn}${grouping} of (${describeExpression(node.of)})`
    }
    case 'arithmetic':
      return `${operand(node.left)} ${signs[node.fn]} ${operand(node.right)}`
    case 'compare':
      return `${operand(node.left)} ${node.fn} ${operand(node.right)}`
    default:
      return `${operand(node.left)} ${node.op} ${operand(node.right)}`
  }
}

const operand = (node: AlertExpression) =>
  node.op === 'number' ? describeExpression(node) : `(${describeExpression(node)})`

const signs = { add: '+', subtract: '−', multiply: '×', divide: '÷' } as const

function matchers(where: readonly { name: string; op: string; value: string }[]): string {
  if (where.length === 0) return ''
  return ` where ${where.map(({ name, op, value }) => `${name} ${op} ${JSON.stringify(value)}`).join(' and ')}`
}

function describeChanges({ where, by, windowMs }: Extract<AlertExpression, { op: 'changes' }>): string {
  const selector = describeSelector(where)
  const each = by.length === 0 ? '' : `, for each ${by.join(', ')}`
  return `changes${where.resources === undefined ? '' : ' of'}${selector === '' ? '' : ` ${selector}`} within ${durationText(windowMs)}${each}`
}

function describeSelector(where: ChangeSelector): string {
  const parts = [
    where.resources?.join(' or '),
    where.name === undefined ? undefined : `named ${where.name}`,
    where.namespaces === undefined ? undefined : `in ${where.namespaces.join(' or ')}`,
    where.managers === undefined ? undefined : `by ${where.managers.join(' or ')}`,
    where.notManagers === undefined ? undefined : `not by ${where.notManagers.join(' or ')}`,
    where.people ? 'by people' : undefined,
    where.authors === undefined ? undefined : `with the authors ${where.authors.join(', ')}`,
    where.prefix === undefined ? undefined : `under ${where.prefix}`,
    where.key === undefined ? undefined : `with the key ${where.key}`,
    where.user === undefined ? undefined : `with ${JSON.stringify(where.user)} in user, client or address`,
    where.search === undefined ? undefined : `that match the search ${JSON.stringify(where.search)}`,
    where.ops === undefined ? undefined : `that ${where.ops.join(' or ')} a key`,
    where.significances === undefined ? undefined : `(${where.significances.map((one) => typeLabel(one)).join(', ')})`,
    where.path === undefined ? undefined : `at ${where.path}`,
    where.text === undefined ? undefined : `with ${JSON.stringify(where.text)} in key or summary`,
  ]
  return parts.filter((part) => part !== undefined).join(' ')
}

/** These rule inputs are counted over a window that the rule sets. The other inputs accept no window. */
export const windowedStates = new Set(alertStates.filter((state) => alertStateCatalogue[state].defaults.windowMs))

function describeState(state: AlertStateName, windowMs: number | undefined): string {
  const within = windowedStates.has(state) ? ` within ${durationText(windowMs ?? defaultStateWindowMs)}` : ''
  return alertStateCatalogue[state].meaning + within
}
