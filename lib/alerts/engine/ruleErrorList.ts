import type { RuleError } from '../../store'
import type { RuleGroup } from './ruleCache'

/** Tracks the evaluation errors of one cluster's rules, so that the list is only written when it changes. */
export class RuleErrorList {
  readonly #groups = new Map<RuleGroup, readonly RuleError[]>()
  #stored: string | null = null

  /** Returns the list to store and a callback to run after storing it. Returns null if the list is unchanged. */
  changed(group: RuleGroup, found: readonly RuleError[]): { faults: readonly RuleError[]; stored: () => void } | null {
    this.#groups.set(group, found)
    const faults = [...this.#groups.values()].flat()
    const text = JSON.stringify(faults)
    if (text === this.#stored) return null
    return {
      faults,
      stored: () => {
        this.#stored = text
      },
    }
  }
}
