'use client'

import { formatCount } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useUrlParam } from '@/app/_client/useUrlState'
import { UnknownCluster } from '@/app/_screens/UnknownCluster'
import { ToggleChip } from '@/app/_ui/Chip'
import { SearchField } from '@/app/_ui/SearchField'
import { EmptyState, LoadingState } from '@/app/_ui/States'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { pointInTimeParam, pointInTimePhrase } from '../keys/pointInTime'
import { useSelectedPoint } from '../keys/useSelectedPoint'
import { RecordingNotes } from '../RecordingNotes'
import { CompareHeadline } from './CompareHeadline'
import { DifferencesPanel } from './DifferencesPanel'
import { RollBack } from './RollBack'
import { SidePickers } from './SidePickers'
import { useComparison, useDefaultCompareTimes } from './useComparison'
import '../history/history.css'
import '../keys/keys.css'
import './compare.css'

/** Lists the keys under a prefix that differ between two points in time or two environments. Each row links to its diff. */
export function CompareScreen({ cluster }: { cluster: string }) {
  const clusterQuery = useCluster(cluster)
  const defaults = useDefaultCompareTimes(cluster)
  const hasFrom = useUrlParam('from')[0] !== null || defaults !== null
  const [prefix] = useUrlParam('prefix')
  const [selection] = useUrlParam('namespace')
  // Other screens can select several namespaces, but a comparison takes one.
  const namespace = selection?.includes(',') ? null : selection
  const [app, setApp] = useUrlParam('app')
  const [noise, setNoise] = useUrlParam('noise')
  const from = useSelectedPoint(cluster, 'from', defaults?.from)
  const [withParam] = useUrlParam('with')
  const other = withParam === null || withParam === cluster ? null : withParam
  const [withNamespace] = useUrlParam('withNamespace')
  const [withPrefix] = useUrlParam('withPrefix')
  const second = {
    with: other ?? undefined,
    withNamespace: namespace === null || withNamespace === namespace ? undefined : (withNamespace ?? undefined),
    withPrefix: namespace !== null || !prefix || withPrefix === prefix ? undefined : (withPrefix ?? undefined),
  }
  const isBetween = Object.values(second).some((given) => given !== undefined)
  // Until both sides are chosen, the cluster is compared with itself, which must not read as an all-clear.
  const lacking =
    namespace === null && (withNamespace !== null ? 'namespace' : withPrefix !== null && !prefix && 'prefix')
  const to = useSelectedPoint(other ?? cluster, 'to', defaults?.to)
  const comparison = useComparison(cluster, {
    prefix: prefix ?? '',
    namespace: namespace ?? undefined,
    app: namespace === null ? undefined : (app ?? undefined),
    from: hasFrom ? pointInTimeParam(from.point) : '',
    to: pointInTimeParam(to.point),
    second,
    noise: noise === '1',
  })
  const hidden = comparison.items.length - comparison.shown.length
  const onNoise = (on: boolean) => setNoise(on ? '1' : null)
  if (clusterQuery.unknown) return <UnknownCluster name={cluster} />
  return (
    <div className="stack history">
      {clusterQuery.data?.unreadable !== undefined && <RecordingNotes cluster={clusterQuery.data} />}
      <SidePickers cluster={cluster} namespace={namespace} prefix={prefix ?? ''} second={second} from={from} to={to} />
      {!lacking && <CompareHeadline cluster={cluster} comparison={comparison} />}
      {lacking ? (
        <EmptyState title={`Choose a ${lacking} under From too`} />
      ) : !hasFrom ? (
        <LoadingState />
      ) : (
        <>
          <div className="compare-what">
            <ToggleChip on={noise === '1'} onChange={onNoise}>
              Show noise{hidden === 0 ? '' : `, ${formatCount(hidden)}`}
            </ToggleChip>
            {namespace !== null && (
              <SearchField
                label="Filter by app"
                placeholder="App, release or label"
                value={app ?? ''}
                onChange={(text) => setApp(text === '' ? null : text, 'replace')}
              />
            )}
            {!isBetween && (namespace !== null || (prefix ?? '') !== '') && (
              <RollBack
                cluster={cluster}
                scope={namespace === null ? { prefix: prefix ?? '' } : { namespace, app: app ?? undefined }}
                at={from.at}
                isPlain={
                  namespace === null && !comparison.items.some(isKubernetesObject) && !prefix?.startsWith('/registry')
                }
                when={pointInTimePhrase(from.point, serverNowMs())}
              />
            )}
          </div>
          <DifferencesPanel
            cluster={cluster}
            other={other ?? cluster}
            comparison={comparison}
            from={from}
            to={to}
            prefix={prefix ?? ''}
            onNoise={onNoise}
          />
        </>
      )}
    </div>
  )
}
