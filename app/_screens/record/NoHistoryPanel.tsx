'use client'

import { goTo } from '@/app/_client/navigation'
import { useDenialReason } from '@/app/_client/session'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState } from '@/app/_ui/States'
import type { Cluster } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'

/** Shown for a cluster without history. Gives the error, if any, and links to the connection test. */
export function NoHistoryPanel({ cluster }: { cluster: Cluster }) {
  const mayTestConnection = useDenialReason('checkConnection') === null
  return (
    <Panel title="What is recorded">
      <EmptyState
        title="Nothing is stored yet"
        action={
          mayTestConnection
            ? { label: 'Test the connection', onAct: () => goTo(screenHref(cluster.name, 'settings/connect')) }
            : undefined
        }
      >
        {cluster.error ?? 'Recording starts when the cluster first responds.'}
      </EmptyState>
    </Panel>
  )
}
