import type { AlertMeasure, AlertRule } from '../../contract'
import { ruleDependencies } from '../evaluation/dependencies'
import { expressionOf } from './expressionOf'

/** Assigns a topic by the names of the metrics and computed inputs that a measure reads. The first match applies. */
const patterns: readonly (readonly [AlertRule['topic'], RegExp])[] = [
  ['keys', /application-/],
  ['leadership', /leader.changes/],
  ['database', /quota|db_total_size|storage_objects|alarm|backup/],
  ['recording', /recording.lag|source.reachable|gap-revisions|members.unobserved|size-limit/],
  ['certificates', /certificate/],
  [
    'keys',
    /^(workload|problem|rollout|deletion|writers?|node|secrets?|resource|outside|rbac|etcd-access|audit|requests|sessions|controller|hand-edits)-/,
  ],
]

/** Derives a rule's topic from its measure, so that custom rules get the same notification context as built-in ones. */
export function topicOf(measure: AlertMeasure): AlertRule['topic'] {
  const { states, metrics } = ruleDependencies([expressionOf(measure)])
  const names = [...states.map(({ state }) => state), ...metrics.keys()]
  const match = patterns.find(([, pattern]) => names.some((name) => pattern.test(name)))
  return match?.[0] ?? (names.length === 0 ? 'keys' : 'members')
}
