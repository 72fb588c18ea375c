'use client'

import { useCluster } from '@/app/_client/queries'
import { useApi } from '@/app/_client/useApi'
import { UnknownCluster } from '@/app/_screens/UnknownCluster'
import { useStorageError } from '@/app/_screens/useStorageError'
import { Headline } from '@/app/_ui/Headline'
import { FailedState, LoadingState } from '@/app/_ui/States'
import { MarksPanel } from '../history/marks/MarksPanel'
import { CostPanel } from './CostPanel'
import { LastRunPanel } from './LastRunPanel'
import { retentionHeadline } from './prepareRetention'
import { RedactionPanel } from './RedactionPanel'
import { RetentionPanel } from './RetentionPanel'
import { UsedSpacePanel } from './UsedSpacePanel'
import './settings.css'

export function SettingsScreen({ cluster: name }: { cluster: string }) {
  const { unknown } = useCluster(name)
  const retention = useApi('retention', { cluster: name })
  const storageError = useStorageError()
  if (unknown) return <UnknownCluster name={name} />
  if (retention.data === undefined) {
    if (!retention.isError) return <LoadingState />
    return <FailedState title="The settings could not be loaded" error={retention.error} onRetry={retention.refetch} />
  }
  const status = retention.data
  const { tone, sentence } = retentionHeadline(status, storageError)
  return (
    <div className="stack">
      <Headline
        tone={tone}
        sentence={sentence}
        reasons={
          storageError ?? 'The current version of a key is never removed. Every removal is logged in the hash chain.'
        }
      />
      <RetentionPanel key={name} cluster={name} retention={status} />
      <LastRunPanel retention={status} />
      <UsedSpacePanel retention={status} />
      <CostPanel cluster={name} />
      <RedactionPanel cluster={name} />
      <MarksPanel cluster={name} />
    </div>
  )
}
