'use client'

import { useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Panel } from '@/app/_ui/Panel'
import { Status } from '@/app/_ui/StatusMark'
import type { Member } from '@/lib/contract'
import { formatBackupStatus } from '@/lib/format/clusterStatus'
import { etcdctlSetup, maintenanceProcedures, type Procedure } from '@/lib/format/maintenance'
import './maintenance.css'

/** Backup age, and the etcdctl commands that apply to the cluster's current state. */
export function MaintenancePanel({ name, members }: { name: string; members: readonly Member[] }) {
  const { nowMs } = useRange()
  const cluster = useCluster(name).data
  // Store the procedure, not its ID. It must stay open even if running its steps removes it from the list.
  const [open, setOpen] = useState<Procedure | null>(null)
  if (cluster === undefined || cluster.state === 'archived') return null
  const current = maintenanceProcedures(cluster, members)
  const isListed = open === null || current.some(({ title }) => title === open.title)
  const shown = isListed ? current.map((one) => (one.title === open?.title ? open : one)) : [open, ...current]
  return (
    <Panel title="Maintenance" note={`Backup: ${formatBackupStatus(cluster, nowMs)}`}>
      <div id="maintenance" className="maintenance">
        {current.length === 0 && <Status tone="warn">Do not perform maintenance until quorum is confirmed.</Status>}
        {shown.map((procedure) => (
          <details
            key={procedure.title}
            open={procedure === open}
            onToggle={({ currentTarget }) => {
              if (currentTarget.open) setOpen(procedure)
              else if (procedure === open) setOpen(null)
            }}
          >
            <summary className={procedure.isUrgent ? 'tone-critical' : undefined}>{procedure.title}</summary>
            {procedure === open && <Steps steps={procedure.steps} />}
          </details>
        ))}
      </div>
    </Panel>
  )
}

function Steps({ steps }: Pick<Procedure, 'steps'>) {
  return (
    <>
      <p>
        These steps reflect the cluster when you opened them.{' '}
        {steps.some(({ command }) => command !== undefined) && etcdctlSetup}
      </p>
      <ol>
        {steps.map(({ text, command }) => (
          <li key={text}>
            {text}
            {command !== undefined && (
              <div className="maintenance-command">
                <code>{command}</code>
                <CopyButton label="Copy" text={() => command} />
              </div>
            )}
          </li>
        ))}
      </ol>
    </>
  )
}
