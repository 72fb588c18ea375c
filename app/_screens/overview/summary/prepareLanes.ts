import type { SummaryLane } from '@/lib/contract'
import { lengthOf, type TimeSpan } from '@/lib/core/time/timeSpan'
import { severityRank, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { countTexts } from '@/lib/format/summary'

/** More lanes than this would push the list off a wall's screen. */
const MAX_LANES = 10

const rankOf = ({ worst }: SummaryLane) =>
  worst === null || worst.state === 'routine' ? 0 : (worst.state === 'open' ? 10 : 1) + severityRank[worst.severity]

/** A few clusters keep their places from day to day. Of many, those with the worst trouble are shown. */
export function shownLanes(lanes: readonly SummaryLane[]) {
  if (lanes.length <= MAX_LANES + 2) return { shown: lanes, rest: [] }
  const sorted = lanes.toSorted((a, b) => rankOf(b) - rankOf(a))
  return { shown: sorted.slice(0, MAX_LANES), rest: sorted.slice(MAX_LANES) }
}

/** The mark says whether the cluster needs someone now. A lane does not show that it is healthy. */
export const laneTone = ({ worst }: SummaryLane): StatusTone | null =>
  worst?.state === 'open' ? severityTone[worst.severity] : null

export const laneText = (lanes: readonly SummaryLane[]): string => countTexts(lanes).join(', ') || emptyLaneText(lanes)

function emptyLaneText(lanes: readonly SummaryLane[]): string {
  if (!lanes.some(({ isRecorded }) => isRecorded)) return 'not recorded'
  if (lanes.some(({ unanalyzed }) => unanalyzed.length > 0)) return 'not fully analyzed'
  return lanes.every(({ isRecorded, unrecorded }) => isRecorded && unrecorded.length === 0)
    ? 'quiet'
    : 'quiet while recorded'
}

export function placed(span: TimeSpan, fromMs: number, toMs = fromMs) {
  const percentOf = (ms: number) => 100 * Math.min(1, Math.max(0, (ms - span.fromMs) / lengthOf(span)))
  return { left: `${percentOf(fromMs)}%`, ...(toMs > fromMs && { width: `${percentOf(toMs) - percentOf(fromMs)}%` }) }
}

const labels = { incident: 'Incident', deploy: 'Failed deploy', 'leader-change': 'Leader change', alert: 'Alert' }

const drawnAs: Partial<Record<SummaryLane['marks'][number]['kind'], string>> = { edit: 'alert', problem: 'incident' }

/** Lists only what is drawn. An edit is drawn if an alert is about it. */
export function legendOf(lanes: readonly SummaryLane[]) {
  const marks = lanes.flatMap((lane) => lane.marks).sort((a, b) => severityRank[b.severity] - severityRank[a.severity])
  const kinds = Object.entries(labels).flatMap(([kind, label]) => {
    const mark = marks.find((one) => (drawnAs[one.kind] ?? one.kind) === kind)
    return mark === undefined ? [] : { kind, label, severity: mark.severity }
  })
  const other = (kind: string, label: string, isDrawn: boolean) => (isDrawn ? [{ kind, label, severity: 'info' }] : [])
  return [
    ...kinds,
    ...other(
      'deploys',
      'Deploy',
      lanes.some(({ deploys }) => deploys.length > 0),
    ),
    ...other(
      'gap',
      'Not recorded',
      lanes.some(({ unrecorded }) => unrecorded.length > 0),
    ),
  ]
}
