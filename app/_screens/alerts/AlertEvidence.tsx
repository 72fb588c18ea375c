'use client'

import { useMembers } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import type { Alert, AlertRule } from '@/lib/contract'
import { GrowthPanel } from '../GrowthPanel'
import { AdvicePanel } from '../members/AdvicePanel'
import { RecoveryPanel } from '../members/RecoveryPanel'
import { AlertLeaderChanges } from './AlertLeaderChanges'
import { ChangedBefore } from './ChangedBefore'

/** The window to use if the alert's rule is unknown, for example because it has been deleted. */
const FALLBACK_WINDOW_MS = 3_600_000

/** Shows possible causes of the alert, by the rule's topic: key changes, leader changes, growth or maintenance. */
export function AlertEvidence({ alert, rule }: { alert: Alert; rule: AlertRule | undefined }) {
  const maySeeMembers = useDenialReason('members') === null
  const topic = rule?.topic ?? (alert.leaderChangeTerm === null ? 'keys' : 'leadership')
  if (topic === 'keys') return <ChangedBefore alert={alert} />
  if (!maySeeMembers) return null
  if (topic === 'leadership')
    return <AlertLeaderChanges alert={alert} windowMs={rule?.windowMs ?? FALLBACK_WINDOW_MS} />
  return (
    <>
      {topic === 'database' && <GrowthPanel cluster={alert.cluster} rows={5} />}
      {(topic === 'database' || topic === 'members') && <Maintenance cluster={alert.cluster} />}
    </>
  )
}

function Maintenance({ cluster }: { cluster: string }) {
  const members = useMembers(cluster).data
  if (members === undefined) return null
  return (
    <>
      <RecoveryPanel cluster={cluster} />
      <AdvicePanel cluster={cluster} members={members} />
    </>
  )
}
