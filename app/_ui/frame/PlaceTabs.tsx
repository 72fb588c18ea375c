'use client'

import { useChannels, useFiringAlerts, useSilences } from '@/app/_client/queries'
import { useDenialReason, useSession } from '@/app/_client/session'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { useClusterRules } from '@/app/_screens/alerts/rules/useClusterRules'
import type { ScreenPath } from '@/app/_screens/screenPaths'
import { endpointDenialReason, routes, screenHref } from '@/lib/contract/plain'
import { Tabs } from '../Tabs'
import { needsKubernetes, type Place } from './places'

interface PlaceTabsProps {
  readonly cluster: string
  readonly place: Place
  readonly path: ScreenPath
}

/** The tabs of a sidebar entry, in the same position on every screen. */
export function PlaceTabs(props: PlaceTabsProps) {
  return props.place.id === 'alerts' ? <AlertTabs {...props} /> : <TabRow {...props} counts={{}} />
}

function AlertTabs(props: PlaceTabsProps) {
  const silences = useSilences({ enabled: useDenialReason('silences') === null })
  const counts = {
    alerts: useFiringAlerts(props.cluster).data?.items.length,
    'alerts/rules': useClusterRules(props.cluster).rules?.length,
    'alerts/silences': silences.data?.filter(({ state }) => state !== 'expired').length,
    'alerts/channels': useChannels({ enabled: useDenialReason('channels') === null }).data?.length,
  }
  return <TabRow {...props} counts={counts} />
}

function TabRow({ cluster, place, path, counts }: PlaceTabsProps & { counts: Record<string, number | undefined> }) {
  const search = useSharedSearch()
  const user = useSession().data?.user
  const hasKubernetes = useHasKubernetes(cluster)
  const tabs = (place.tabs ?? [])
    .filter(([screen]) => hasKubernetes || !needsKubernetes(screen))
    .filter(([, , asks]) => user == null || endpointDenialReason(routes[asks], user) === null)
  if (tabs.length < 2) return null
  const chosen = tabs.findLast(([screen]) => `${path}/`.startsWith(`${screen}/`))
  return (
    <div className="place-tabs">
      <Tabs
        label={place.title}
        tabs={tabs.map((tab) => ({
          href: screenHref(cluster, tab[0], {}, search),
          words: tab[1],
          count: counts[tab[0]],
          isChosen: tab === chosen,
        }))}
      />
    </div>
  )
}
