import type { HealthRule, HealthScript } from '../../core/cluster/healthRule'
import { compileLinearRegex } from '../../core/parse/linearRegex'
import { decodeOnce } from '../../kubernetes/decode/decodedObjectCache'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../../kubernetes/decode/fields'
import { apiGroupOf } from '../../kubernetes/decode/identity'
import type { HealthAssessment } from '../../kubernetes/kinds/health/assessment'
import { matchingRules } from '../../kubernetes/kinds/health/customHealth'
import { listingOf } from '../../kubernetes/kinds/kinds'
import type { ObjectRow } from '../../store'
import type { RunScripts } from './luaSandbox'
import { runInLuaThread } from './luaThread'
import { isWildcard, regexOfPattern } from './scriptPatterns'

/** A stored version with the result of its health script, if it has one. */
export interface AssessedRow extends ObjectRow {
  readonly scripted?: HealthAssessment | null
}

/** Returns a function that finds the script of an object. An exact name wins, and then the first matching wildcard. */
export function scriptFinder(scripts: readonly HealthScript[]): (object: JsonObject) => string | undefined {
  const exact = new Map(scripts.map(({ pattern, source }) => [pattern, source]))
  const wildcards = scripts.flatMap(({ pattern, source }) => {
    const regex = isWildcard(pattern) ? regexOfPattern(pattern) : null
    return regex === null ? [] : { matcher: compileLinearRegex(regex), source }
  })
  return (object) => {
    const name = `${apiGroupOf(object.apiVersion)}/${textAt(object, 'kind')}`
    return exact.get(name) ?? wildcards.find(({ matcher }) => matcher.matches(name))?.source
  }
}

/** Returns a function that runs the scripts for a batch of versions. Call it before derivation, which cannot await. */
export function createScriptedHealth(
  scripts: readonly HealthScript[],
  userRules: readonly HealthRule[],
  run: RunScripts = runInLuaThread,
): (rows: readonly ObjectRow[]) => Promise<readonly AssessedRow[]> {
  if (scripts.length === 0) return async (rows) => rows
  const scriptOf = scriptFinder(scripts)
  return async (rows) => {
    const due = rows.flatMap((row) => {
      const object = row.value !== null && listingOf(row.resource ?? '') === 'custom' && decodeOnce(row.value).object
      const source = object && scriptOf(object)
      return source ? { row, run: { source, object: withoutIgnored(object, userRules), atMs: row.atMs } } : []
    })
    if (due.length === 0) return rows
    const results = await run(due.map((one) => one.run))
    const byRow = new Map(due.map(({ row }, at) => [row, results[at] ?? null]))
    return rows.map((row) => ({ ...row, scripted: byRow.get(row) ?? null }))
  }
}

/** Hides from the script the conditions that the user's rules ignore, because those rules take precedence. */
function withoutIgnored(object: JsonObject, userRules: readonly HealthRule[]): JsonObject {
  const ignored = matchingRules(object, userRules).flatMap((rule) => rule.ignoreConditions ?? [])
  const status = objectAt(object, 'status')
  if (ignored.length === 0 || !Array.isArray(status.conditions)) return object
  const conditions = objectsAt(status, 'conditions').filter((one) => !ignored.includes(textAt(one, 'type') ?? ''))
  return { ...object, status: { ...status, conditions } }
}
