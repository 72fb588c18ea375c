import type { Caveat } from '../../../contract'
import { scopeText } from '../../../core/cluster/recordingScope'
import { lengthOf, type TimeSpan } from '../../../core/time/timeSpan'
import { listOfCaveats } from '../../../history/common/caveats'
import { writesRecordedFromMs } from '../../../history/common/coverage'
import type { Scope } from '../../../history/common/scope'
import type { ChangeFilter, ClusterRow } from '../../../store/store'
import { readsRange } from '../../caveats/reads'
import { auditDelayMs } from '../../caveats/readsAudit'
import { uncoveredTimes } from '../../caveats/uncoveredTimes'

/** What was recorded in the period of an export. An export states only what is missing, and a cover sheet also the rest. */
export interface Recording {
  readonly beganMs: number | null
  /** Oldest first. */
  readonly scopes: readonly { readonly text: string; readonly sinceMs: number }[]
  readonly caveats: readonly Caveat[]
  /** Null if the cluster has never had an audit log. `checked` is null if no part of the period can be judged. */
  readonly audit: { readonly checked: TimeSpan | null; readonly uncovered: readonly TimeSpan[] } | null
}

export async function readRecording(scope: Scope, cluster: ClusterRow, period: ChangeFilter): Promise<Recording> {
  const { fromMs = Number.NEGATIVE_INFINITY, toMs = scope.nowMs } = period
  const { epochs } = cluster
  const beganMs = writesRecordedFromMs(cluster)
  const scopes = epochs
    .filter(({ epoch }) => (period.epoch ?? epoch) === epoch)
    .filter((one) => one === epochs[0] || one.startedMs <= toMs)
    .filter((one) => (epochs[epochs.indexOf(one) + 1]?.startedMs ?? Number.POSITIVE_INFINITY) > fromMs)
    .map((one) => ({ text: scopeText(one.scope ?? null), sinceMs: one.startedMs }))
    .filter(({ text }, at, all) => text !== all[at - 1]?.text)
  const caveats: Caveat[] = []
  await readsRange({ ...scope, caveats }, cluster, period)
  const span = { fromMs: Math.max(fromMs, beganMs ?? toMs), toMs: Math.min(toMs, scope.nowMs - auditDelayMs) }
  const hasAudit = (await scope.reader.lastAuditMs(cluster)) !== null
  const checked = hasAudit && lengthOf(span) > 0 ? span : null
  const uncovered = checked === null ? [] : await uncoveredTimes(scope.reader, cluster, checked)
  return { beganMs, scopes, caveats: listOfCaveats(caveats), audit: hasAudit ? { checked, uncovered } : null }
}
