import type { HeartbeatRule } from '../../contract/history/heartbeats'
import { type PathStep, parseJsonPath, pathText } from '../../core/json/jsonPath'
import type { ObjectDifferences } from './objectChange'

/** Names the fields that a write changed, and compares them with those in the `heartbeats` setting. */

/** It is below the limit at which a comparison stops, so a list within it is complete. */
export const maxChangedPaths = 50

function pathsOf({ desired, metadata, status }: ObjectDifferences): (readonly string[])[] | null {
  const paths = [...desired, ...metadata, ...status].map(({ path }) => path)
  return paths.length === 0 || paths.length > maxChangedPaths ? null : paths
}

function stepOf(segment: string): PathStep {
  const element = /^\[(.*)\]$/s.exec(segment)?.[1]
  return element === undefined ? segment : /^\d{1,9}$/.test(element) ? Number(element) : { name: element }
}

/** Returns paths that the setting accepts, or null if there are none or too many. */
export const changedPaths = (change: ObjectDifferences): string[] | null =>
  pathsOf(change)
    ?.map((path) => pathText(path.map(stepOf)))
    .sort() ?? null

function isStep(step: PathStep, segment: string | undefined): boolean {
  if (typeof step !== 'object') return segment === step || segment === `[${step}]`
  return 'name' in step ? segment === `[${step.name}]` : segment !== undefined
}

function fieldMatcher(field: string): (path: readonly string[]) => boolean {
  // In a JSON Pointer, a dot is part of a name.
  const steps = parseJsonPath(field.startsWith('/') ? field.replace(/\\?\./g, '\\.') : field)
  // Users write the name of an annotation without escaping its dots and slash.
  const dotted = field.trim().replace(/^\./, '').replaceAll('\\.', '.')
  return (path) => path.join('.') === dotted || (steps?.every((step, at) => isStep(step, path[at])) ?? false)
}

/** Returns a test for whether a write changed only fields that the setting names for its field manager. */
export function heartbeatMatcher(rules: readonly HeartbeatRule[]) {
  const named = rules.flatMap(({ manager, fields }) => fields.map((field) => ({ manager, has: fieldMatcher(field) })))
  return (manager: string | null, change: ObjectDifferences): boolean => {
    const own = named.filter((field) => field.manager === manager)
    return own.length > 0 && (pathsOf(change)?.every((path) => own.some(({ has }) => has(path))) ?? false)
  }
}
