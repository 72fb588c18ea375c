'use client'

import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { changedSeriesNote } from '@/lib/format/changedSeries'
import { ChangedSeriesTable } from '../incidents/ChangedSeriesTable'
import { LogGroups } from '../incidents/LogGroups'

/** Compares the selected range with the time before it. */
export function WhatChangedPanel({ cluster }: { cluster: string }) {
  const { params, nowMs } = useRange()
  const query = useApi('whatChanged', { cluster, ...params })
  const { changedSeries = [], logGroups = [], compared = 0, baseline } = query.data ?? {}
  const fallback = queryState(query, {
    failed: 'The range could not be compared',
    isEmpty: changedSeries.length === 0,
    empty:
      compared === 0
        ? { title: 'No metrics to compare', children: 'Select a range that has recorded metrics before it.' }
        : { title: 'No metric doubled or halved', children: 'A short spike shows only if you zoom in on it.' },
  })
  return (
    <Panel
      title="What changed in this range"
      note={baseline && `against the time from ${formatTimestamp(Date.parse(baseline.from), nowMs)}`}
      foot={changedSeriesNote}
      flush
    >
      {logGroups.length > 0 && (
        <div className="panel-body">
          <LogGroups groups={logGroups} />
        </div>
      )}
      {fallback ?? <ChangedSeriesTable rows={changedSeries} />}
    </Panel>
  )
}
