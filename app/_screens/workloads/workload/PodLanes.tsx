'use client'

import { useMemo } from 'react'
import { useChartScope } from '@/app/_charts/ChartScope'
import { GapLayer, MarkLayer } from '@/app/_charts/Overlays'
import { PlotArea } from '@/app/_charts/PlotArea'
import { useWidth } from '@/app/_charts/useWidth'
import { formatCount } from '@/app/_client/format'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import type { WorkloadPod } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { phaseLabels, phasesOf, preparePodLanes, sortPods } from './preparePodLanes'

interface PodLanesProps {
  readonly cluster: string
  readonly pods: readonly WorkloadPod[]
  /** The number of pods that can be shown. Until the user asks for all, `pods` has only the first. */
  readonly listed: number
  /** The number of pods in the time range. It exceeds `listed` if only the newest are returned. */
  readonly total: number
  readonly workloadName: string
  readonly endMs: number
  readonly selectedMarkId: string | null
}

/** This many lanes fit on a screen. The rest are shown on request. */
const COLLAPSED_LANES = 16
const CHAR_PX = 5.6
const LABEL_PADDING_PX = 12

/** Shows the phases of each pod over time, below the replica chart. */
export function PodLanes({ cluster, pods, listed, total, workloadName, endMs, selectedMarkId }: PodLanesProps) {
  const { scale } = useChartScope()
  const [ref, width] = useWidth<HTMLDivElement>()
  const [param, setParam] = useUrlParam('pods')
  const shared = useSharedSearch()
  const ordered = useMemo(() => sortPods(pods), [pods])
  const shown = param === 'all' ? ordered : ordered.slice(0, COLLAPSED_LANES)
  const lanes = useMemo(
    () => preparePodLanes({ pods: shown, of: workloadName, scale, widthPx: width, endMs }),
    [shown, workloadName, scale, width, endMs],
  )
  return (
    <div className="pods">
      <div className="pods-head">
        <b>Pods</b>
        <PhaseLegend pods={pods} />
      </div>
      <div className="lanes pod-lanes">
        <div className="lanes-names">
          {lanes.map((lane) => (
            <div key={lane.id} className="lane-name">
              <a
                className="mono"
                href={objectHref(cluster, { key: lane.key }, {}, shared)}
                title={lane.node === null ? lane.name : `${lane.name} on ${lane.node}`}
              >
                {lane.shortName}
              </a>
            </div>
          ))}
        </div>
        <PlotArea label="Pods by phase" className="lanes-area">
          <div className="plot-measure" ref={ref} />
          <GapLayer widthPx={width} />
          <MarkLayer widthPx={width} selectedId={selectedMarkId} />
          {lanes.map((lane) => (
            <div key={lane.id} className="lane" data-gone={lane.endTone === 'gone'}>
              {lane.segments.map((segment) => (
                <div
                  key={segment.from}
                  className="pod-segment"
                  data-phase={segment.phase}
                  title={segment.label}
                  style={{ left: `${segment.from * 100}%`, width: `${(segment.to - segment.from) * 100}%` }}
                >
                  {segment.caption !== '' &&
                    segment.caption.length * CHAR_PX + LABEL_PADDING_PX <= (segment.to - segment.from) * width && (
                      <em>{segment.caption}</em>
                    )}
                </div>
              ))}
            </div>
          ))}
        </PlotArea>
        <div className="lanes-ends">
          {lanes.map((lane) => (
            <div key={lane.id} className="lane-end pod-end" data-tone={lane.endTone} title={lane.end}>
              {lane.end}
            </div>
          ))}
        </div>
      </div>
      {listed > COLLAPSED_LANES && (
        <button type="button" className="link pods-more" onClick={() => setParam(param === 'all' ? null : 'all')}>
          {param === 'all' ? `Show ${COLLAPSED_LANES} only` : `Show all ${listed} pods`}
        </button>
      )}
      {total > listed && (
        <p className="dim pods-more">
          {formatCount(total)} pods existed in this range. The newest {listed} are shown.
        </p>
      )}
    </div>
  )
}

function PhaseLegend({ pods }: { pods: readonly WorkloadPod[] }) {
  return (
    <span className="legend pod-key">
      {phasesOf(pods).map((phase) => (
        <span key={phase}>
          <i className="pod-segment" data-phase={phase} />
          {phaseLabels[phase]}
        </span>
      ))}
    </span>
  )
}
