import type { ChangeOperation } from '../../contract'
import { helmReleaseOf } from '../../format/helmRelease'
import { formatSpan } from '../../format/units'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import { releaseStatusOf } from '../../history/workloads/releaseStatusOf'
import { leadFirst, type Rollout } from './rolloutsOf'

type Outcome = ChangeOperation['outcome']

const ofRollouts = {
  converged: { state: 'succeeded', text: 'Rolled out' },
  superseded: { state: 'replaced', text: 'Replaced' },
  'rolled-back': { state: 'replaced', text: 'Rolled back' },
  deleted: { state: 'replaced', text: 'Deleted' },
  failed: { state: 'failed', text: 'Did not finish' },
} as const

/** How an operation ended. Without `--wait`, Helm says "deployed" before any Pod has started. */
export function outcomeOf(writes: readonly GroupedChange[], rollouts: readonly Rollout[], nowMs: number): Outcome {
  const { version, action } = writes[0]?.grouping?.operation?.release ?? {}
  const record = writes.find((one) => version !== undefined && helmReleaseOf(one)?.version === version)
  const status = record && releaseStatusOf(record.row)
  if (status === 'failed') return { state: 'failed', text: `Helm reports that the ${action} failed` }
  const [lead] = leadFirst(rollouts)
  if (lead?.outcome === 'in-progress')
    return { state: 'running', text: `In progress for ${formatSpan(Math.max(0, nowMs - lead.startedMs))}` }
  if (lead !== undefined && lead.outcome !== 'converged') return ofRollouts[lead.outcome]
  if (/^(pending|uninstalling)/.test(status ?? '')) return { state: 'unknown', text: 'Helm has not reported its end' }
  if (lead !== undefined) return ofRollouts.converged
  const isFound = writes.every(({ origin, grouping }) => origin === 'resync' && grouping?.operation === undefined)
  if (isFound) return { state: 'unknown', text: 'It was found afterwards, so the rest of its operation is unknown' }
  return { state: 'applied', text: 'Applied' }
}
