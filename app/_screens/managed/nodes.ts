import { formatCount } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import type { WorkloadsResponse } from '@/lib/contract'

/** The current Nodes, with those that are not ready first. The counts cover all Nodes, whatever the limit. */
export const useNodes = (cluster: string, limit: number, enabled = true, offset = 0) =>
  useApi('workloads', { cluster, kind: ['Node'], limit, offset }, { enabled })

/** Summarizes how many Nodes are ready. */
export function nodesStatus({ counts, items }: Pick<WorkloadsResponse, 'counts' | 'items'>) {
  const notReady = counts.total - counts.Current - counts.Unknown
  const value = `${formatCount(counts.Current)} of ${formatCount(counts.total)} ready`
  if (counts.Unknown > 0) {
    const detail = `${formatCount(counts.Unknown)} unknown, ${formatCount(notReady)} not ready`
    return { tone: notReady === 0 ? 'unknown' : 'warn', value, detail } as const
  }
  if (notReady === 0) return { tone: 'ok', value, detail: '' } as const
  const name = items.find(({ status }) => status !== 'Current')?.name
  if (name === undefined) return { tone: 'warn', value, detail: `${formatCount(notReady)} not ready` } as const
  const subject = notReady === 1 ? `${name} is` : `${name} and ${formatCount(notReady - 1)} more are`
  return { tone: 'warn', value, detail: `${subject} not ready` } as const
}
