'use client'

import { useConnectivity } from '@/app/_client/live/connectivity'
import { goTo } from '@/app/_client/navigation'
import { useClustersSelector } from '@/app/_client/queries'
import { useSession } from '@/app/_client/session'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { useStorageError } from '@/app/_screens/useStorageError'
import type { Cluster } from '@/lib/contract'
import { Icon } from '../Icon'
import { Menu, MenuItem, MenuLabel } from '../Menu'
import { StatusMark } from '../StatusMark'
import { ClusterSwitcher } from './ClusterSwitcher'
import { type NavSection, sectionPath, visibleSections } from './navSections'
import { recordingStatus } from './recordingStatus'
import { SessionMenu } from './SessionMenu'
import { AlertCount, AllWorkloadsCount, IncidentCount, MemberCount, WorkloadCount } from './SidebarCounts'
import { ThemeToggle } from './ThemeToggle'
import { useScreenHasLoaded } from './useScreenHasLoaded'

/** The contents of the sidebar. Below 640 px, they are shown in a drawer. */
export function Sidebar({
  cluster,
  section,
  onGo,
}: {
  cluster: string | null
  section: NavSection | null
  onGo?: () => void
}) {
  const search = useSharedSearch()
  const clusters = useClustersSelector(namesOf)
  const user = useSession().data?.user
  // If no cluster is selected and only one exists, links go to that one. If several exist, a menu offers them.
  const target = cluster ?? (clusters?.length === 1 ? (clusters[0] ?? null) : null)
  const hasKubernetes = useHasKubernetes(target)
  const showsCounts = useScreenHasLoaded()
  const isManaged = useIsManaged(target)
  return (
    <>
      <ClusterSwitcher cluster={cluster} section={section} />
      <div className="rail-places">
        {visibleSections(user, hasKubernetes, isManaged).map((one) => {
          const content = (
            <>
              <Icon name={one.icon} />
              <span>{one.title}</span>
              {showsCounts &&
                one.id === 'workloads' &&
                (cluster === null ? <AllWorkloadsCount /> : <WorkloadCount cluster={cluster} />)}
              {one.id === 'members' && <MemberCount cluster={target} />}
              {showsCounts && one.id === 'incidents' && target !== null && <IncidentCount cluster={target} />}
              {showsCounts && one.id === 'alerts' && <AlertCount cluster={target} />}
            </>
          )
          if (target === null && one.id !== 'overview') {
            return clusters === undefined || clusters.length === 0 ? null : (
              <Menu
                key={one.id}
                label={one.title}
                align="start"
                trigger={
                  <button type="button" title={`${one.title}: choose a cluster`}>
                    {content}
                  </button>
                }
              >
                <MenuLabel>Cluster</MenuLabel>
                {one.allClustersPath !== undefined && (
                  <MenuItem
                    onSelect={() => {
                      onGo?.()
                      goTo(`${one.allClustersPath}${search}`)
                    }}
                  >
                    All clusters
                  </MenuItem>
                )}
                {clusters.map((name) => (
                  <MenuItem
                    key={name}
                    onSelect={() => {
                      onGo?.()
                      goTo(`${sectionPath(one, name)}${search}`)
                    }}
                  >
                    {name}
                  </MenuItem>
                ))}
              </Menu>
            )
          }
          return (
            <a
              key={one.id}
              href={`${sectionPath(one, target)}${search}`}
              aria-current={one.id === section?.id ? 'page' : undefined}
              title={one.title}
              {...(onGo !== undefined && { onClick: onGo })}
            >
              {content}
            </a>
          )
        })}
      </div>
      <div className="rail-foot">
        <Recorder cluster={cluster} />
        <SessionMenu />
        <ThemeToggle />
      </div>
    </>
  )
}

const namesOf = (clusters: readonly Cluster[]) => clusters.map(({ name }) => name)

const offlineStatus = { tone: 'critical', title: 'Not connected', detail: 'etcdscope is not responding' } as const
const signedOutStatus = { tone: 'warn', title: 'Not connected', detail: 'a sign-in is needed' } as const
const storageStatus = { tone: 'critical', title: 'Not recording', detail: 'storage is failing' } as const
const loadingStatus = { tone: 'unknown', title: 'Collector', detail: 'loading' } as const

function Recorder({ cluster }: { readonly cluster: string | null }) {
  const { asOfMs, needsSignIn } = useConnectivity()
  const found = useClustersSelector((clusters) => recordingStatus(clusters, cluster))
  const lostStatus = needsSignIn ? signedOutStatus : offlineStatus
  const isStorageFailing = useStorageError(found?.tone === 'warn' || found?.tone === 'critical') !== null
  const status = asOfMs !== null ? lostStatus : isStorageFailing ? storageStatus : (found ?? loadingStatus)
  return (
    <div className="recorder" title={`${status.title}: ${status.detail}`}>
      <StatusMark tone={status.tone} />
      <span>
        <b>{status.title}</b>
        <small>{status.detail}</small>
      </span>
    </div>
  )
}
