'use client'

import { useMemo } from 'react'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { historyGaps } from '@/app/_charts/prepareGaps'
import { copyText } from '@/app/_client/copyText'
import { formatCount, plural } from '@/app/_client/format'
import { keyText } from '@/app/_client/keyName'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useUrlParam } from '@/app/_client/useUrlState'
import { IconButton } from '@/app/_ui/Button'
import { Segmented } from '@/app/_ui/Segmented'
import type { Change } from '@/lib/contract'
import type { KeyName } from '@/lib/contract/plain'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { printKeyName } from '@/lib/core/text/printedKey'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { typeLabel } from '@/lib/format/changeLabels'
import { trackSpan } from './prepareTrack'
import { shapeOf } from './prepareVersions'
import type { VersionSelection } from './useVersionSelection'
import { ShapeGlyph, VersionTrack } from './VersionTrack'

interface TrackPanelProps {
  readonly cluster: string
  readonly named: KeyName
  readonly versions: readonly Change[]
  /** True if there are older versions that are not loaded. */
  readonly more: boolean
  readonly selection: VersionSelection
}

const spans = [
  { value: 'range', label: 'This range' },
  { value: 'all', label: 'All versions' },
] as const

/** Shows the key, its version counts by type, and the timeline on which two versions are selected. */
export function TrackPanel({ cluster, named, versions, more, selection }: TrackPanelProps) {
  const { span: range, nowMs } = useRange()
  const { marks } = useChartScope()
  const [trackParam, setTrackParam] = useUrlParam('track')
  const { span, which } = trackSpan(versions, range, nowMs, trackParam)
  const data = useCluster(cluster).data
  const text = keyText(named)
  const gaps = useMemo(
    () => historyGaps(data, span, (prefix) => text.startsWith(prefix)).filter((gap) => gap.kind === undefined),
    [data, span.fromMs, span.toMs, text],
  )
  const [newest] = versions
  const counts = countShapes(versions, span)
  return (
    <section className="panel" aria-label="Version timeline">
      <div className="panel-head track-head">
        <code className="track-key" title={printKeyName(named)}>
          {printKeyName(named)}
        </code>
        <IconButton icon="copy" label="Copy key" onClick={() => void copyText(text)} />
        <small>
          {plural(versions.length, 'version')}
          {more ? ' loaded, older versions exist' : ' recorded'}
        </small>
        <div className="panel-actions">
          <span className="track-legend">
            {counts.map(([shape, count]) => (
              <span key={shape}>
                <ShapeGlyph shape={shape} />
                {typeLabel(shape, { isPlainKey: newest !== undefined && !isKubernetesObject(newest) })}{' '}
                <b>{formatCount(count)}</b>
              </span>
            ))}
          </span>
          <Segmented label="Timeline range" value={which} options={spans} onChange={(next) => setTrackParam(next)} />
        </div>
      </div>
      <ChartScope cluster={cluster} span={span} marks={marks} gaps={gaps}>
        <VersionTrack versions={versions} selection={selection} />
      </ChartScope>
    </section>
  )
}

const shapes = ['spec', 'metadata', 'status', 'delete'] as const

function countShapes(versions: readonly Change[], span: TimeSpan) {
  const counts = { spec: 0, metadata: 0, status: 0, delete: 0 }
  for (const version of versions) {
    const ms = Date.parse(version.at)
    if (ms >= span.fromMs && ms <= span.toMs) counts[shapeOf(version)] += 1
  }
  return shapes.filter((shape) => counts[shape] > 0).map((shape) => [shape, counts[shape]] as const)
}
