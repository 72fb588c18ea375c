import { alertMeasure } from '../contract'
import { PositionedError } from './syntax'
import { translatePromql } from './translate'

/** Returns the stored names of the metrics that the enabled rules use. Invalid rules are skipped. */
export function metricsNamedBy(rules: readonly unknown[]): Set<string> {
  return new Set(rules.flatMap(metricsOf))
}

function metricsOf(rule: unknown): string[] {
  if (typeof rule !== 'object' || rule === null || !('measure' in rule)) return []
  const measure = alertMeasure.safeParse(rule.measure).data
  if (measure === undefined || ('enabled' in rule && rule.enabled === false)) return []
  if (measure.kind !== 'promql')
    return [...JSON.stringify(measure).matchAll(/"metric":"([\w:]+)"/g)].flatMap(([, name]) => name ?? [])
  try {
    return translatePromql(measure.expr).selectors.map(({ metric }) => metric)
  } catch (error) {
    if (error instanceof PositionedError) return []
    throw error
  }
}
