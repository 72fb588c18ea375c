'use client'

import { someAlerts, useAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { useStorageError } from '@/app/_screens/useStorageError'
import { LinkButton } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { isNotice, screenHref } from '@/lib/contract/plain'
import { unsuppressed } from '@/lib/format/severity'
import { FiringPanel } from './FiringPanel'
import { NoticesPanel } from './NoticesPanel'
import { PendingPanel } from './PendingPanel'
import { alertsSummary, sortAlerts, withSimilar } from './prepareAlerts'
import { ResolvedPanel } from './ResolvedPanel'
import './alerts.css'

/** Lists the firing alerts and notices, grouped by rule, next to the pending and resolved alerts. */
export function AlertsScreen({ cluster }: Pick<ScreenProps, 'cluster'>) {
  const { nowMs } = useRange()
  const firing = useAlerts(someAlerts(cluster, 'firing'))
  const pending = useAlerts(someAlerts(cluster, 'pending'))
  const silences = useApiItems('silences', {})
  const channels = useApiItems('channels', {})
  const mayAddChannel = useDenialReason('createChannel') === null
  const storageError = useStorageError()
  const alerts = sortAlerts(firing.data?.items ?? [])
  const pendingAlerts = unsuppressed(pending.data?.items ?? [])
  const summary = alertsSummary({
    cluster,
    firing: withSimilar(alerts),
    pending: withSimilar(pendingAlerts).length,
    silences: silences.data ?? [],
    channels: channels.data,
    nowMs,
  })
  const addChannel =
    mayAddChannel && channels.data?.length === 0 ? (
      <LinkButton href={screenHref(cluster, 'alerts/channels', { channel: 'new' })}>Add a channel</LinkButton>
    ) : undefined
  return (
    <div className="stack">
      {storageError === null ? (
        <Headline {...(firing.data === undefined ? { sentence: 'Alerts' } : summary)} actions={addChannel} />
      ) : (
        <Headline
          tone="critical"
          sentence="etcdscope cannot write to its database, so these alerts may be out of date"
          reasons={storageError}
        />
      )}
      <div className="alerts-grid">
        <div className="stack">
          <FiringPanel
            query={firing}
            alerts={alerts.filter((alert) => !isNotice(alert))}
            isStorageFailing={storageError !== null}
          />
          <NoticesPanel notices={alerts.filter(isNotice)} />
        </div>
        {/* Render both panels after the pending alerts have loaded, so that the lower one does not jump. */}
        {!pending.isPending && (
          <div className="stack">
            <PendingPanel alerts={pendingAlerts} />
            <ResolvedPanel cluster={cluster} />
          </div>
        )}
      </div>
    </div>
  )
}
