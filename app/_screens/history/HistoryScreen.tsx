'use client'

import dynamic from 'next/dynamic'
import { useMemo, useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { MAX_SUM_AGE_MS } from '@/app/_client/refreshPolicies'
import type { Range } from '@/app/_client/urlState'
import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { WithSide } from '@/app/_ui/SidePanel'
import { RecordingNotes } from '../RecordingNotes'
import { formatChangeId } from './changeId'
import { FilterBar } from './filters/FilterBar'
import { coversAllHistory, type HistoryFilters, isClusterWide, requestParams } from './filters/historyFilters'
import { type FilterActions, useHistoryFilters } from './filters/useHistoryFilters'
import { AuthorNote } from './log/AuthorNote'
import { ChangesPanel } from './log/ChangesPanel'
import { ExportMenu } from './log/ExportMenu'
import { rangeBackTo } from './log/logQueries'
import { FoundOperations } from './log/OperationParts'
import { SearchLimitNote } from './log/SearchLimitNote'
import { useChangeLog } from './log/useChangeLog'
import { useHistogram } from './log/useHistogram'
import { useNamedEdits } from './log/useNamedEdits'
import { WriteShares } from './log/WriteShares'
import { MarkedNote } from './marks/MarkedNote'
import './history.css'

/** Loaded when a change is first selected. */
const ChangePanel = dynamic(async () => (await import('./change/ChangePanel')).ChangePanel, { ssr: false })

export function HistoryScreen({ cluster }: { cluster: string }) {
  const actions = useHistoryFilters()
  const hasRange = useScreenDefaultRange(useWidenedRange(cluster, actions.filters))
  // A search would start in the cluster's default range, and then again in its own.
  const [hasStarted, setStarted] = useState(false)
  if (hasRange && !hasStarted) setStarted(true)
  return hasStarted ? <History cluster={cluster} actions={actions} /> : null
}

function History({ cluster, actions }: { cluster: string; actions: FilterActions }) {
  const range = useRange()
  const clusterInfo = useCluster(cluster).data
  const { filters } = actions
  const { from, to } = range.params
  const params = useMemo(() => ({ ...requestParams(filters), from, to }), [filters, from, to])
  const log = useChangeLog(cluster, params)
  const named = useNamedEdits(cluster, params)
  const histogram = useHistogram(cluster, filters, params, log.query.data)
  const [at, setAt] = useUrlParam('at')
  const newestEpoch = clusterInfo?.epoch ?? 1
  return (
    <div className="stack history">
      <RecordingNotes cluster={clusterInfo} />
      <FilterBar cluster={cluster} actions={actions} hiddenNoise={histogram.hiddenNoise}>
        <ExportMenu cluster={cluster} params={params} />
      </FilterBar>
      <FoundOperations cluster={cluster} text={params.q} />
      <SearchLimitNote log={log} />
      <MarkedNote clusters={[clusterInfo]} params={params} onShow={() => actions.setNoise(true)} />
      <AuthorNote cluster={cluster} filters={filters} log={log.query.data} />
      {range.state.zoom !== null && filters.noise && isClusterWide(filters) && (
        <>
          <WriteShares cluster={cluster} by="resource" actions={actions} />
          <WriteShares cluster={cluster} by="manager" actions={actions} />
        </>
      )}
      <WithSide
        side={
          at === null ? null : (
            <ChangePanel
              cluster={cluster}
              at={at}
              newestEpoch={newestEpoch}
              known={log.query.data?.items ?? []}
              onClose={() => setAt(null)}
            />
          )
        }
      >
        <ChangesPanel
          cluster={cluster}
          actions={actions}
          log={log}
          named={named}
          histogram={histogram}
          selected={at}
          newestEpoch={newestEpoch}
          onOpen={(change) => setAt(formatChangeId(change, newestEpoch), at === null ? 'push' : 'replace')}
        />
      </WithSide>
    </div>
  )
}

/** The default range covers all history for a search, author or resource. Otherwise, it covers the newest match. */
function useWidenedRange(cluster: string, filters: HistoryFilters): Range | null {
  const { nowMs } = useRange()
  const clusterInfo = useCluster(cluster).data
  const isSearch = coversAllHistory(filters)
  const newestParams = { cluster, ...requestParams(filters), limit: 1, order: 'desc' } as const
  const refresh = { everyMs: MAX_SUM_AGE_MS }
  const newest = useApi('changes', isSearch ? null : newestParams, { refresh, isAuxiliary: true }).data?.items[0]
  return clusterInfo === undefined
    ? null
    : rangeBackTo(clusterInfo, isSearch ? clusterInfo.firstTime : newest?.at, nowMs)
}
