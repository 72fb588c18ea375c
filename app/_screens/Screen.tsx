'use client'

import { Component, type ComponentType, type ReactNode } from 'react'
import { RecordedState } from '@/app/_client/freshness'
import { LazyCode, useLazyCode } from '@/app/_client/lazyCode'
import { useClustersSelector } from '@/app/_client/queries'
import { usePageFailure } from '@/app/_client/usePageFailure'
import { Button } from '@/app/_ui/Button'
import { LoadingState } from '@/app/_ui/States'
import { type FallbackScreen, replacementOf } from './replacementOf'
import { type FoundScreen, findScreen, type ScreenPath, type ScreenProps } from './screenPaths'

type ScreenComponent = ComponentType<ScreenProps>
type ScreenId = ScreenPath | FallbackScreen

const loaders: Readonly<Record<ScreenId, () => Promise<ScreenComponent>>> = {
  '': async () => (await import('./overview/OverviewScreen')).OverviewScreen,
  'all/history': async () => (await import('./history/all/AllHistoryScreen')).AllHistoryScreen,
  overview: async () => (await import('./overview/ClusterOverview')).ClusterOverview,
  incidents: async () => (await import('./incidents/IncidentsScreen')).IncidentsScreen,
  'incidents/:id': async () => (await import('./incidents/IncidentScreen')).IncidentScreen,
  metrics: async () => (await import('./metrics/MetricsScreen')).MetricsScreen,
  members: async () => (await import('./members/MembersScreen')).MembersScreen,
  'members/incidents/:term': async () =>
    (await import('./members/leaderChanges/LeaderChangeScreen')).LeaderChangeScreen,
  'members/log': async () => (await import('./members/log/EtcdLogScreen')).EtcdLogScreen,
  'members/leases': async () => (await import('./members/leases/LeasesScreen')).LeasesScreen,
  'members/leases/:epoch/:revision': async () => (await import('./applications/TakeoverScreen')).TakeoverScreen,
  revisions: async () => (await import('./revisions/RevisionsScreen')).RevisionsScreen,
  workloads: async () => (await import('./workloads/WorkloadsScreen')).WorkloadsScreen,
  'workloads/configuration': async () =>
    (await import('./workloads/configuration/ConfigurationScreen')).ConfigurationScreen,
  'workloads/releases': async () => (await import('./workloads/releases/ReleasesScreen')).ReleasesScreen,
  'workloads/drift': async () => (await import('./workloads/drift/DriftScreen')).DriftScreen,
  'workloads/:kind/:namespace/:name': async () => (await import('./workloads/workload/WorkloadScreen')).WorkloadScreen,
  history: async () => (await import('./history/HistoryScreen')).HistoryScreen,
  'history/object': async () => (await import('./history/object/ObjectScreen')).ObjectScreen,
  'history/operations/:id': async () => (await import('./history/operation/OperationScreen')).OperationScreen,
  'history/requests': async () => (await import('./history/requests/RequestsScreen')).RequestsScreen,
  'history/users': async () => (await import('./history/users/AuthChangesScreen')).AuthChangesScreen,
  keys: async () => (await import('./keys/KeysScreen')).KeysScreen,
  compare: async () => (await import('./compare/CompareScreen')).CompareScreen,
  alerts: async () => (await import('./alerts/AlertsScreen')).AlertsScreen,
  'alerts/firing/:id': async () => (await import('./alerts/AlertScreen')).AlertScreen,
  'alerts/rules': async () => (await import('./alerts/rules/RulesScreen')).RulesScreen,
  'alerts/rules/:id': async () => (await import('./alerts/rules/RuleScreen')).RuleScreen,
  'alerts/silences': async () => (await import('./alerts/silences/SilencesScreen')).SilencesScreen,
  'alerts/channels': async () => (await import('./alerts/channels/ChannelsScreen')).ChannelsScreen,
  'alerts/history': async () => (await import('./alerts/history/AlertHistoryScreen')).AlertHistoryScreen,
  record: async () => (await import('./record/RecordScreen')).RecordScreen,
  settings: async () => (await import('./settings/SettingsScreen')).SettingsScreen,
  'settings/connect': async () => (await import('./settings/connect/ConnectScreen')).ConnectScreen,
  'settings/people': async () => (await import('./settings/people/PeopleScreen')).PeopleScreen,
  'settings/general': async () => (await import('./settings/GeneralScreen')).GeneralScreen,
  'settings/log': async () => (await import('./settings/log/LogScreen')).LogScreen,
  'not-connected': async () => (await import('./settings/connect/NotConnectedScreen')).NotConnectedScreen,
  nodes: async () => (await import('./managed/NodesScreen')).NodesScreen,
  storage: async () => (await import('./managed/StorageScreen')).StorageScreen,
}
const screens = Object.fromEntries(
  Object.entries(loaders).map(([path, download]) => [path, new LazyCode(download)]),
) as Readonly<Record<ScreenId, LazyCode<ScreenComponent>>>

/** Starts downloading a screen's code early, while the data that determines its time range is still loading. */
export const loadScreen = (path: ScreenPath): Promise<boolean> => screens[path].preload()

// Start loading the first screen while the layout is still hydrating.
const initialScreen = typeof window === 'undefined' ? null : findScreen(window.location.pathname)
if (initialScreen !== null) void loadScreen(initialScreen.path)
// With only one cluster, the landing page shows that cluster's overview, so start loading the overview too.
if (initialScreen?.path === '') void loadScreen('overview')

function LazyScreen({ path, ...props }: ScreenProps & { readonly path: ScreenId }) {
  const ScreenComponent = useLazyCode(screens[path])
  return ScreenComponent === undefined ? <LoadingState /> : <ScreenComponent {...props} />
}

/** Renders the screen that matches the URL. An error boundary keeps a failure from affecting the rest of the page. */
export function Screen({ found }: { found: FoundScreen }) {
  const { path, cluster } = useClustersSelector((clusters) => replacementOf(found, clusters)) ?? found
  const screenKey = [path, cluster, ...found.parts].join('/')
  const screen = <LazyScreen path={path} cluster={cluster ?? ''} parts={found.parts} />
  return (
    <ErrorBoundary key={screenKey}>
      {path.startsWith('workloads') ? <RecordedState cluster={cluster ?? ''}>{screen}</RecordedState> : screen}
    </ErrorBoundary>
  )
}

class ErrorBoundary extends Component<{ readonly children: ReactNode }, { readonly error: unknown }> {
  override state = { error: null }
  static getDerivedStateFromError(error: unknown) {
    return { error }
  }
  override render() {
    const { error } = this.state
    return error === null ? this.props.children : <ScreenError error={error} />
  }
}

/** Shown when a screen throws while rendering or fails to load, for example while the server is unreachable. */
function ScreenError({ error }: { error: unknown }) {
  const { title, detail, action } = usePageFailure(error)
  const reload = () => window.location.reload()
  return (
    <section className="panel state" role="alert">
      <p>
        <b>{title}</b>
      </p>
      {detail !== undefined && <p className="mid">{detail}</p>}
      <Button onClick={reload}>{action}</Button>
    </section>
  )
}
