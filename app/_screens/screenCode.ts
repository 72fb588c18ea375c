import type { ComponentType } from 'react'
import { drawingCode } from '@/app/_charts/drawingCode'
import { LazyCode } from '@/app/_client/lazyCode'
import type { FallbackScreen } from './replacementOf'
import { findScreen, type ScreenPath, type ScreenProps } from './screenPaths'

type ScreenComponent = ComponentType<ScreenProps>
export type ScreenId = ScreenPath | FallbackScreen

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

/** The code of each screen, which is downloaded when it is first needed. */
export const screenCode = Object.fromEntries(
  Object.entries(loaders).map(([path, download]) => [path, new LazyCode(download)]),
) as Readonly<Record<ScreenId, LazyCode<ScreenComponent>>>

/** The other screens lead with a table, which the code that draws charts would delay. */
const leadsWithChart = /^(overview|revisions|metrics|members|workloads\/:.*)$/

/** Starts downloading the code that a screen needs first. */
export function loadScreen(path: ScreenPath): void {
  void screenCode[path].preload()
  if (leadsWithChart.test(path)) void drawingCode.preload()
}

// Start loading the first screen while the layout is still hydrating.
const initialScreen = typeof window === 'undefined' ? null : findScreen(window.location.pathname)
if (initialScreen !== null) loadScreen(initialScreen.path)
// With only one cluster, the landing page shows that cluster's overview, so start loading the overview too.
if (initialScreen?.path === '') loadScreen('overview')
