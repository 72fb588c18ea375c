import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { quoteOf } from '../finding'
import { type DataFault, dataFaultOf } from '../timeline/dataFaults'
import { linesIn, type TimelineLogLine } from '../timeline/logLines'
import { outagesOf } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'
import { failedStartsOf } from './failedStart'
import { dataFaultTexts } from './unusableData'

/** A reason why some members cannot simply be started again. */
export interface Obstacle {
  readonly members: readonly string[]
  readonly isDataFault: boolean
  /** A clause, such as "the data of m1 and m2 is damaged". */
  readonly fact: string
  readonly quote: string
}

interface Reason {
  readonly member: string
  /** Null for any other error with which the member exits while it starts. */
  readonly kind: DataFault['kind'] | null
  readonly line: TimelineLogLine
}

/** Returns what kept these members down at the end of a period, with faults of their data first. */
export function obstaclesOf(timeline: Timeline, down: readonly string[], span: TimeSpan): Obstacle[] {
  const outages = outagesOf(timeline)
  const reasons = down.flatMap((member): Reason | [] => {
    const outage = outages.findLast((one) => one.member === member && overlaps(one, span))
    if (outage === undefined) return []
    const fault = dataFaultOf(timeline, outage)
    if (fault?.isCurrent && fault.isCertain) return { member, kind: fault.kind, line: fault.line }
    const line = failedStartsOf(timeline, outage).at(-1)
    // A later start that has not failed means that the error was fixed.
    const since = { fromMs: (line?.atMs ?? 0) + 1, toMs: span.toMs - 5_000, members: [member] }
    return line && linesIn(timeline, since, 'starting').length === 0 ? { member, kind: null, line } : []
  })
  return [...groupBy(reasons, ({ kind }) => kind)]
    .map(([kind, same]) => {
      const members = same.map(({ member }) => member)
      const names = listText(members)
      const fact =
        kind === null
          ? `${names} ${members.length > 1 ? 'fail' : 'fails'} to start`
          : `the ${dataFaultTexts[kind](names)}`
      return { members, isDataFault: kind !== null, fact, quote: same[0] ? quoteOf(same[0].line) : '' }
    })
    .sort((a, b) => Number(b.isDataFault) - Number(a.isDataFault))
}
