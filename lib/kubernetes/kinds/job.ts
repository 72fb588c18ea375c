import type { JsonObject } from '../decode/decodeObject'
import { type Condition, integerAt, objectAt, objectsAt, textAt } from '../decode/fields'
import { timeAt } from '../decode/identity'
import { type JobFacts, type Kind, noPodCounts } from './kind'
import { current, failed, inProgress, type ObjectStatus } from './objectStatus'

export const job: Kind = {
  kind: 'Job',
  resource: 'jobs',
  groups: ['batch'],
  listing: 'bare',
  status: jobStatus,
  replicaCounts: ({ spec, status }) => ({
    ...noPodCounts,
    desired: integerAt(spec, 'completions') ?? integerAt(spec, 'parallelism') ?? 1,
    current: integerAt(status, 'active') ?? 0,
    ready: integerAt(status, 'ready') ?? 0,
    available: integerAt(status, 'succeeded') ?? 0,
  }),
  facts: ({ spec, status, conditions }) => ({ job: jobFactsOf(spec, status, conditions) }),
}

/** As in kstatus, a running Job is Current and not InProgress, because running is its desired state. */
function jobStatus(object: JsonObject, conditions: readonly Condition[]): ObjectStatus {
  const [spec, status] = [objectAt(object, 'spec'), objectAt(object, 'status')]
  const completions = integerAt(spec, 'completions') ?? integerAt(spec, 'parallelism') ?? 1
  const succeeded = integerAt(status, 'succeeded') ?? 0
  const failures = integerAt(status, 'failed') ?? 0
  for (const condition of conditions) {
    if (condition.status !== 'True') continue
    if (condition.type === 'Complete') return current(`Job Completed. succeeded: ${succeeded}/${completions}`)
    if (condition.type === 'Failed') return failed('JobFailed', `Job Failed. failed: ${failures}/${completions}`)
    if (condition.type === 'Suspended' && spec.suspend === true) return current('Job is suspended')
  }
  if ((textAt(status, 'startTime') ?? '') === '') return inProgress('JobNotStarted', 'Job not started')
  const active = integerAt(status, 'active') ?? 0
  return current(`Job in progress. success:${succeeded}, active: ${active}, failed: ${failures}`)
}

function jobFactsOf(spec: JsonObject, status: JsonObject, conditions: readonly Condition[]): JobFacts {
  const is = (type: string) => conditions.some((one) => one.type === type && one.status === 'True')
  const startedMs = timeAt(status, 'startTime')
  const ended = objectsAt(status, 'conditions').find(
    (one) => (one.type === 'Complete' || one.type === 'Failed') && one.status === 'True',
  )
  const endedMs = timeAt(status, 'completionTime') ?? (ended === undefined ? null : timeAt(ended, 'lastTransitionTime'))
  const deadline = integerAt(spec, 'activeDeadlineSeconds')
  const start = { startedMs, deadlineMs: deadline === null ? null : deadline * 1000 }
  if (is('Complete')) return { ...start, endedMs, outcome: 'complete' }
  if (is('Failed')) return { ...start, endedMs, outcome: 'failed' }
  return { ...start, endedMs: null, outcome: spec.suspend === true ? 'suspended' : 'running' }
}
