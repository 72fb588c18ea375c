import {
  formatMetric,
  formatRate,
  formatRoundedDuration,
  formatShare,
  formatSpan,
  formatTimestampShort,
  plural,
} from '@/app/_client/format'
import { serverNowMs } from '@/app/_client/serverClock'
import type { LedgerRow, ResponseOf } from '@/lib/contract'
import { hasCaveat } from '@/lib/contract/plain'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { widenedRange } from '@/lib/format/countRates'

/** A key that is rewritten repeatedly, almost always without a meaningful change. */
export interface HotLoop {
  readonly key: string
  readonly rewrites: number
  readonly bytes: number
  readonly everyMs: number
}

const minRewrites = 20
/** A key counts as a hot loop if at least this fraction of its writes changed nothing meaningful. */
const minMeaninglessShare = 0.9

/** These keys are not hot loops, as frequent writes are normal: leases are renewed, and endpoints track Pods. */
const rewrittenByDesign = /\/(leases|masterleases|peerserverleases|events|endpointslices|services\/endpoints)\//
/** A kubelet reports its Node's unchanged status every five minutes. */
const nodeLoopMs = 120_000

export function hotLoops(rows: readonly LedgerRow[], spanMs: number): readonly HotLoop[] {
  return rows
    .filter((row) => row.changes >= minRewrites && row.meaningless / row.changes >= minMeaninglessShare)
    .filter((row) => !rewrittenByDesign.test(row.label))
    .map((row) => ({ key: row.label, rewrites: row.meaningless, bytes: row.bytes, everyMs: spanMs / row.changes }))
    .filter(({ key, everyMs }) => !key.includes('/minions/') || everyMs < nodeLoopMs)
    .sort((a, b) => b.bytes - a.bytes)
}

const sum = (response: ResponseOf<'activity'>, only: (label: string) => boolean) =>
  response.series
    .filter((one) => only(one.labels.significance ?? ''))
    .flatMap((one) => one.points)
    .reduce((total, [, value]) => total + (value ?? 0), 0)

/** A live range lacks the last seconds, which are not confirmed yet. */
const completeShare = 0.95
/** The first writes of a recording would give an absurd rate. */
export const minCountedMs = 10_000

/** Names the range that was counted, because retention left no finer counts. */
export const periodText = ({ fromMs, toMs }: TimeSpan): string =>
  `the ${formatSpan(toMs - fromMs)} from ${formatTimestampShort(fromMs, serverNowMs())}`

/** Summarizes the write rate, the share of configuration changes and the hot loops. */
export function revisionsSummary(input: {
  readonly changes: ResponseOf<'activity'> | undefined
  readonly bytes: ResponseOf<'activity'> | undefined
  /** Undefined until the keys are counted, which takes seconds on a long range. */
  readonly loops: readonly HotLoop[] | undefined
  /** The length of the range. */
  readonly spanMs: number
  /** The length of the range's last part, in which rewrites have not expired. */
  readonly keptMs?: number
}): { readonly sentence: string; readonly reasons: string } | null {
  const { changes, bytes, loops = [], spanMs, keptMs = spanMs } = input
  if (changes === undefined || bytes === undefined) return null
  if (hasCaveat(changes, 'expired')) return { sentence: 'This range is incomplete', reasons: '' }
  const total = sum(changes, () => true)
  const recordedMs = changes.recordedMs ?? spanMs
  const isPartial = recordedMs < spanMs * completeShare
  if (total === 0 && recordedMs === 0) return { sentence: 'This range was not recorded', reasons: '' }
  const widened = widenedRange(changes, spanMs)
  const period = widened
    ? periodText(widened)
    : isPartial
      ? `the recorded ${formatRoundedDuration(recordedMs)}`
      : 'this range'
  const { maxTotal } = changes
  if (maxTotal !== undefined) {
    const reasons =
      'Some have no exact time, and can lie outside of it. The charts and tables show an even share of those.'
    return { sentence: `Up to ${plural(maxTotal, 'change')} in ${period}`, reasons }
  }
  if (total === 0) return { sentence: `Nothing was written in ${period}`, reasons: '' }
  const countedMs = Math.max(Math.min(minCountedMs, spanMs), recordedMs)
  const seconds = countedMs / 1000
  const totalBytes = sum(bytes, () => true)
  const configuration = sum(changes, (label) => label === 'spec' || label === 'metadata')
  const loopBytes = loops.reduce((n, loop) => n + loop.bytes, 0)
  const loopShare = Math.min(1, (loopBytes / Math.max(1, totalBytes)) * Math.max(1, countedMs / keptMs))
  const loopText =
    loops.length === 0
      ? 'No loop rewrites an object without changing it.'
      : `${plural(loops.length, 'hot loop')} ${loops.length === 1 ? 'rewrites an object' : 'rewrite objects'} without a meaningful change, ${formatShare(loopShare)} of all bytes.`
  const limit = keptMs < spanMs ? ` Loops are known only for the last ${formatSpan(keptMs)} of the range.` : ''
  return {
    sentence: `${formatRate(total / seconds, 'changes')}, ${formatMetric(totalBytes / seconds, 'bytes/s')} on average in ${period}`,
    reasons: `${formatShare(configuration / total)} change configuration.${input.loops && keptMs > 0 ? ` ${loopText}${limit}` : ''}`,
  }
}
