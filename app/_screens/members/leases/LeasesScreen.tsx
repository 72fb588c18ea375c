'use client'

import { useQuery } from '@tanstack/react-query'
import { MomentStrip } from '@/app/_charts/MomentStrip'
import { ask } from '@/app/_client/api'
import { formatDuration } from '@/app/_client/format'
import { useCluster, useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useRefusal } from '@/app/_client/session'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { leaderChangeMarks, leaderChangeWords } from '@/app/_screens/overview/LeaderStrip'
import { ThinnedNote } from '@/app/_screens/ThinnedNote'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Verdict } from '@/app/_ui/Verdict'
import { screenHref } from '@/lib/contract/plain'
import { EtcdUsersPanel } from './EtcdUsersPanel'
import { LeasesPanel } from './LeasesPanel'
import { failoverSentence, holderRows } from './prepareHolders'
import './leases.css'

/** Who leads, etcd and controllers on one time axis; what ends by itself; and who may do what in etcd. */
export function LeasesScreen({ cluster }: { cluster: string }) {
  const { params, span, following } = useRange()
  const shared = useSharedSearch()
  const isEtcd = useCluster(cluster).data?.source === 'etcd'
  const leaders = useLeaderChanges(cluster, params)
  const holders = useQuery({
    queryKey: ['changes', cluster, 'lease-holders', params],
    queryFn: ({ signal }) => ask('leaseHolders', { cluster, ...params }, signal),
    meta: { everyMs: 15_000 },
  })
  const mayAskUsers = useRefusal('etcdUsers') === null
  const blocked = queryState(holders, { failed: 'The Leases could not be loaded' })
  const etcd = {
    id: 'etcd',
    name: 'etcd',
    href: screenHref(cluster, 'members', {}, shared),
    marks: leaderChangeMarks(leaders.data ?? []),
    words: leaderChangeWords(leaders.data),
  }
  const rangeWords = formatDuration(span.toMs - span.fromMs)
  return (
    <div className="stack">
      <Verdict
        sentence={holders.data === undefined ? 'Leases and access' : failoverSentence(holders.data, rangeWords)}
      />
      <Panel
        title="Controller leaders"
        note="each mark is a change of holder"
        className="leaders"
        foot={<ThinnedNote cluster={cluster} />}
      >
        {blocked ?? (
          <MomentStrip
            rows={[...(isEtcd ? [etcd] : []), ...(holders.data ? holderRows(cluster, holders.data, shared) : [])]}
            span={span}
            isLive={following}
          />
        )}
      </Panel>
      {isEtcd && mayAskUsers && <EtcdUsersPanel cluster={cluster} />}
      {/* Last, since nobody knows how long it is until it has come. */}
      {isEtcd && <LeasesPanel cluster={cluster} />}
    </div>
  )
}
