import type { QueryClient } from '@tanstack/react-query'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { type QueriedRange, spanMsOf } from '@/app/_client/pageRange'
import { firingAlertsQuery, memberStatesQuery } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import type { Range } from '@/app/_client/urlState'
import { apiQuery } from '@/app/_client/useApi'
import { workloadCountsQuery } from '@/app/_client/workloadQueries'
import { pageOfParam } from '@/app/_ui/pageOfParam'
import type { Cluster } from '@/lib/contract'
import { hasMemberData, type RouteName } from '@/lib/contract/plain'
import * as history from './history/filters/historyFilters'
import { firstPageQuery, logTotalsQuery, rangeBackTo } from './history/log/logQueries'
import { levelQuery } from './keys/keysQueries'
import { overviewQueries, problemsQuery } from './overview/overviewQueries'
import { revisionsQueries } from './revisions/revisionsQueries'
import { activityChoiceOf } from './revisions/useActivityChoice'
import type { ScreenPath } from './screenPaths'
import * as workloads from './workloads/workloadFilters'
import { listParams, showsAllOfWorkload, workloadNameOf, workloadQuery } from './workloads/workloadsQueries'

/** What is known of a screen before its code has loaded. */
export interface ScreenAddress {
  readonly client: QueryClient
  readonly cluster: Cluster
  readonly range: QueriedRange
  /** Returns the range of a screen that has its own default. */
  readonly rangeWith: (screenDefault: Range | null) => QueriedRange
  /** False if the URL has neither a range nor a zoom. */
  readonly isChosen: boolean
  readonly search: URLSearchParams
  readonly parts: readonly string[]
}

export interface FirstQuery {
  readonly queryKey: readonly unknown[]
}

/** The queries of each endpoint. A caller who may not use an endpoint does not send them. */
type Queries = Partial<Record<RouteName, FirstQuery | readonly FirstQuery[] | false>>

const hasKubernetes = ({ contents }: Cluster) => contents.kubernetes !== false

const leaderTimeline = ({ cluster: { name }, range }: ScreenAddress): Queries => ({
  members: apiQuery('members', { cluster: name }),
  memberStates: memberStatesQuery(name, range.params, stepForSpan(spanMsOf(range))),
  leaderChanges: apiQuery('leaderChanges', { cluster: name, ...range.params }),
})

const onlyMembers = ({ cluster }: ScreenAddress): Queries => ({
  members: apiQuery('members', { cluster: cluster.name }),
})

/**
 * The queries of each screen's main panel. They start together, while its code loads or the pointer is on its link. The
 * screens use the same functions, and so find the responses in the cache.
 */
export const firstQueries: Partial<Record<ScreenPath, (address: ScreenAddress) => Queries>> = {
  overview(address) {
    const { cluster, range } = address
    const { rate, changes, lanes } = overviewQueries(cluster.name, range)
    return {
      series: rate,
      activity: changes,
      ...(hasMemberData(cluster) && leaderTimeline(address)),
      workloadLanes: hasKubernetes(cluster) && lanes,
      workloads: cluster.coverage.length > 0 && workloadCountsQuery(cluster.name),
      triage: problemsQuery(cluster.name, hasKubernetes(cluster) && cluster.state !== 'archived'),
    }
  },
  metrics: onlyMembers,
  members: leaderTimeline,
  'members/incidents/:term': onlyMembers,
  'members/log': ({ cluster }) => ({ logSources: apiQuery('logSources', { cluster: cluster.name }) }),
  revisions({ cluster, range, search }) {
    const { keys, ...activity } = revisionsQueries(cluster.name, range, activityChoiceOf(search))
    return { activity: Object.values(activity), ledger: keys }
  },
  workloads({ cluster, range: { params }, search }) {
    if (!hasKubernetes(cluster)) return {}
    const list = {
      cluster: cluster.name,
      ...workloads.requestParams(workloads.parseFilters(search)),
      at: 'now',
      from: params.from,
      ...listParams,
      ...pageOfParam(search.get('page-workloads')),
    }
    // Only the screen knows the end of a past range, and the order of a column. The summary would delay the list.
    return { workloads: params.to === 'now' && !search.has('sort-workloads') && apiQuery('workloads', list) }
  },
  'workloads/:kind/:namespace/:name': ({ cluster, range: { params }, isChosen, search, parts }) => ({
    workload: workloadQuery(cluster.name, workloadNameOf(parts), params, {
      isFitted: !isChosen && params.to === 'now',
      isFull: showsAllOfWorkload(search),
    }),
  }),
  history({ cluster, rangeWith, search }) {
    const filters = history.parseFilters(search)
    const range = rangeWith(
      rangeBackTo(cluster, history.coversAllHistory(filters) ? cluster.firstTime : null, serverNowMs()),
    )
    return {
      changes: firstPageQuery(cluster.name, { ...history.requestParams(filters), ...range.params }),
      activity: logTotalsQuery(cluster.name, range),
    }
  },
  'history/operations/:id': ({ cluster, parts: [id = ''] }) => ({
    changeOperation: apiQuery('changeOperation', { cluster: cluster.name, id }),
  }),
  keys({ client, cluster, search }) {
    const branch = { prefix: search.get('prefix') ?? '' }
    const root = { cluster: cluster.name, at: 'now', branch, pages: 1, isRoot: true, count: 0 }
    return { keys: !search.has('at') && levelQuery(client, root) }
  },
  alerts: ({ cluster }) => ({ alerts: firingAlertsQuery(cluster.name) }),
}
