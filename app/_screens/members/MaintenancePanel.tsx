'use client'

import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import { Status } from '@/app/_ui/StatusMark'
import type { Member } from '@/lib/contract'
import { formatBackupStatus } from '@/lib/format/clusterStatus'
import { etcdctlSetup } from '@/lib/format/etcdctl'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { ProcedureList, useOpenProcedure } from './ProcedureList'
import { useRecoveryPlan } from './useRecoveryPlan'

/** Backup age, and the etcdctl commands that apply to the cluster's current state. */
export function MaintenancePanel({ name, members }: { name: string; members: readonly Member[] }) {
  const { nowMs } = useRange()
  const cluster = useCluster(name).data
  const plan = useRecoveryPlan(name).query
  const [open, setOpen] = useOpenProcedure()
  if (cluster === undefined || cluster.state === 'archived' || plan.isPending) return null
  // The recovery plan takes the place of maintenance.
  if (cluster.quorum.state !== 'available' && open === null) return null
  const procedures = maintenanceProcedures(cluster, members, plan.data).map(({ title, isUrgent, steps }) => ({
    id: title,
    summary: title,
    isUrgent,
    intro: (
      <p>
        These steps reflect the cluster when you opened them.{' '}
        {steps.some(({ command }) => command !== undefined) && etcdctlSetup}
      </p>
    ),
    steps,
  }))
  return (
    <Panel title="Maintenance" note={`Backup: ${formatBackupStatus(cluster, nowMs)}`}>
      <div id="maintenance" className="maintenance">
        {procedures.length === 0 && (
          <Status tone="warn">Maintenance is not safe until the quorum and all members are known.</Status>
        )}
        <ProcedureList procedures={procedures} open={open} onOpen={setOpen} />
      </div>
    </Panel>
  )
}
