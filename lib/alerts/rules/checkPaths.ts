import type { AlertRuleInput } from '../../contract'
import { badRequest } from '../../core/errors'
import { readingsOf } from '../../core/json/matchPath'
import { ruleDependencies } from '../evaluation/dependencies'
import { jsonExpressionOf } from './expressionOf'

/** Earlier releases saved any text as a field path. Such a rule still loads, but no rule can get such a path. */

function invalidPaths({ measure }: AlertRuleInput): string[] {
  if (measure.kind === 'promql') return []
  const { changes } = ruleDependencies([jsonExpressionOf(measure)])
  return changes.flatMap(({ where: { path } }) => (path !== undefined && readingsOf(path).length === 0 ? path : []))
}

const problemOf = (path: string) =>
  `${JSON.stringify(path)} is not a field path, so it matches no change. Write it like spec.template.spec.containers[*].image or data["app.yaml"].`

export const pathWarning = (rule: AlertRuleInput): string | undefined => invalidPaths(rule).map(problemOf)[0]

/** Throws BAD_REQUEST for an invalid path, unless the saved version of the rule has it too. */
export function checkPaths(rule: AlertRuleInput, saved?: AlertRuleInput): void {
  const known = saved === undefined ? [] : invalidPaths(saved)
  const path = invalidPaths(rule).find((one) => !known.includes(one))
  if (path === undefined) return
  const subject = rule.measure.kind === 'expression' ? 'measure.expression' : 'measure.where.path'
  throw badRequest(subject, `${subject}: ${problemOf(path)}`)
}
