'use client'

import { useState } from 'react'
import { useWidth } from '@/app/_charts/useWidth'
import { roundTimes, tickLabel } from '@/app/_charts/xScale'
import { formatTimestamp, plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Summary, SummaryLane } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { laneText, laneTone, legendOf, placed, shownLanes } from './prepareLanes'

const PX_PER_TICK = 110

export function ClusterLanes({ lanes, from, to }: Pick<Summary, 'lanes' | 'from' | 'to'>) {
  const [showsAll, setShowsAll] = useState(false)
  const [ref, width] = useWidth<HTMLDivElement>()
  const span = { fromMs: Date.parse(from), toMs: Date.parse(to) }
  const { times, stepMs } = roundTimes(span, Math.max(2, Math.floor(width / PX_PER_TICK)))
  const ticks = times.filter((ms) => ms > span.fromMs && ms < span.toMs)
  const { shown, rest } = shownLanes(lanes)
  return (
    <div className="cluster-lanes" data-dense={lanes.length > 6}>
      <div className="cluster-lane cluster-lanes-axis" aria-hidden="true">
        <div ref={ref}>
          {ticks.map((ms) => (
            <span key={ms} style={placed(span, ms)}>
              {tickLabel(ms, stepMs)}
            </span>
          ))}
        </div>
      </div>
      {[...shown, ...(showsAll ? rest : [])].map((lane) => (
        <Lane key={lane.cluster} lane={lane} span={span} ticks={ticks} />
      ))}
      <div className="cluster-lanes-foot">
        {rest.length > 0 && (
          <button type="button" className="link" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show fewer' : `Show ${plural(rest.length, 'more cluster')}: ${laneText(rest)}`}
          </button>
        )}
        <p aria-hidden="true">
          {legendOf(lanes).map(({ kind, severity, label }) => (
            <span key={label}>
              <i className="lane-mark" data-kind={kind} data-severity={severity} />
              {label}
            </span>
          ))}
        </p>
      </div>
    </div>
  )
}

function Lane({ lane, span, ticks }: { lane: SummaryLane; span: TimeSpan; ticks: readonly number[] }) {
  const { nowMs } = useRange()
  const shared = useSharedSearch({ isSameCluster: false })
  const text = laneText([lane])
  const timeText = (time: string | number) => formatTimestamp(new Date(time).getTime(), nowMs)
  const between = (from: string, to: string | null) => placed(span, Date.parse(from), to ? Date.parse(to) : span.toMs)
  return (
    <div className="cluster-lane">
      <a href={screenHref(lane.cluster, 'overview', {}, shared)} title={lane.cluster}>
        <StatusMark tone={laneTone(lane)} />
        <bdi>{lane.cluster}</bdi>
      </a>
      <div className="cluster-track" role="img" aria-label={`${lane.cluster}: ${text}`}>
        {ticks.map((ms) => (
          <hr key={ms} style={placed(span, ms)} />
        ))}
        {lane.unrecorded.map(({ from, to }) => (
          <i
            key={from}
            className="lane-mark"
            data-kind="gap"
            title={`Not recorded from ${timeText(from)} to ${timeText(to)}`}
            style={between(from, to)}
          />
        ))}
        {lane.deploys.map(([ms, count]) => (
          <i
            key={ms}
            className="lane-mark"
            data-kind="deploys"
            title={`${timeText(ms)}: ${plural(count, 'deploy')}`}
            style={placed(span, ms)}
          />
        ))}
        {/* The most important mark is drawn last. */}
        {lane.marks.toReversed().map(({ kind, severity, title, from, to }, at) => (
          <i
            key={at}
            className="lane-mark"
            data-kind={kind}
            data-severity={severity}
            title={`${timeText(from)}: ${title}`}
            style={between(from, to)}
          />
        ))}
      </div>
      <span title={text}>{text}</span>
    </div>
  )
}
