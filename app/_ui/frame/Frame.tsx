'use client'

import dynamic from 'next/dynamic'
import { usePathname } from 'next/navigation'
import { type ReactNode, useEffect, useMemo, useState, useSyncExternalStore } from 'react'
import { flushSync } from 'react-dom'
import { ChartScope } from '@/app/_charts/ChartScope'
import { CursorProvider } from '@/app/_charts/cursor'
import { leaderMarks, operationMarks } from '@/app/_charts/prepareMarks'
import { CaveatScope } from '@/app/_client/caveats'
import { useRefetchOnFreshness } from '@/app/_client/freshness'
import { useHasIncidents } from '@/app/_client/incidentQueries'
import { useConnectivity } from '@/app/_client/live/connectivity'
import { followLinks } from '@/app/_client/navigation'
import { useClustersSelector, useDemoStep, useLeaderChanges, useOnlyCluster } from '@/app/_client/queries'
import { RangeProvider, useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import { useTimeZone } from '@/app/_client/useTimeZone'
import { Screen } from '@/app/_screens/Screen'
import { type FoundScreen, findScreen, rangeFitOf, shownScreen } from '@/app/_screens/screenPaths'
import { LoadingState, UnknownState } from '../States'
import { CommandPalette } from './CommandPalette'
import { ConfigurationNote } from './ConfigurationNote'
import { DemoStarting } from './DemoStarting'
import { Header } from './Header'
import { IdleCodeLoader } from './IdleCodeLoader'
import { adaptTitle, hasRange, type NavSection, sectionOfScreen } from './navSections'
import { OfflineBanner } from './OfflineBanner'
import { ProgressNote } from './ProgressNote'
import { RefusedRangeNote } from './RefusedRangeNote'
import { ScreenCaveats } from './ScreenCaveats'
import { SectionTabs } from './SectionTabs'
import { Sidebar } from './Sidebar'
import { Tour } from './Tour'
import { UndecidedRetentionNote } from './UndecidedRetentionNote'
import { UpgradeNote } from './UpgradeNote'
import { usePrefetch } from './usePrefetch'

const ShortcutsDialog = dynamic(async () => (await import('./ShortcutsDialog')).ShortcutsDialog, { ssr: false })

/** Screens with many charts advance their clock less often. */
const minTickMs: Readonly<Record<string, number>> = { overview: 5_000, members: 5_000, metrics: 10_000 }

const mainList = 'main :is([role=grid], [role=tree], [role=treegrid], .problems a)'

function focusFirst(selector: string): boolean {
  const element = document.querySelector<HTMLElement>(selector)
  element?.focus()
  return element !== null
}

const subscribeToNothing = () => () => undefined

/**
 * The server renders only an outline. The first responses arrive before hydration, so the frame would not match HTML that
 * was rendered without them.
 */
export function Frame() {
  const isInBrowser = useSyncExternalStore(
    subscribeToNothing,
    () => true,
    () => false,
  )
  const isScreen = findScreen(usePathname()) !== null
  if (isInBrowser) return <FilledFrame />
  if (!isScreen) return null
  return (
    <div className="app">
      <div className="rail" />
      <div className="app-body">
        {/* The spaces make the browser load both fonts. */}
        <div className="header">
          &nbsp;<span className="mono">&nbsp;</span>
        </div>
      </div>
    </div>
  )
}

/** The sidebar and header around every screen. All charts inside share one range and one cursor. */
function FilledFrame() {
  const pathname = usePathname()
  const only = useOnlyCluster()
  const landing = pathname === '/' ? only : null
  const found = useMemo(() => shownScreen(pathname, landing), [pathname, landing])
  const cluster = found?.cluster ?? null
  const hasKubernetes = useHasKubernetes(cluster)
  const isManaged = useIsManaged(cluster)
  const section = useMemo(() => {
    const own = sectionOfScreen(found)
    return own && adaptTitle(own, hasKubernetes, isManaged)
  }, [found, hasKubernetes, isManaged])
  const { asOfMs } = useConnectivity()
  const [isSearchOpen, setSearchOpen] = useState(false)
  const [showsShortcuts, setShowsShortcuts] = useState(false)
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select') !== null
      if (event.key === '?' && !isTyping) setShowsShortcuts(true)
      const hasModifier = event.ctrlKey || event.metaKey
      const isSlash = event.key === '/' && !isTyping && !hasModifier
      if (!isSlash && !(hasModifier && event.key.toLowerCase() === 'k')) return
      event.preventDefault()
      if (isSlash && focusFirst('main search input')) return
      // Render the dialog synchronously, so that its input has the focus before the next keystroke.
      flushSync(() => setSearchOpen((open) => !open))
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [])
  useEffect(followLinks, [])
  usePrefetch(found)
  // The server renders its own 404 page for an unknown path.
  if (found === null) return null
  return (
    <RangeProvider cluster={cluster} fits={rangeFitOf(found.path)} minTickMs={minTickMs[found.path] ?? 2_000}>
      <IdleCodeLoader />
      <CursorProvider>
        {/* biome-ignore lint/a11y/useValidAnchor: the link works by itself on a screen without a list */}
        <a className="skip" href="#main" onClick={(event) => focusFirst(mainList) && event.preventDefault()}>
          Skip to content
        </a>
        <div className="app" data-old={asOfMs !== null}>
          <nav className="rail" aria-label="Main">
            <Sidebar cluster={cluster} section={section} />
          </nav>
          <div className="app-body">
            <PageScope cluster={cluster} path={found.path}>
              <Header
                title={section?.title ?? 'Not found'}
                cluster={cluster}
                section={section}
                hasRange={hasRange(found.path)}
                onFind={() => setSearchOpen(true)}
              />
              <Title cluster={cluster} section={section} />
              <OfflineBanner />
              <UpgradeNote />
              <ConfigurationNote />
              <UndecidedRetentionNote />
              <RefusedRangeNote />
              {cluster !== null && <ProgressNote cluster={cluster} />}
              <main id="main" tabIndex={-1}>
                {landing === undefined ? <LoadingState /> : <Content found={found} section={section} />}
              </main>
            </PageScope>
          </div>
        </div>
        <CommandPalette open={isSearchOpen} onOpenChange={setSearchOpen} cluster={cluster} />
        {showsShortcuts && <ShortcutsDialog onClose={() => setShowsShortcuts(false)} />}
      </CursorProvider>
    </RangeProvider>
  )
}

function Content({ found, section }: { found: FoundScreen; section: NavSection | null }) {
  const { cluster, path } = found
  const { isSettled } = useRange()
  const zone = useTimeZone()
  const isKnown = useClustersSelector((clusters) => clusters.some(({ name }) => name === cluster))
  const demoStep = useDemoStep()
  useRefetchOnFreshness(cluster)
  if (demoStep !== undefined) return <DemoStarting step={demoStep} />
  if (cluster !== null && isKnown === false) {
    return (
      <UnknownState title={`No cluster is named ${cluster}`}>Choose a cluster at the top of the sidebar.</UnknownState>
    )
  }
  return (
    <>
      {cluster !== null && section !== null && <SectionTabs cluster={cluster} section={section} path={path} />}
      {isSettled ? (
        // Changing the key re-renders all timestamps in the new zone.
        <CaveatScope key={zone}>
          <Tour cluster={cluster} />
          <ScreenCaveats found={found} />
          <Screen found={found} />
        </CaveatScope>
      ) : (
        <LoadingState />
      )}
    </>
  )
}

function Title({ cluster, section }: { cluster: string | null; section: NavSection | null }) {
  const parts = [section?.title ?? 'Not found', cluster, 'etcdscope'].filter((part) => part !== null)
  return <title>{parts.join(' · ')}</title>
}

/**
 * The screens that mark maintenance operations, such as compactions. Only screens that chart members do, because
 * detecting the operations reads many metrics.
 */
const screensWithOperations = /^(overview|incidents\/:id|members|members\/incidents\/:term|metrics)?$/

/** Marks the leader changes and operations on every chart of the page. */
function PageScope({ cluster, path, children }: { cluster: string | null; path: string; children: ReactNode }) {
  const { params, isSettled } = useRange()
  const zone = useTimeZone()
  const enabled = useDenialReason('leaderChanges') === null && isSettled && cluster !== null
  const changes = useLeaderChanges(cluster ?? '', params, { enabled }).data
  const hasOperations = useHasIncidents(cluster) && screensWithOperations.test(path)
  const { data } = useApiItems('operations', hasOperations && isSettled ? { cluster: cluster ?? '', ...params } : null)
  const operations = hasOperations ? data : undefined
  const marks = useMemo(
    () => [...leaderMarks(changes ?? []), ...operationMarks(operations ?? [])],
    [changes, operations, zone],
  )
  return (
    <ChartScope cluster={cluster} marks={marks}>
      {children}
    </ChartScope>
  )
}
