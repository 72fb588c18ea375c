'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { showKeyLabel } from '@/app/_client/keyName'
import { useRange } from '@/app/_client/range'
import { useHasKubernetes } from '@/app/_client/useContents'
import { Button } from '@/app/_ui/Button'
import { Segmented } from '@/app/_ui/Segmented'
import { Select } from '@/app/_ui/Select'
import { queryState } from '@/app/_ui/States'
import { ActivityTable } from './ActivityTable'
import { noWritesTitle } from './noWritesTitle'
import { formatShownCount, prepareActivity } from './prepareActivity'
import { chartStepMs, revisionsQueries } from './revisionsQueries'
import { byOptions, metricOptions, topOptions, useActivityChoice } from './useActivityChoice'

/** Charts writes over time, stacked by the selected dimension, next to a table of the values under the cursor. */
export function ActivityPanel({ cluster }: { cluster: string }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const range = useRange()
  const { by, prefix, metric, top, setBy, split, setMetric, setTop } = useActivityChoice()
  const query = useQuery(revisionsQueries(cluster, range, { by, prefix, metric, top }).chart)
  const series = useMemo(() => prepareActivity(query.data, by), [query.data, by])
  const unit = metric === 'bytes' ? 'bytes/s' : '1/s'
  return (
    <section className="panel" aria-label="Writes over time">
      <div className="activity-controls">
        <Segmented label="Measure" value={metric} options={metricOptions} onChange={setMetric} />
        <Segmented
          label="Group by"
          value={by}
          options={byOptions.filter(
            ({ value }) => hasKubernetes || value === by || (value !== 'namespace' && value !== 'manager'),
          )}
          onChange={setBy}
        />
        {prefix !== undefined && (
          <Button title="Go up one segment" onClick={() => split(prefix.replace(/^\/?[^/]*\/?$|[^/]*\/?$/, ''))}>
            ↑ <code>{showKeyLabel(prefix)}</code>
          </Button>
        )}
        <span className="activity-shown">
          {formatShownCount(series, query.data)}
          <Select label="Number of series" value={top} options={topOptions} onChange={setTop} />
        </span>
      </div>
      <div className="activity-body">
        <div className="activity-chart">
          <Chart
            label={`${metric === 'bytes' ? 'Bytes' : 'Changes'} per second by ${byOptions.find(({ value }) => value === by)?.label.toLowerCase()}`}
            kind="stacked"
            stepMs={query.data?.stepMs}
            unit={unit}
            series={series}
            heightPx={236}
            markTags
            legend={false}
            stale={query.isError && query.data !== undefined}
            state={queryState(query, {
              plot: true,
              failed: 'The activity could not be loaded',
              isEmpty: series.every((one) => one.total === 0),
              empty: { title: noWritesTitle(query.data) },
            })}
          />
        </div>
        <ActivityTable series={series} unit={unit} stepMs={query.data?.stepMs ?? chartStepMs(range)} />
      </div>
    </section>
  )
}
