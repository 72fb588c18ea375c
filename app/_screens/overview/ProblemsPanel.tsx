'use client'

import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useAsOf } from '@/app/_client/freshness'
import { useClustersSelector } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { queryState } from '@/app/_ui/States'
import { hasCaveat, screenHref } from '@/lib/contract/plain'
import { clusterProblems } from '@/lib/format/clusterHealth'
import { useStorageError } from '../useStorageError'
import { problemsQuery } from './overviewQueries'
import { ProblemRow } from './ProblemRow'
import { emptyListText, firstRows } from './prepareProblems'

/** Lists what is wrong now and why, in the order of impact that the server returns. */
export function ProblemsPanel({
  cluster,
  hasKubernetes,
  isArchive,
}: {
  cluster: string
  hasKubernetes: boolean
  isArchive: boolean
}) {
  const query = useQuery(problemsQuery(cluster, hasKubernetes))
  // Incidents must be shown even if the Kubernetes objects cannot be examined.
  const fallback = useApi('triage', hasKubernetes && query.isError ? { cluster, kubernetes: 'false' } : null)
  const response = query.data ?? fallback.data
  const { items = [], truncated = false, caveats = [] } = response ?? {}
  const unfinished = hasCaveat(response, 'unfinished')
  const open = items.filter(({ type, ended }) => type !== 'alerts' && ended === undefined)
  const isExamining = query.isPending || unfinished
  const alerts = items.find(({ type }) => type === 'alerts')?.subject.text
  const [asOfMs, storageError] = [useAsOf(cluster), useStorageError()]
  const isLimited = useDenialReason('members') !== null
  const isOutdated = !isArchive && (asOfMs !== null || storageError !== null)
  const healthProblem = useClustersSelector((clusters) => {
    const present = clusters.find(({ name }) => name === cluster)
    return present && clusterProblems(present, serverNowMs()).find(({ tone }) => tone === 'critical')?.label
  })
  const none =
    query.isError || truncated
      ? ''
      : emptyListText({ hasCaveats: caveats.length > 0, alerts, healthProblem, isOutdated, isLimited, isArchive })
  const [showsAll, setShowsAll] = useState(false)
  const hidden = open.length - firstRows(open).length
  return (
    <section className="problems-panel" aria-label="Problems" data-empty={open.length === 0}>
      <div className="problems-head">
        <h2>Problems</h2>
        <small>{isExamining ? 'Examining…' : open.length > 0 ? `${open.length} open` : none}</small>
        {hidden > 0 && (
          <button type="button" className="link text-xs" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show fewer' : `Show ${hidden} more`}
          </button>
        )}
      </div>
      <div>
        <ul className="problems">
          {(showsAll ? open : firstRows(open)).map((item) => (
            <ProblemRow key={item.id} cluster={cluster} item={item} />
          ))}
          {truncated && !unfinished && (
            <li className="problems-note">
              Not every object was examined. There may be more problems.{' '}
              <a className="link" href={screenHref(cluster, 'workloads', { health: 'Degraded,Progressing' })}>
                List all workloads that are not converged
              </a>
            </li>
          )}
        </ul>
        {query.isError && queryState(query, { failed: 'The problems could not be loaded' })}
      </div>
    </section>
  )
}
