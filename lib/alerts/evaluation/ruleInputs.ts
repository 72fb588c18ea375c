import { type AlertRuleInput, type Freshness, knownUntilMs, quotaGuessedMetric } from '../../contract'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { Dependencies } from './dependencies'
import type { Labels } from './measured'
import { findingsInput, keysInput, membersInput, metricsInput, type RuleInput, stateInputs } from './states/stateInputs'
import { stateTable } from './states/stateTable'

export interface RuleInputs {
  readonly inputs: readonly RuleInput[]
  /** The metrics whose samples show that the rule has data. */
  readonly metrics: readonly string[]
  /** The longest time for which it reads samples. */
  readonly windowMs: number
}

/** The collector writes these about itself, whether or not it reaches the cluster. */
const recordingMetric = /^etcdscope_(source|recording|collector|storage_failure)_/
/** These are written for a member that does not respond, too. */
const polledMetric = /^(up$|etcdscope_)/

export function ruleInputsOf({ comparison }: AlertRuleInput, { states, changes, metrics }: Dependencies): RuleInputs {
  const inputs = states.flatMap(({ state }) => stateInputs[state] ?? [])
  // A rule that waits for too few changes would take an interrupted recording for silence.
  if (changes.length > 0) inputs.push(['<', '<=', '=='].includes(comparison) ? keysInput : findingsInput)
  const observed = [...metrics.keys()].filter((name) => name !== quotaGuessedMetric && !recordingMetric.test(name))
  if (observed.length > 0 && !inputs.includes(membersInput))
    inputs.push(observed.some((name) => polledMetric.test(name)) ? membersInput : metricsInput)
  const ofStates = states.flatMap(({ state, windowMs }) => {
    const source = stateTable[state]
    return source.kind === 'changes' ? [] : Object.entries(source.metrics(windowMs))
  })
  const windowMs = Math.max(0, ...metrics.values(), ...ofStates.map(([, ms]) => ms))
  return { inputs, metrics: [...observed, ...ofStates.map(([name]) => name)], windowMs }
}

/** Returns until when the input of one series is known, or null if it is current. */
export function inputKnownUntilMs(freshness: Freshness, input: RuleInput, labels: Labels): number | null {
  const read = input.of(labels)
  const kind = labels.kind ?? labels.object_kind
  if (typeof read === 'string' || kind === undefined || freshness.resources === undefined)
    return knownUntilMs(freshness, read)
  const outdated = freshness.resources.map(({ resource }) => resource.replace(/^.*\//, ''))
  return knownUntilMs(freshness, { ...read, resources: [...read.resources, ...resolveTypedResource(kind, outdated)] })
}
