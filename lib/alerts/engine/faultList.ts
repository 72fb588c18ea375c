import type { RuleFault } from '../../store'
import type { RuleGroup } from './ruleBook'

/** The rules of one cluster that cannot be evaluated, and whether the store has that list. */
export class FaultList {
  readonly #groups = new Map<RuleGroup, readonly RuleFault[]>()
  #stored: string | null = null

  /** Returns the list to store, with a function to call afterwards. Null if the store already has it. */
  changed(group: RuleGroup, found: readonly RuleFault[]): { faults: readonly RuleFault[]; stored: () => void } | null {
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
