'use client'

import { useCluster } from '@/app/_client/queries'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { EmptyState, LoadingState } from '@/app/_ui/States'
import { isKubernetesObject } from '@/lib/core/resourceLabel'
import { momentAt, momentLabel } from '../keys/prepareMoment'
import { useMoment } from '../keys/useMoment'
import { CompareEnds } from './CompareEnds'
import { CompareScope } from './CompareScope'
import { CompareVerdict } from './CompareVerdict'
import { DifferencesPanel } from './DifferencesPanel'
import { RollBack } from './RollBack'
import { useComparison, useFirstMoments } from './useComparison'
import '../history/history.css'
import '../keys/keys.css'
import './compare.css'

/** Lists the keys under a prefix that differ between two points in time. Each row links to its diff. */
export function CompareScreen({ cluster }: { cluster: string }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const known = useCluster(cluster)
  const first = useFirstMoments(cluster)
  const hasFrom = useUrlParam('from')[0] !== null || first !== null
  const [prefix, setPrefix] = useUrlParam('prefix')
  const [namespace, setNamespace] = useUrlParam('namespace')
  const [app, setApp] = useUrlParam('app')
  const [noise, setNoise] = useUrlParam('noise')
  const from = useMoment(cluster, 'from', first?.from)
  const [given] = useUrlParam('with')
  const other = given === null || given === cluster ? null : given
  const to = useMoment(other ?? cluster, 'to', first?.to)
  const comparison = useComparison(cluster, {
    prefix: prefix ?? '',
    namespace: namespace ?? undefined,
    app: namespace === null ? undefined : (app ?? undefined),
    from: hasFrom ? momentAt(from.moment) : '',
    to: momentAt(to.moment),
    other: other ?? undefined,
    noise: noise === '1',
  })
  const onNoise = (on: boolean) => setNoise(on ? '1' : null)
  if (known.unknown) {
    return (
      <EmptyState title={`No cluster named ${cluster} is watched`}>
        Choose a cluster at the top of the sidebar.
      </EmptyState>
    )
  }
  return (
    <div className="stack history">
      <CompareVerdict cluster={cluster} other={other} comparison={comparison} />
      {!hasFrom ? (
        <LoadingState />
      ) : (
        <>
          <CompareEnds
            cluster={cluster}
            other={other ?? cluster}
            onOther={(name) =>
              // Compare the current states, because a point in one cluster's history does not apply to another cluster.
              writeParams(
                { key: null, ...(name === cluster ? { with: null } : { with: name, from: 'now', to: 'now' }) },
                'push',
              )
            }
            from={from}
            to={to}
            prefix={prefix ?? ''}
            onPrefix={(next, entry) => setPrefix(next === '' ? null : next, entry)}
            noise={noise === '1'}
            onNoise={onNoise}
            hidden={comparison.items.length - comparison.shown.length}
            hasNamespace={namespace !== null}
          >
            {hasKubernetes && (
              <CompareScope
                cluster={cluster}
                namespace={namespace}
                app={app}
                onNamespace={setNamespace}
                onApp={setApp}
              />
            )}
            {other === null && (namespace !== null || (prefix ?? '') !== '') && (
              <RollBack
                cluster={cluster}
                scope={namespace === null ? { prefix: prefix ?? '' } : { namespace, app: app ?? undefined }}
                at={from.at}
                isPlain={
                  namespace === null && !comparison.items.some(isKubernetesObject) && !prefix?.startsWith('/registry')
                }
                when={momentLabel(from.moment, Date.now()).toLowerCase()}
              />
            )}
          </CompareEnds>
          <DifferencesPanel
            cluster={cluster}
            other={other}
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
