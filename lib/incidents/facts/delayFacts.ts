import type { IncidentFact } from '../../contract'
import type { LogKind } from '../../contract/clusters/logKinds'
import { shortenError } from '../../core/text/shortenError'
import { formatDuration } from '../../format/units'
import { isSlowRequest, spanOfLine, type TimelineLogLine, textOf } from '../timeline/logLines'
import type { Timeline } from '../timeline/timeline'

/** Quotes the lines that report a long delay. A fact lasts as long as its delay, so a list keeps the worst of each kind. */

interface Delay {
  readonly kind: IncidentFact['kind']
  /** A shorter one is too common to be worth a quotation. */
  readonly minMs: number
  readonly describe: (duration: string) => string
}

const request: Delay = { kind: 'slow-request', minMs: 1_000, describe: (time) => `a request that took ${time}` }
const delays: Partial<Record<LogKind, Delay>> = {
  'slow-fsync': { kind: 'slow-sync', minMs: 0, describe: (time) => `a WAL sync that took ${time}` },
  'late-heartbeat': { kind: 'late-heartbeat', minMs: 0, describe: (time) => `a heartbeat that was ${time} late` },
  compaction: { kind: 'slow-compaction', minMs: 5_000, describe: (time) => `a compaction that took ${time}` },
}

export const delayKinds: readonly IncidentFact['kind'][] = [request, ...Object.values(delays)].map(({ kind }) => kind)

const delayOf = (line: TimelineLogLine) => (isSlowRequest(line) ? request : delays[line.kind])

export function delayFacts({ logLines, span }: Timeline) {
  return logLines.flatMap((line) => {
    const [delay, { tookMs }] = [delayOf(line), line.fields]
    if (delay === undefined || tookMs === undefined || tookMs < delay.minMs || line.atMs < span.fromMs) return []
    const text = `${line.member} logged ${delay.describe(formatDuration(tookMs))}: “${shortenError(textOf(line))}”.`
    return { kind: delay.kind, members: [line.member], ...spanOfLine(line), text }
  })
}
