'use client'

import { useCountedAlerts } from '@/app/_client/alertCounts'
import { useDenialReason, useSession } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { useClusterRules } from '@/app/_screens/alerts/rules/useClusterRules'
import type { ScreenPath } from '@/app/_screens/screenPaths'
import { useStorageError } from '@/app/_screens/useStorageError'
import { endpointDenialReason, routes, screenHref } from '@/lib/contract/plain'
import { Tabs } from '../Tabs'
import { type NavSection, needsKubernetes } from './navSections'

interface SectionTabsProps {
  readonly cluster: string
  readonly section: NavSection
  readonly path: ScreenPath
}

/** The tabs of a sidebar entry, in the same position on every screen. */
export function SectionTabs(props: SectionTabsProps) {
  return props.section.id === 'alerts' ? <AlertTabs {...props} /> : <TabRow {...props} counts={{}} />
}

function AlertTabs(props: SectionTabsProps) {
  const silences = useApiItems('silences', {}, { enabled: useDenialReason('silences') === null })
  const firing = useCountedAlerts('firing', props.cluster)
  const isStorageFailing = useStorageError() !== null
  const counts = {
    alerts: firing && firing.length + Number(isStorageFailing),
    'alerts/rules': useClusterRules(props.cluster).rules?.length,
    'alerts/silences': silences.data?.filter(({ state }) => state !== 'expired').length,
    'alerts/channels': useApiItems('channels', {}, { enabled: useDenialReason('channels') === null }).data?.length,
  }
  return <TabRow {...props} counts={counts} />
}

function TabRow({ cluster, section, path, counts }: SectionTabsProps & { counts: Record<string, number | undefined> }) {
  const search = useSharedSearch()
  const user = useSession().data?.user
  const hasKubernetes = useHasKubernetes(cluster)
  const tabs = (section.tabs ?? [])
    .filter(([screen]) => hasKubernetes || !needsKubernetes(screen))
    .filter(([, , endpoint]) => user == null || endpointDenialReason(routes[endpoint], user) === null)
  if (tabs.length < 2) return null
  const chosen = tabs.findLast(([screen]) => `${path}/`.startsWith(`${screen}/`))
  return (
    <div className="place-tabs">
      <Tabs
        label={section.title}
        tabs={tabs.map((tab) => ({
          href: screenHref(cluster, tab[0], {}, search),
          label: tab[1],
          count: counts[tab[0]],
          isChosen: tab === chosen,
        }))}
      />
    </div>
  )
}
