import type { AlertRuleInput } from '../../contract'
import type { AlertReader, ClusterRef } from '../../store'
import { eventSourceOf } from '../evaluation/changeSource'
import { ruleDependencies } from '../evaluation/dependencies'
import { type EffectiveRule, effectiveRules } from '../rules/effectiveRules'
import { expressionOf } from '../rules/expressionOf'

/** `events` rules count only key changes and run as soon as a change is stored. All other rules are `measures`. */
export type RuleGroup = 'events' | 'measures'

/** Caches the effective rules and reloads them when a rule changes. */
export class RuleCache {
  readonly #reader: Pick<AlertReader, 'alertRules' | 'alertEngine'>
  readonly #builtins: readonly AlertRuleInput[]
  #revision: number | null = null
  #rules: readonly EffectiveRule[] = []
  readonly #selections = new Map<string, readonly EffectiveRule[]>()

  constructor(reader: Pick<AlertReader, 'alertRules' | 'alertEngine'>, builtins: readonly AlertRuleInput[]) {
    this.#reader = reader
    this.#builtins = builtins
  }

  async refresh(): Promise<void> {
    const { rulesRevision } = await this.#reader.alertEngine()
    if (rulesRevision !== this.#revision) {
      this.#rules = effectiveRules(this.#builtins, await this.#reader.alertRules())
      this.#revision = rulesRevision
      this.#selections.clear()
    }
  }

  /** Returns the group's rules that apply to the cluster. The same array is returned until a rule changes. */
  rules(group: RuleGroup, cluster: ClusterRef): readonly EffectiveRule[] {
    const key = `${group} ${cluster.id}`
    const cached = this.#selections.get(key)
    if (cached !== undefined) return cached
    const selected = this.#rules.filter((one) => appliesTo(one, cluster.name) && groupOf(one.rule) === group)
    this.#selections.set(key, selected)
    return selected
  }
}

export function appliesTo({ rule, unused }: EffectiveRule, cluster: string): boolean {
  return rule.enabled && unused === null && (rule.clusters.length === 0 || rule.clusters.includes(cluster))
}

export function groupOf(rule: AlertRuleInput): RuleGroup {
  if (eventSourceOf(rule) !== null) return 'events'
  const { metrics, states, changes } = ruleDependencies([expressionOf(rule.measure)])
  return changes.length > 0 && metrics.size === 0 && states.length === 0 ? 'events' : 'measures'
}
