import type { Caveat, EndpointName, InputOf, ResponseOf } from '../contract'
import { withCaveats } from '../history/common/caveats'
import type { Scope } from '../history/common/scope'
import { type KeyQuery, withSlashFallback } from '../query/common/slashFallback'
import type { WriteScope } from '../query/common/writeScope'
import type { Export } from '../query/restore/exportSource'
import type { SummaryScope } from '../query/summary/happening'

// The server and the CLI share these tables. A handler loads on first use, because loading all of them slows the start.

export type Handlers<Names extends EndpointName, S> = {
  readonly [N in Names]: () => Promise<(scope: S, input: InputOf<N>) => Promise<ResponseOf<N>>>
}

function eitherSlash<I extends KeyQuery, A extends object>(query: (scope: Scope, input: I) => Promise<A>) {
  return (scope: Scope, input: I) => withSlashFallback(scope, input, query)
}

async function silenced<I, A>(query: (scope: SummaryScope, input: I) => Promise<A>) {
  return (await import('./alerts/withSilences')).withSilences(query)
}

/** The endpoints that return JSON. Those that need the HTTP request are in http/rawHandlers.ts. */
export const handlers = {
  health: async () => (await import('../query/service/health')).health,
  clusters: async () => (await import('../query/service/clusters')).listClusters,
  overview: async () => withCaveats((await import('../query/allClusters/overview')).overview),
  summary: async () => withCaveats(await silenced((await import('../query/summary/summary')).summary)),
  recordCosts: async () => (await import('../query/allClusters/storageCosts')).storageCosts,
  allChanges: async () => withCaveats((await import('../query/allClusters/listAllChanges')).listAllChanges),
  searchClusters: async () => withCaveats((await import('../query/allClusters/searchClusters')).searchClusters),
  cluster: async () => (await import('../query/service/clusters')).cluster,
  kubeContexts: async () => (await import('../query/service/clusterLifecycle')).kubeContexts,
  connect: async () => (await import('../query/service/clusterLifecycle')).connect,
  renameCluster: async () => (await import('../query/service/clusterLifecycle')).renameCluster,
  acceptRole: async () => (await import('../query/service/acceptRole')).acceptRole,
  corrections: async () => (await import('./corrections')).corrections,
  previewCorrection: async () => (await import('./corrections')).previewCorrection,
  addCorrection: async () => (await import('./corrections')).addCorrection,
  removeCorrection: async () => (await import('./corrections')).removeCorrection,
  clusterConnection: async () => (await import('../query/service/clusterLifecycle')).clusterConnection,
  disconnectCluster: async () => (await import('../query/service/clusterLifecycle')).disconnectCluster,
  archiveCluster: async () => (await import('../query/service/clusterLifecycle')).archiveCluster,
  deleteCluster: async () => (await import('../query/service/clusterLifecycle')).deleteCluster,
  members: async () => withCaveats((await import('../query/members/members')).members),
  memberStates: async () => withCaveats((await import('../query/members/memberStates')).memberStates),
  leaderChanges: async () => withCaveats((await import('../query/members/leaderChanges')).leaderChanges),
  incidents: async () => withCaveats((await import('../query/incidents/incidents')).incidents),
  addIncidentNote: async () => (await import('../query/incidents/incidents')).addIncidentNote,
  incident: async () => (await import('../query/incidents/incidents')).incident,
  whatChanged: async () => withCaveats((await import('../query/incidents/whatChanged')).whatChanged),
  operations: async () => withCaveats((await import('../query/incidents/operations')).operations),
  backups: async () => (await import('../query/members/backupChecks')).backups,
  reportBackup: async () => (await import('../query/members/backupChecks')).reportBackup,
  restorePreview: async () => withCaveats((await import('../query/recovery/restorePreview')).restorePreview),
  doctor: async () => (await import('../query/doctor/doctor')).doctor,
  recovery: async () => (await import('../query/recovery/recovery')).recovery,
  lostWrites: async () => withCaveats((await import('../query/recovery/lostWrites')).lostWrites),
  leases: async () => (await import('../query/members/liveEtcd')).leases,
  leaseHolders: async () => withCaveats((await import('../query/changes/leaseHolders')).leaseHolders),
  applications: async () => withCaveats((await import('../query/applications/applications')).applications),
  authChanges: async () => withCaveats((await import('../query/members/authChanges')).authChanges),
  etcdUsers: async () => (await import('../query/members/liveEtcd')).etcdUsers,
  kinds: async () => (await import('../query/common/kinds')).kinds,
  metrics: async () => (await import('../query/members/metrics')).metrics,
  series: async () => withCaveats((await import('../query/members/series')).series),
  activity: async () => withCaveats((await import('../query/changes/activity')).activity),
  growth: async () => withCaveats((await import('../query/changes/growth')).growth),
  ledger: async () => withCaveats((await import('../query/record/topWriters')).topWriters),
  search: async () => withCaveats((await import('../query/changes/search')).search),
  changes: async () => eitherSlash(withCaveats((await import('../query/changes/groupedLists')).listChanges)),
  changeTimes: async () => eitherSlash(withCaveats((await import('../query/changes/changeTimes')).changeTimes)),
  keys: async () => eitherSlash(withCaveats((await import('../query/values/keys')).keys)),
  value: async () => eitherSlash(withCaveats((await import('../query/values/value')).value)),
  history: async () => eitherSlash(withCaveats((await import('../query/changes/history')).history)),
  diff: async () => eitherSlash(withCaveats((await import('../query/values/diff')).diff)),
  blame: async () => eitherSlash(withCaveats((await import('../query/values/blame')).blame)),
  compare: async () => eitherSlash(withCaveats((await import('../query/changes/compare')).compare)),
  rollback: async () => (await import('../query/restore/rollback')).rollback,
  deletions: async () => withCaveats((await import('../query/changes/deletions')).deletions),
  fights: async () => withCaveats((await import('../query/changes/managerConflicts')).listManagerConflicts),
  encryption: async () => withCaveats((await import('../query/values/encryption')).encryption),
  apiResources: async () => withCaveats((await import('../query/asOf/apiResources')).apiResources),
  objects: async () => withCaveats((await import('../query/asOf/objects')).objects),
  podConfig: async () => withCaveats((await import('../query/values/podConfig')).podConfig),
  author: async () => (await import('../query/audit/author')).author,
  changeFeed: async () => withCaveats((await import('../query/changes/feed/changeFeed')).changeFeed),
  filterValues: async () => withCaveats((await import('../query/changes/filterValues')).filterValues),
  authors: async () => withCaveats((await import('../query/audit/authors')).authors),
  explain: async () => withCaveats((await import('../query/explain/explain')).explain),
  effects: async () => withCaveats((await import('../query/explain/effects')).effects),
  triage: async () => withCaveats((await import('./triage')).triage),
  problems: async () => withCaveats((await import('../query/problems/problems')).problems),
  requests: async () => withCaveats((await import('../query/audit/requests')).requests),
  clients: async () => withCaveats((await import('../query/audit/requests')).clients),
  logLines: async () => withCaveats((await import('../query/logs/logLines')).logLines),
  logRequests: async () => withCaveats((await import('../query/logs/logRequests')).logRequests),
  logStops: async () => withCaveats((await import('../query/logs/logStops')).logStops),
  logSources: async () => (await import('../query/logs/logSources')).logSources,
  alertCounts: async () => (await import('./alerts/alertCounts')).alertCounts,
  alerts: async () => withCaveats((await import('./alerts/alerts')).alerts),
  alert: async () => (await import('./alerts/alerts')).oneAlert,
  alertHistory: async () => (await import('./alerts/alerts')).alertHistory,
  acknowledgeAlert: async () => (await import('./alerts/alerts')).acknowledgeAlert,
  alertRules: async () => (await import('./alerts/alertRules')).alertRules,
  createAlertRule: async () => (await import('./alerts/alertRules')).createAlertRule,
  backtestAlertRule: async () => withCaveats((await import('./alerts/backtestAlertRule')).backtestAlertRule),
  importAlertRules: async () => (await import('./alerts/ruleCode')).importAlertRules,
  alertRule: async () => (await import('./alerts/alertRules')).alertRule,
  changeAlertRule: async () => (await import('./alerts/alertRules')).changeAlertRule,
  deleteAlertRule: async () => (await import('./alerts/alertRules')).deleteAlertRule,
  changeOperation: async () => withCaveats((await import('../query/operations/changeOperation')).changeOperation),
  releases: async () => withCaveats((await import('../query/delivery/releases')).releases),
  release: async () => withCaveats((await import('../query/delivery/release')).release),
  gitops: async () => (await import('../query/delivery/gitops')).gitops,
  drift: async () => withCaveats((await import('../query/delivery/drift')).drift),
  workloads: async () => withCaveats((await import('../query/workloads/list')).workloads),
  workload: async () => withCaveats((await import('../query/workloads/detail')).workload),
  workloadSummary: async () => withCaveats((await import('../query/workloads/summary')).workloadSummary),
  workloadLanes: async () => withCaveats((await import('../query/workloads/lanes')).workloadLanes),
  silences: async () => (await import('./alerts/silences')).silences,
  createSilence: async () => (await import('./alerts/silences')).createSilence,
  silence: async () => (await import('./alerts/silences')).silence,
  changeSilence: async () => (await import('./alerts/silences')).changeSilence,
  deleteSilence: async () => (await import('./alerts/silences')).deleteSilence,
  channels: async () => (await import('./alerts/channels')).channels,
  createChannel: async () => (await import('./alerts/channels')).createChannel,
  channel: async () => (await import('./alerts/channels')).channel,
  changeChannel: async () => (await import('./alerts/channels')).changeChannel,
  deleteChannel: async () => (await import('./alerts/channels')).deleteChannel,
  testChannel: async () => (await import('./alerts/testChannel')).testChannel,
  progress: async () => (await import('../query/record/progress')).progress,
  verify: async () => (await import('../query/record/verify')).verify,
  retention: async () => (await import('../query/record/retention')).retention,
  setRetention: async () => (await import('../query/record/retention')).setRetention,
  previewRetention: async () => (await import('../query/record/retention')).previewRetention,
  redaction: async () => (await import('../query/record/redaction')).redaction,
  operatorLog: async () => (await import('../query/record/operatorLog')).operatorLog,
  session: async () => (await import('../access/handlers/session')).session,
  users: async () => (await import('../access/handlers/users')).users,
  createUser: async () => (await import('../access/handlers/users')).createUser,
  changeUser: async () => (await import('../access/handlers/users')).changeUser,
  deleteUser: async () => (await import('../access/handlers/users')).deleteUser,
  createUserLink: async () => (await import('../access/handlers/users')).createUserLink,
  endUserSessions: async () => (await import('../access/handlers/users')).endUserSessions,
  tokens: async () => (await import('../access/handlers/tokens')).tokens,
  createToken: async () => (await import('../access/handlers/tokens')).createToken,
  deleteToken: async () => (await import('../access/handlers/tokens')).deleteToken,
  checkConnection: async () => (await import('../query/members/liveEtcd')).checkConnection,
} satisfies Partial<Handlers<EndpointName, WriteScope>>

export type DownloadName = 'export' | 'exportChanges' | 'coverSheet' | 'exportRequests' | 'report' | 'reportOfAll'

type Download<N extends DownloadName> = (
  scope: Scope,
  input: InputOf<N>,
) => Promise<Export<string | Uint8Array> & { caveats: Caveat[] }>

export const downloads: { readonly [N in DownloadName]: Download<N> } = {
  export: async (...args) => withCaveats((await import('../query/evidence/export')).exportKeys)(...args),
  exportChanges: async (...args) =>
    withCaveats((await import('../query/evidence/exportChanges')).exportChanges)(...args),
  coverSheet: async (...args) =>
    withCaveats((await import('../query/report/coverSheet/exportWithCoverSheet')).exportWithCoverSheet)(...args),
  exportRequests: async (...args) =>
    withCaveats((await import('../query/evidence/exportRequests')).exportRequests)(...args),
  report: async (...args) =>
    withCaveats(await silenced((await import('../query/report/downloadReport')).report))(...args),
  reportOfAll: async (...args) =>
    withCaveats(await silenced((await import('../query/report/downloadReport')).reportOfAll))(...args),
}
