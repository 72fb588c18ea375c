import { retentionRun } from '@/lib/contract'
import type { RecordedState } from './state'

/** Whether the last retention run could not meet the size limit with routine data. No value without a limit. */
export const sizeLimitReached: RecordedState = {
  kind: 'record',
  changesWhenQuiet: true,
  follows: 'state',
  metrics: () => ({}),
  async read(reader, cluster, { isNow }) {
    const run = retentionRun.safeParse(await reader.retentionState(cluster)).data
    return ({ nowMs }) => {
      if (run?.sizeLimit === undefined || (!isNow && nowMs < Date.parse(run.startedAt))) return []
      const { state } = run.sizeLimit
      if (state === 'met' || state === 'waiting') return [{ labels: {}, value: 0 }]
      // The state is a label, so that the removal is sent as news and not only as the end of its announcement.
      return [{ labels: { state }, value: 1, details: { effect: effects[state], reason: run.problem ?? '' } }]
    }
  },
}

const effects = {
  announced: 'is about to remove configuration history',
  removed: 'has removed configuration history',
  unreachable: 'cannot be met',
}
