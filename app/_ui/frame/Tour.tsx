'use client'

import dynamic from 'next/dynamic'
import { useDenialReason } from '@/app/_client/session'
import { useUrlParam } from '@/app/_client/useUrlState'
import { screenHref } from '@/lib/contract/plain'

const TourStop = dynamic(async () => (await import('./TourStop')).TourStop, { ssr: false })

const ContextPicker = dynamic(async () => (await import('./ContextPicker')).ContextPicker, { ssr: false })

/** Shows the tour stop that the `tour` URL parameter names, above the screen. */
export function Tour({ cluster }: { cluster: string | null }) {
  const [at, setAt] = useUrlParam('tour')
  return at === null || cluster === null ? null : (
    <TourStop cluster={cluster} at={at} onEnd={() => setAt(null, 'replace')} />
  )
}

export function DemoBanner({ cluster }: { cluster: string }) {
  return (
    <aside className="demo-banner" aria-label="Demo">
      <span>
        <b>{cluster}</b> is a sample cluster. Its data is generated, including the history from before it started.
      </span>
      {useDenialReason('checkConnection') === null && (
        <a href={screenHref(cluster, 'settings/connect')}>Connect your own cluster</a>
      )}
      <a href={screenHref(cluster, 'revisions', { tour: 'revision' })}>Take the tour</a>
      <ContextPicker />
    </aside>
  )
}
