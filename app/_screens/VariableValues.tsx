'use client'

import { useCluster } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { CopyButton } from '@/app/_ui/CopyButton'
import { type AdviceSubject, exportVariablesCommand, exportVariablesLabel } from '@/lib/format/commandVariables'
import './members/maintenance.css'

interface VariableValuesProps {
  readonly cluster: string
  readonly advice: string
  readonly subject: AdviceSubject
}

/** Shows the command that sets the variables in a text of advice. Renders nothing if their values are not known. */
export function VariableValues({ cluster: name, advice, subject }: VariableValuesProps) {
  const cluster = useCluster(name).data
  const mayReadMembers = useDenialReason('members') === null
  const members = useApiItems('members', mayReadMembers ? { cluster: name } : null).data
  const command = cluster && members && exportVariablesCommand(advice, subject, cluster, members)?.text
  if (!command) return null
  return (
    <div className="mt-2 text-sm">
      {exportVariablesLabel}:
      <div className="maintenance-command">
        <code>{command}</code>
        <CopyButton label="Copy" text={() => command} />
      </div>
    </div>
  )
}
