'use client'

import { useMemo } from 'react'
import { HeatMap, HeatScale } from '@/app/_charts/HeatMap'
import type { HeatRow } from '@/app/_charts/prepareHeat'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { formatCount, formatDuration } from '@/app/_client/format'
import { showKeyLabel } from '@/app/_client/keyName'
import { useActivity } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { noWritesTitle } from './noWritesTitle'
import { prunedUntilMs } from './prepareActivity'

const rowsShown = 16

/** A heat map of the busiest keys over time. A write loop appears as a row and a burst as a column. */
export function KeysHeatPanel({ cluster }: { cluster: string }) {
  const { params, span } = useRange()
  const stepMs = stepForSpan(span.toMs - span.fromMs, 90)
  const query = useActivity(cluster, { metric: 'changes', by: 'key', top: rowsShown, stepMs, ...params })
  const rows = useMemo(
    (): readonly HeatRow[] =>
      (query.data?.series ?? [])
        .filter((one) => one.labels.other !== 'true')
        .map((one) => {
          const key = one.labels.key ?? ''
          return { id: key, label: showKeyLabel(key).replace(/^\/registry\//, ''), points: one.points }
        }),
    [query.data],
  )
  return (
    <Panel
      title="Busiest keys"
      note={
        rows.length === 0
          ? undefined
          : `changes per ${formatDuration(query.data?.stepMs ?? stepMs)}, the busiest ${rows.length}${query.data?.total === undefined ? '' : ` of ${formatCount(query.data.total)}`}`
      }
      actions={<HeatScale rows={rows} />}
    >
      {queryState(query, {
        failed: 'The keys could not be loaded',
        isEmpty: rows.length === 0,
        empty: { title: noWritesTitle(query.data) },
      }) ?? (
        <HeatMap
          label="Changes of the busiest keys over time"
          rows={rows}
          stepMs={query.data?.stepMs ?? stepMs}
          noun="changes"
          prunedMs={prunedUntilMs(query.data)}
        />
      )}
    </Panel>
  )
}
