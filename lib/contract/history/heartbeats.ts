import { candidatesOf, compileAuthorFilter } from './authors'
import type { Change } from './change'

/** One entry of a cluster's `heartbeats` setting. */
export interface HeartbeatRule {
  readonly manager: string
  readonly fields: readonly string[]
}

export const peopleFilter = (automation: readonly string[]) =>
  compileAuthorFilter({ names: [], people: true, automation, audited: [], firstReads: [] })

/** Whether a write has a field manager that people do not use, and no person among its possible authors. */
export function isByAutomation({ manager, by }: Pick<Change, 'manager' | 'by'>, automation: readonly string[]) {
  if (manager === null || peopleFilter([]).isInteractive(manager)) return false
  return by === undefined || !candidatesOf(by).some(peopleFilter(automation).keepsUser)
}
