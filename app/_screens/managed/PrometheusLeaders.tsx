'use client'

import { useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useUrlParam } from '@/app/_client/useUrlState'
import { WithSide } from '@/app/_ui/SidePanel'
import { LeaderPanel } from '../members/LeaderPanel'
import { LeaderChangePanel } from '../members/leaderChanges/LeaderChangePanel'
import { LeaderChangesList } from '../members/leaderChanges/LeaderChangesList'
import { useSelectedChange } from '../members/leaderChanges/useSelectedChange'
import type { NamedMember } from '../members/memberNames'
import { PrometheusNote } from '../PrometheusNote'
import '../members/members.css'

/** Shows etcd's leader changes for a cluster whose members are known only from Prometheus. */
export function PrometheusLeaders({ cluster, members }: { cluster: string; members: readonly NamedMember[] }) {
  const changes = useLeaderChanges(cluster, useRange().params)
  const [id, setId] = useUrlParam('change')
  const selected = useSelectedChange(cluster, id)
  const side =
    id === null ? null : <LeaderChangePanel cluster={cluster} selected={selected} onClose={() => setId(null)} />
  return (
    <div className="stack members">
      <PrometheusNote cluster={cluster} always />
      <WithSide wide side={side}>
        <LeaderPanel
          cluster={cluster}
          members={members}
          changes={changes.data ?? []}
          selected={selected.change}
          onSelect={setId}
        />
        <LeaderChangesList query={changes} selectedTerm={id} onSelect={setId} />
      </WithSide>
    </div>
  )
}
