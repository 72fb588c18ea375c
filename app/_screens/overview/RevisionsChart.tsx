'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { wholeBuckets } from '@/app/_charts/buckets'
import { Chart } from '@/app/_charts/Chart'
import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatSpan } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useHasKubernetes } from '@/app/_client/useContents'
import { queryState } from '@/app/_ui/States'
import { bridgeShortGaps, isUnmeasured, medianPoints } from '../members/prepareMemberSeries'
import { noWritesTitle } from '../revisions/noWritesTitle'
import { prepareActivity } from '../revisions/prepareActivity'
import { overviewQueries, revisionsStepMs } from './overviewQueries'
import { withShares } from './prepareSummaries'
import { TrackHead } from './TrackHead'
import { useOpen } from './useOpen'

/** The plot is as high as its legend. It leaves the rest of the window to what users ask about first. */
const PLOT_PX = 130

/** Draws etcd's own rate of revisions as a line, over the recorded changes by resource. */
export function RevisionsChart({ cluster }: { cluster: string }) {
  const range = useRange()
  const { open, around } = useOpen(cluster)
  const queries = overviewQueries(cluster, range)
  const measured = useQuery(queries.rate)
  const counted = useQuery(queries.changes)
  const { stack, summary } = useMemo(
    () => withShares(prepareActivity(counted.data, 'resource'), counted.data?.maxTotal),
    [counted.data],
  )
  const hasRate = measured.data?.series.length !== 0
  const series = useMemo((): ChartSeries[] => {
    const { series: members = [], stepMs = 0 } = measured.data ?? {}
    // Use the median, because a member that catches up after a restart has a higher rate than the cluster.
    const points = bridgeShortGaps(medianPoints(members.map(({ points }) => points)), 3 * stepMs)
    const rate = { id: 'rate', name: "etcd's own rate", color: 'var(--text)', isOverlay: true, points, stepMs } as const
    return hasRate ? [rate, ...stack] : stack
  }, [hasRate, measured.data, stack])
  const title = `${hasRate ? 'Revisions' : 'Changes'} per second`
  const group = useHasKubernetes(cluster) ? 'resource' : 'prefix'
  const failure = counted.isError && 'The recorded changes could not be loaded'
  return (
    <div className="overview-track">
      <TrackHead title={title} summary={failure || (counted.isPlaceholderData ? undefined : summary)}>
        <small>
          {measured.isError && "etcd's own rate could not be loaded. "}
          Stacked by {group}, averaged over {formatSpan(counted.data?.stepMs ?? revisionsStepMs(range))}
        </small>
      </TrackHead>
      <Chart
        label={title}
        kind="stacked"
        stepMs={counted.data?.stepMs}
        unit="1/s"
        series={series}
        heightPx={PLOT_PX}
        track={{ title: '', isAxisRight: true }}
        onPick={(ms) => open('history', wholeBuckets(around(ms), counted.data?.stepMs), { noise: '1' })}
        state={
          isUnmeasured(series)
            ? queryState(measured.isPending ? measured : counted, {
                plot: true,
                failed: 'The write rate could not be loaded',
                isEmpty: true,
                empty: {
                  title: summary ? 'The first interval is not complete yet' : noWritesTitle(counted.data),
                },
              })
            : null
        }
      />
    </div>
  )
}
