import { minuteMs } from '@/lib/core/time/lengths'
import { codeOf, linkCodes } from '../../codes'
import { unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { readRepairEntry } from './repairEntry'
import { unreadGaps } from './unreadGaps'

/** An unreachable cluster must not keep retention from freeing a full disk for longer. */
const maxWaitMs = 10 * minuteMs

/** A gap cannot be filled once retention has passed it, so retention waits for the collector's first attempt. */
export function awaitsRepair(statements: Statements, clusterId: number, epochId: number, nowMs: number): boolean {
  if (unreadGaps(statements, epochId).length === 0) return false
  const body = statements
    .select(unchecked('body'))
    .from('chain_link WHERE cluster_id = ? AND epoch_id = ? AND kind = ? ORDER BY seq DESC LIMIT 1')
    .get(clusterId, epochId, codeOf(linkCodes, 'repair'))
  return Math.abs(nowMs - (readRepairEntry(body)?.atMs ?? 0)) < maxWaitMs
}
