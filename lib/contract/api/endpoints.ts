import { z } from 'zod'
import {
  apiToken,
  createdToken,
  createdUser,
  linkInput,
  ownerLinkInput,
  ownerLinkResponse,
  passwordInput,
  providerQuery,
  sessionResponse,
  signInInput,
  tokenInput,
  user,
  userInput,
  userLink,
} from '../access/access'
import { operatorLogQuery, operatorLogResponse } from '../access/operatorLog'
import {
  acknowledgeInput,
  alert,
  alertCountsResponse,
  alertEvent,
  alertHistoryQuery,
  alertsQuery,
} from '../alerts/alert'
import {
  alertRule,
  alertRulesQuery,
  backtestInput,
  backtestResponse,
  ruleCodeInput,
  ruleCodeResponse,
} from '../alerts/alertRule'
import { channel, channelInput, channelTestResponse, ruleWithChannels } from '../alerts/channel'
import { silence, silenceInput, silencesQuery } from '../alerts/silence'
import { applicationsResponse } from '../applications/application'
import {
  allChangesQuery,
  allChangesResponse,
  overviewQuery,
  overviewResponse,
  searchClustersQuery,
  searchClustersResponse,
  storageCost,
  storageCostsQuery,
} from '../clusters/allClusters'
import { authChangesQuery, authChangesResponse } from '../clusters/authChanges'
import { backupReport, backupsResponse, restorePreview, restorePreviewQuery } from '../clusters/backup'
import { cluster, health } from '../clusters/cluster'
import { correction, correctionPreview, correctionsResponse } from '../clusters/corrections'
import { demoSteps } from '../clusters/demoSteps'
import { doctorReport } from '../clusters/doctor'
import {
  logLinesQuery,
  logLinesResponse,
  logRangeQuery,
  logRequestsResponse,
  logSourcesResponse,
  logStopsResponse,
  sendLogsQuery,
  sendLogsResponse,
} from '../clusters/etcdLog'
import {
  incidentDetail,
  incidentNoteInput,
  incidentSubject,
  incidentsResponse,
  operationsResponse,
  whatChangedResponse,
} from '../clusters/incidentRecord'
import { clusterChanged, configurationResponse, deleteClusterQuery, renameClusterInput } from '../clusters/lifecycle'
import {
  clusterConnection,
  connectInput,
  connectionInput,
  connectionResponse,
  connectResponse,
  etcdLeasesResponse,
  etcdUsersResponse,
  kubeContextsResponse,
} from '../clusters/liveEtcd'
import { leaderChange, member, memberState } from '../clusters/member'
import { lostWrites, lostWritesQuery, recoveryPlan, recoveryQuery } from '../clusters/recovery'
import {
  activityQuery,
  growthQuery,
  growthResponse,
  metric,
  seriesQuery,
  seriesResponse,
  topWritersQuery,
  topWritersResponse,
} from '../clusters/series'
import { summaryQuery, summaryResponse } from '../clusters/summary'
import { triageQuery, triageResponse } from '../clusters/triage'
import { blameQuery, blameResponse } from '../history/blame'
import {
  authorsQuery,
  authorsResponse,
  changesQuery,
  changesResponse,
  changeTimesResponse,
  diffQuery,
  diffResponse,
  exportChangesQuery,
  filterValuesQuery,
  filterValuesResponse,
  historyQuery,
  historyResponse,
  keysQuery,
  keysResponse,
  progressQuery,
  progressResponse,
  searchParams,
  skipParams,
  valueQuery,
  valueResponse,
  verifyQuery,
  verifyResponse,
} from '../history/change'
import { changeFeedInput, changeFeedResponse } from '../history/changeFeed'
import { compareQuery, compareResponse, exportQuery } from '../history/compare'
import { groupingParams } from '../history/grouping'
import { changeOperationQuery, changeOperationResponse } from '../history/operation'
import { redactionResponse } from '../history/redaction'
import { aboutResponse, retentionPolicy, retentionPreview, retentionResponse } from '../history/retention'
import { rollbackQuery, rollbackResponse } from '../history/rollback'
import { searchQuery, searchResponse } from '../history/search'
import {
  auditEventsQuery,
  auditEventsResponse,
  authorQuery,
  authorResponse,
  clientsQuery,
  clientsResponse,
  exportRequestsQuery,
  requestsQuery,
  requestsResponse,
} from '../kubernetes/audit'
import { pendingDeletion } from '../kubernetes/deletion'
import { gitopsQuery, gitopsResponse, releaseQuery, releaseResponse, releasesResponse } from '../kubernetes/delivery'
import { driftQuery, driftResponse } from '../kubernetes/drift'
import { encryptionResponse } from '../kubernetes/encryption'
import { effectsQuery, effectsResponse, explainQuery, explainResponse } from '../kubernetes/explanation'
import { kindItem } from '../kubernetes/kind'
import { leaseHoldersResponse } from '../kubernetes/leaseHolder'
import { managerConflictsQuery, managerConflictsResponse } from '../kubernetes/managerConflict'
import { apiResourcesQuery, apiResourcesResponse, objectsQuery, objectsResponse } from '../kubernetes/pastApi'
import { podConfigQuery, podConfigResponse } from '../kubernetes/podConfig'
import { problemsQuery, problemsResponse } from '../kubernetes/problem'
import {
  workloadParams,
  workloadQuery,
  workloadResponse,
  workloadSummaryQuery,
  workloadSummaryResponse,
  workloadsQuery,
  workloadsResponse,
} from '../kubernetes/workload'
import { workloadLanesQuery, workloadLanesResponse } from '../kubernetes/workloadLanes'
import { caveats } from './caveats'
import { clusterName, durationParam, instantParam, pageOf } from './common'
import { type Route, routes } from './routes'
import { streamQuery } from './stream'

/**
 * An API route with its request and response schemas. Route handlers parse requests with it, and the OpenAPI document
 * is generated from it.
 */
export interface ApiEndpoint<
  P extends z.ZodObject = z.ZodObject,
  Q extends z.ZodObject = z.ZodObject,
  A = z.ZodType,
  B extends z.ZodType | undefined = z.ZodType | undefined,
> extends Route {
  readonly summary: string
  readonly params: P
  readonly query: Q
  /** The JSON request body of a POST or PUT. */
  readonly body?: B
  /** The schema of the JSON response. Null if the response is not JSON. */
  readonly response: A
  readonly produces: string
  /** The pool that limits how many of these slow requests run at once. See lib/http/limits.ts. */
  readonly slotPool?: 'costly' | 'stream'
}

const none = z.object({})
const clusterParams = z.object({ cluster: clusterName })
const range = { from: instantParam.default('-24h'), to: instantParam.default('now') }
const json = { query: none, produces: 'application/json' } as const

function jsonEndpoint<Q extends z.ZodObject, A extends z.ZodType>(
  route: Route,
  summary: string,
  query: Q,
  response: A,
): ApiEndpoint<typeof none, Q, A> {
  return { ...route, summary, params: none, query, response, produces: 'application/json' }
}

function clusterEndpoint<Q extends z.ZodObject, A extends z.ZodType>(
  route: Route,
  summary: string,
  query: Q,
  response: A,
): ApiEndpoint<typeof clusterParams, Q, A> {
  return { ...route, summary, params: clusterParams, query, response, produces: 'application/json' }
}

/** An endpoint for the item that its path parameters identify. */
function itemEndpoint<P extends z.ZodObject, A extends z.ZodType>(
  route: Route,
  summary: string,
  params: P,
  response: A,
) {
  return { ...route, ...json, summary, params, response } as const
}

function bodyEndpoint<P extends z.ZodObject, B extends z.ZodType, A extends z.ZodType>(
  route: Route,
  summary: string,
  params: P,
  body: B,
  response: A,
) {
  return { ...route, ...json, summary, params, body, response } as const
}

/** An answer from the recorded history says what it lacks. */
function readsHistory<const E extends { readonly response: z.ZodObject }>(endpoint: E) {
  const shape: E['response']['shape'] = endpoint.response.shape
  const rest: Omit<E, 'response'> = endpoint
  return { ...rest, response: z.object({ ...shape, caveats }) }
}

function textEndpoint(
  route: Route,
  summary: string,
  produces = 'text/plain',
): ApiEndpoint<typeof none, typeof none, null> {
  return { ...route, summary, params: none, query: none, response: null, produces }
}

const alertParams = z.object({ id: z.string().min(1).max(200) })
const ruleParams = z.object({ id: z.string().min(1).max(200).describe('Rule ID or name.') })
const silenceParams = z.object({ id: z.string().min(1).max(100) })
const userParams = z.object({ id: z.string().min(1).max(100) })
const tokenParams = z.object({ id: z.string().min(1).max(100) })
const channelParams = z.object({ id: z.string().min(1).max(200) })
const done = z.object({ done: z.literal(true) })

export const leaderChangesQuery = z.object({
  ...range,
  limit: z.coerce.number().int().min(1).optional().describe('Returns only this many of the newest changes.'),
})
export const memberStatesQuery = z.object(range)

export const endpoints = {
  livez: textEndpoint(routes.livez, 'Check that the process is alive'),
  readyz: textEndpoint(routes.readyz, 'Check that the database is open and migrated'),
  exposition: textEndpoint(
    routes.exposition,
    'Get cluster and etcdscope metrics in the Prometheus format',

    'text/plain; version=0.0.4',
  ),
  openapi: jsonEndpoint(routes.openapi, 'Get the OpenAPI document', none, z.record(z.string(), z.unknown())),
  health: jsonEndpoint(routes.health, 'Get the state of the database and all collectors', none, health),
  stream: {
    ...routes.stream,
    slotPool: 'stream',
    summary: 'Stream change notifications as server-sent events',
    params: none,
    query: streamQuery.extend({
      lastEventId: z
        .string()
        .max(40)
        .optional()
        .describe('Alternative to the Last-Event-ID header, for clients that cannot set it.'),
    }),
    response: null,
    produces: 'text/event-stream',
  },
  clusters: jsonEndpoint(
    routes.clusters,
    'List clusters',
    none,
    pageOf(cluster).extend({
      demoStarting: z
        .literal(true)
        .optional()
        .describe('Set while the demo generates its history. The demo is listed afterwards.'),
      demoStep: z.enum(demoSteps).optional().describe('The running step, while `demoStarting` is set.'),
    }),
  ),
  overview: readsHistory(
    jsonEndpoint(
      routes.overview,
      'Summarize leader changes, workloads and write rates across clusters',
      overviewQuery,
      overviewResponse,
    ),
  ),
  summary: readsHistory(
    jsonEndpoint(routes.summary, 'Tell what happened in a time range across clusters', summaryQuery, summaryResponse),
  ),
  reportOfAll: {
    ...routes.reportOfAll,
    slotPool: 'costly',
    summary: 'Download the summary of a time range across clusters as Markdown, without stored values',
    params: none,
    query: summaryQuery.omit({ limit: true }),
    response: null,
    produces: 'text/markdown',
  },
  recordCosts: {
    ...jsonEndpoint(
      routes.recordCosts,
      'Estimate daily database growth by cluster and resource',
      storageCostsQuery,
      pageOf(storageCost),
    ),
    slotPool: 'costly',
  },
  allChanges: readsHistory(
    jsonEndpoint(
      routes.allChanges,
      'List changes across clusters, newest first',
      allChangesQuery.extend({ ...groupingParams, ...searchParams, ...skipParams }),
      allChangesResponse,
    ),
  ),
  searchClusters: readsHistory(
    jsonEndpoint(
      routes.searchClusters,
      'Search objects, workloads, revisions and leader changes across clusters',
      searchClustersQuery,
      searchClustersResponse,
    ),
  ),
  cluster: clusterEndpoint(routes.cluster, 'Get a cluster', none, cluster),
  renameCluster: {
    ...clusterEndpoint(routes.renameCluster, 'Rename a cluster and keep its history', none, clusterChanged),
    body: renameClusterInput,
  },
  acceptRole: clusterEndpoint(
    routes.acceptRole,
    'Accept that recorded resources have become forbidden',
    none,
    clusterChanged,
  ),
  corrections: clusterEndpoint(routes.corrections, 'List the marked authors and prefixes', none, correctionsResponse),
  previewCorrection: clusterEndpoint(
    routes.previewCorrection,
    'Get what adding or removing a mark would change',
    z.object(correction.shape),
    correctionPreview,
  ),
  addCorrection: {
    ...clusterEndpoint(
      routes.addCorrection,
      'Mark an author as automation, or a prefix as not configuration',
      none,
      correctionsResponse,
    ),
    body: correction,
  },
  removeCorrection: clusterEndpoint(
    routes.removeCorrection,
    'Remove the mark of an author or a prefix',
    z.object(correction.shape),
    correctionsResponse,
  ),
  clusterConnection: clusterEndpoint(
    routes.clusterConnection,
    'Get where a cluster is configured',
    none,
    clusterConnection,
  ),
  disconnectCluster: clusterEndpoint(
    routes.disconnectCluster,
    'Stop recording a saved cluster, and keep its history',
    none,
    clusterChanged,
  ),
  archiveCluster: clusterEndpoint(
    routes.archiveCluster,
    'Archive a cluster that is no longer configured',
    none,
    clusterChanged,
  ),
  deleteCluster: clusterEndpoint(
    routes.deleteCluster,
    'Delete a cluster and its history',
    deleteClusterQuery,
    clusterChanged,
  ),
  members: readsHistory(clusterEndpoint(routes.members, 'List cluster members', none, pageOf(member))),
  memberStates: readsHistory(
    clusterEndpoint(
      routes.memberStates,
      'Get the state history of each member',
      memberStatesQuery,
      pageOf(memberState),
    ),
  ),
  leaderChanges: readsHistory(
    clusterEndpoint(
      routes.leaderChanges,
      'List leader changes, newest first',
      leaderChangesQuery,
      pageOf(leaderChange),
    ),
  ),
  incidents: readsHistory(
    clusterEndpoint(
      routes.incidents,
      'List incidents with their impact and ranked causes, newest first',
      z.object({ ...range, about: incidentSubject.default('etcd') }),
      incidentsResponse,
    ),
  ),
  incident: itemEndpoint(
    routes.incident,
    "Get an incident, with each member's metrics before and during it",
    clusterParams.extend({ id: z.string().min(1).max(100) }),
    incidentDetail,
  ),
  addIncidentNote: bodyEndpoint(
    routes.addIncidentNote,
    'Add a note to an incident, or confirm or correct its cause',
    clusterParams.extend({ id: z.string().min(1).max(100) }),
    incidentNoteInput,
    incidentDetail,
  ),
  backups: clusterEndpoint(routes.backups, 'Get the last backup check and the last good backup', none, backupsResponse),
  reportBackup: bodyEndpoint(routes.reportBackup, 'Report the verdict on a backup', clusterParams, backupReport, done),
  restorePreview: readsHistory({
    ...clusterEndpoint(
      routes.restorePreview,
      'Summarize what restoring a revision would undo',
      restorePreviewQuery,
      restorePreview,
    ),
    slotPool: 'costly',
  }),
  doctor: {
    ...clusterEndpoint(routes.doctor, 'Check what will hurt a cluster', none, doctorReport),
    slotPool: 'costly',
  },
  recovery: clusterEndpoint(routes.recovery, 'Plan the recovery of a cluster', recoveryQuery, recoveryPlan),
  lostWrites: readsHistory({
    ...clusterEndpoint(routes.lostWrites, 'List the writes that a restore or reset lost', lostWritesQuery, lostWrites),
    slotPool: 'costly',
  }),
  report: {
    ...routes.report,
    slotPool: 'costly',
    summary: 'Download a report of an incident or a time range, without stored values',
    params: clusterParams,
    query: z.object({
      ...range,
      incident: z.string().min(1).max(100).optional().describe('The ID of an incident. It replaces the time range.'),
      format: z.enum(['html', 'markdown']).default('html').describe('HTML is one self-contained file with charts.'),
      mask: z.enum(['true', 'false']).optional().describe('Replaces names, addresses and keys with labels, in HTML.'),
    }),
    response: null,
    produces: 'text/html',
  },
  whatChanged: readsHistory({
    ...clusterEndpoint(
      routes.whatChanged,
      'Rank the metrics and log messages that changed in a time range, against the time before it',
      z.object(range),
      whatChangedResponse,
    ),
    slotPool: 'costly',
  }),
  operations: readsHistory(
    clusterEndpoint(
      routes.operations,
      'List compactions, defragmentations, restarts, snapshots and mass lease expiries, newest first',
      z.object(range),
      operationsResponse,
    ),
  ),
  leases: {
    ...clusterEndpoint(routes.leases, 'List current etcd leases and their keys', none, etcdLeasesResponse),
    slotPool: 'costly',
  },
  leaseHolders: readsHistory({
    ...clusterEndpoint(
      routes.leaseHolders,
      'List leader election Leases and their holder changes',
      z.object(range),
      leaseHoldersResponse,
    ),
    slotPool: 'costly',
  }),
  applications: readsHistory({
    ...clusterEndpoint(
      routes.applications,
      'List applications with their leaders, locks, instances and desired state',
      z.object({
        ...range,
        prefix: z.string().max(2000).optional().describe('Only applications under this prefix.'),
        leases: z.enum(['true', 'false']).optional().describe('With false, Kubernetes Leases are left out.'),
        detail: z
          .enum(['full', 'chart'])
          .optional()
          .describe(
            'With chart, many short terms are joined, and only the newest 20 holder changes of each item are listed.',
          ),
      }),
      applicationsResponse,
    ),
    slotPool: 'costly',
  }),
  etcdUsers: {
    ...clusterEndpoint(
      routes.etcdUsers,
      'List etcd users and roles (each call adds entries to the Raft log)',
      none,
      etcdUsersResponse,
    ),
    slotPool: 'costly',
  },
  authChanges: readsHistory(
    clusterEndpoint(
      routes.authChanges,
      "List the changes of etcd's users and roles, newest first",
      authChangesQuery,
      authChangesResponse,
    ),
  ),
  kinds: clusterEndpoint(routes.kinds, 'List kinds known from API discovery', none, pageOf(kindItem)),
  metrics: clusterEndpoint(routes.metrics, 'List collected metrics', none, pageOf(metric)),
  series: readsHistory(
    clusterEndpoint(routes.series, 'Get one time series per member for a metric', seriesQuery, seriesResponse),
  ),
  activity: readsHistory(
    clusterEndpoint(routes.activity, 'Get write activity over time, grouped by label', activityQuery, seriesResponse),
  ),
  growth: readsHistory({
    ...clusterEndpoint(
      routes.growth,
      'Get etcd data size and growth by resource or namespace',
      growthQuery,
      growthResponse,
    ),
    slotPool: 'costly',
  }),
  ledger: readsHistory(clusterEndpoint(routes.ledger, 'List top writers', topWritersQuery, topWritersResponse)),
  search: readsHistory(
    clusterEndpoint(routes.search, 'Search objects, revisions and leader changes', searchQuery, searchResponse),
  ),
  changes: readsHistory(
    clusterEndpoint(
      routes.changes,
      'List changes',
      changesQuery.extend({ ...groupingParams, ...searchParams, ...skipParams }),
      changesResponse,
    ),
  ),
  changeTimes: readsHistory(
    clusterEndpoint(
      routes.changeTimes,
      'Count the matching changes by time and type',
      changesQuery
        .omit({ order: true, limit: true, cursor: true })
        .extend({ ...skipParams, step: durationParam.default('1m') }),
      changeTimesResponse,
    ),
  ),
  keys: readsHistory(
    clusterEndpoint(routes.keys, 'List the keys under a prefix at a point in time', keysQuery, keysResponse),
  ),
  value: readsHistory(
    clusterEndpoint(routes.value, 'Get the value of a key at a point in time', valueQuery, valueResponse),
  ),
  history: readsHistory(
    clusterEndpoint(routes.history, 'List the versions of a key, newest first', historyQuery, historyResponse),
  ),
  diff: readsHistory(
    clusterEndpoint(routes.diff, 'Compare the value of a key at two points in time', diffQuery, diffResponse),
  ),
  blame: readsHistory(
    clusterEndpoint(routes.blame, 'Show who last changed each line of a value', blameQuery, blameResponse),
  ),
  compare: readsHistory(
    clusterEndpoint(
      routes.compare,
      'Compare the keys under a prefix at two points in time',
      compareQuery,
      compareResponse,
    ),
  ),
  export: {
    ...routes.export,
    slotPool: 'costly',
    summary: 'Export the keys under a prefix at a point in time',
    params: clusterParams,
    query: exportQuery,
    response: null,
    produces: 'application/yaml',
  },
  rollback: {
    ...clusterEndpoint(
      routes.rollback,
      'Prepare a rollback: its manifest, diff, commands and warnings',
      rollbackQuery,
      rollbackResponse,
    ),
    slotPool: 'costly',
  },
  exportChanges: {
    ...routes.exportChanges,
    slotPool: 'costly',
    summary: 'Export every matching change with its author and its old and new values',
    params: clusterParams,
    query: exportChangesQuery,
    response: null,
    produces: 'text/csv',
  },
  coverSheet: {
    ...routes.coverSheet,
    slotPool: 'costly',
    summary:
      'Export changes as a ZIP archive, with a cover sheet that has the verification and the operations by author',
    params: clusterParams,
    query: exportChangesQuery,
    response: null,
    produces: 'application/zip',
  },
  deletions: readsHistory(
    clusterEndpoint(routes.deletions, 'List pending deletions, oldest first', none, pageOf(pendingDeletion)),
  ),
  fights: readsHistory(
    clusterEndpoint(
      routes.fights,
      'List fields that keep returning to an earlier value',
      managerConflictsQuery,
      managerConflictsResponse,
    ),
  ),
  encryption: readsHistory({
    ...clusterEndpoint(routes.encryption, 'List the keys used for encryption at rest', none, encryptionResponse),
    slotPool: 'costly',
  }),
  apiResources: readsHistory(
    clusterEndpoint(
      routes.apiResources,
      'List the Kubernetes resources of a past time',
      apiResourcesQuery,
      apiResourcesResponse,
    ),
  ),
  objects: readsHistory(
    clusterEndpoint(
      routes.objects,
      'List the Kubernetes objects of one resource at a past time',
      objectsQuery,
      objectsResponse,
    ),
  ),
  podConfig: readsHistory(
    clusterEndpoint(
      routes.podConfig,
      'List the ConfigMaps and Secrets that running containers use, and whether they are stale',
      podConfigQuery,
      podConfigResponse,
    ),
  ),
  author: clusterEndpoint(
    routes.author,
    'Get the audit request behind a change, and its cause',
    authorQuery,
    authorResponse,
  ),
  changeFeed: readsHistory(
    bodyEndpoint(
      routes.changeFeed,
      'Follow the matching changes in the order of their commits',
      clusterParams,
      changeFeedInput,
      changeFeedResponse,
    ),
  ),
  filterValues: readsHistory(
    clusterEndpoint(
      routes.filterValues,
      'Count the changes by resource, namespace or field manager',
      filterValuesQuery,
      filterValuesResponse,
    ),
  ),
  authors: readsHistory(
    clusterEndpoint(routes.authors, 'Count the newest matching changes by author', authorsQuery, authorsResponse),
  ),
  explain: readsHistory(
    clusterEndpoint(routes.explain, 'Explain the problem or deletion of an object', explainQuery, explainResponse),
  ),
  triage: readsHistory(
    clusterEndpoint(routes.triage, 'Rank incidents, problems and alerts by impact', triageQuery, triageResponse),
  ),
  problems: readsHistory(
    clusterEndpoint(
      routes.problems,
      'List the problems of Kubernetes objects, grouped by cause',
      problemsQuery,
      problemsResponse,
    ),
  ),
  effects: readsHistory(
    clusterEndpoint(routes.effects, 'List the objects that a change broke', effectsQuery, effectsResponse),
  ),
  requests: readsHistory(
    clusterEndpoint(
      routes.requests,
      'List API server requests that were denied, opened a shell or tunnel, or read Secrets',
      requestsQuery,
      requestsResponse,
    ),
  ),
  exportRequests: {
    ...routes.exportRequests,
    slotPool: 'costly',
    summary: 'Export every matching Secret read, denied request or session as CSV',
    params: clusterParams,
    query: exportRequestsQuery,
    response: null,
    produces: 'text/csv',
  },
  clients: readsHistory(
    clusterEndpoint(routes.clients, 'List API server clients and their request counts', clientsQuery, clientsResponse),
  ),
  sendAuditEvents: {
    ...routes.sendAuditEvents,
    ...json,
    summary: 'Receive events from the API server audit webhook',
    params: clusterParams,
    query: auditEventsQuery,
    response: auditEventsResponse,
  },
  logLines: readsHistory(
    clusterEndpoint(routes.logLines, "List the lines of etcd's log", logLinesQuery, logLinesResponse),
  ),
  logRequests: readsHistory(
    clusterEndpoint(
      routes.logRequests,
      "Group the expensive requests in etcd's log by prefix and client",
      logRangeQuery,
      logRequestsResponse,
    ),
  ),
  logStops: readsHistory(
    clusterEndpoint(
      routes.logStops,
      'List the times when a member stopped, with its last log lines',
      logRangeQuery,
      logStopsResponse,
    ),
  ),
  logSources: clusterEndpoint(
    routes.logSources,
    "List the sources of etcd's log and their states",
    none,
    logSourcesResponse,
  ),
  sendLogs: {
    ...routes.sendLogs,
    ...json,
    summary: "Receive lines of etcd's log from a log shipper",
    params: clusterParams,
    query: sendLogsQuery,
    response: sendLogsResponse,
  },
  alerts: readsHistory(jsonEndpoint(routes.alerts, 'List alerts, newest first', alertsQuery, pageOf(alert))),
  alert: itemEndpoint(routes.alert, 'Get an active or resolved alert', alertParams, alert),
  alertCounts: jsonEndpoint(
    routes.alertCounts,
    'Count the pending and firing alerts that are neither silenced nor inhibited',
    none,
    alertCountsResponse,
  ),
  alertHistory: jsonEndpoint(
    routes.alertHistory,
    'List alert state transitions, newest first',
    alertHistoryQuery,
    pageOf(alertEvent),
  ),
  acknowledgeAlert: bodyEndpoint(routes.acknowledgeAlert, 'Acknowledge an alert', alertParams, acknowledgeInput, alert),
  alertRules: jsonEndpoint(routes.alertRules, 'List alert rules by name', alertRulesQuery, pageOf(alertRule)),
  createAlertRule: bodyEndpoint(routes.createAlertRule, 'Create an alert rule', none, ruleWithChannels, alertRule),
  backtestAlertRule: readsHistory({
    ...bodyEndpoint(
      routes.backtestAlertRule,
      'Backtest a saved or draft rule against recorded data',
      none,
      backtestInput,
      backtestResponse,
    ),
    slotPool: 'costly',
  }),
  alertRuleFile: textEndpoint(
    routes.alertRuleFile,
    'Export compatible rules as a Prometheus rule file',

    'application/yaml',
  ),
  alertRuleCode: textEndpoint(
    routes.alertRuleCode,
    'Export custom and edited rules in the configuration file format',
    'application/yaml',
  ),
  importAlertRules: bodyEndpoint(
    routes.importAlertRules,
    'Import rules atomically from the configuration file format',
    none,
    ruleCodeInput,
    ruleCodeResponse,
  ),
  grafanaDashboard: textEndpoint(routes.grafanaDashboard, 'Get a Grafana dashboard for /metrics', 'application/json'),
  alertRule: itemEndpoint(routes.alertRule, 'Get an alert rule', ruleParams, alertRule),
  changeAlertRule: bodyEndpoint(
    routes.changeAlertRule,
    'Update an alert rule (built-in rules cannot be renamed)',
    ruleParams,
    ruleWithChannels,
    alertRule,
  ),
  deleteAlertRule: itemEndpoint(
    routes.deleteAlertRule,
    'Delete a custom rule, or reset a built-in rule and return it',
    ruleParams,
    z.object({ rule: alertRule.nullable() }),
  ),
  changeOperation: readsHistory(
    clusterEndpoint(
      routes.changeOperation,
      'Get the release, sync, command or transaction that a change is part of, with its diff and outcome',
      changeOperationQuery,
      changeOperationResponse,
    ),
  ),
  releases: readsHistory(
    clusterEndpoint(routes.releases, 'List the revisions of Helm releases', none, releasesResponse),
  ),
  release: readsHistory(
    clusterEndpoint(
      routes.release,
      'Get what a Helm install, upgrade or rollback changed',
      releaseQuery,
      releaseResponse,
    ),
  ),
  gitops: clusterEndpoint(routes.gitops, 'Get the Argo CD or Flux sync behind a change', gitopsQuery, gitopsResponse),
  drift: readsHistory(
    clusterEndpoint(
      routes.drift,
      'List the hand edits that are in effect on managed objects',
      driftQuery,
      driftResponse,
    ),
  ),
  workloads: readsHistory(
    clusterEndpoint(
      routes.workloads,
      'List the desired and actual state of workloads at a point in time',
      workloadsQuery,
      workloadsResponse,
    ),
  ),
  workload: readsHistory({
    ...routes.workload,
    ...json,
    summary: 'Get the timeline, rollouts, Pods, events, configuration and ownership of a workload',
    params: workloadParams,
    query: workloadQuery,
    response: workloadResponse,
  }),
  workloadSummary: readsHistory(
    clusterEndpoint(
      routes.workloadSummary,
      'Summarize workload status and rollout durations by namespace or kind',
      workloadSummaryQuery,
      workloadSummaryResponse,
    ),
  ),
  workloadLanes: readsHistory(
    clusterEndpoint(
      routes.workloadLanes,
      'List the workloads that differed from their desired state, and when',
      workloadLanesQuery,
      workloadLanesResponse,
    ),
  ),
  silences: jsonEndpoint(routes.silences, 'List silences, latest end time first', silencesQuery, pageOf(silence)),
  createSilence: bodyEndpoint(routes.createSilence, 'Create a silence', none, silenceInput, silence),
  silence: itemEndpoint(routes.silence, 'Get a silence', silenceParams, silence),
  changeSilence: bodyEndpoint(routes.changeSilence, 'Update a silence', silenceParams, silenceInput, silence),
  deleteSilence: {
    ...itemEndpoint(
      routes.deleteSilence,
      'Expire and return an active silence, or delete a pending or expired one',
      silenceParams,
      z.object({ silence: silence.nullable() }),
    ),
    query: z.object({
      keep: z.enum(['true', 'false']).optional().describe('Leaves a pending or expired silence as it is.'),
    }),
  },
  channels: jsonEndpoint(routes.channels, 'List channels and their delivery status by name', none, pageOf(channel)),
  createChannel: bodyEndpoint(
    routes.createChannel,
    'Create a channel (secrets are encrypted and never returned)',
    none,
    channelInput,
    channel,
  ),
  channel: itemEndpoint(routes.channel, 'Get a channel', channelParams, channel),
  changeChannel: bodyEndpoint(
    routes.changeChannel,
    'Update a channel (omitted secrets are kept)',
    channelParams,
    channelInput,
    channel,
  ),
  deleteChannel: itemEndpoint(
    routes.deleteChannel,
    'Delete a channel and its queued notifications',
    channelParams,
    z.object({ deleted: z.literal(true) }),
  ),
  testChannel: itemEndpoint(
    routes.testChannel,
    'Send a test notification and return the result',
    channelParams,
    channelTestResponse,
  ),
  verify: {
    ...clusterEndpoint(routes.verify, 'Verify the integrity of the recorded history', verifyQuery, verifyResponse),
    slotPool: 'costly',
  },
  progress: clusterEndpoint(routes.progress, 'Get the progress of a long request', progressQuery, progressResponse),
  retention: clusterEndpoint(routes.retention, 'Get the retention policy and storage usage', none, retentionResponse),
  setRetention: {
    ...clusterEndpoint(routes.setRetention, 'Set the retention policy', none, retentionResponse),
    body: retentionPolicy,
  },
  previewRetention: {
    slotPool: 'costly',
    ...clusterEndpoint(
      routes.previewRetention,
      'Estimate the space that a retention policy would free',
      none,
      retentionPreview,
    ),
    body: retentionPolicy,
  },
  redaction: clusterEndpoint(
    routes.redaction,
    'List redaction rules and what they currently match',
    none,
    redactionResponse,
  ),
  operatorLog: jsonEndpoint(
    routes.operatorLog,
    'List changes that users made in etcdscope, newest first',
    operatorLogQuery,
    operatorLogResponse,
  ),
  session: jsonEndpoint(routes.session, 'Get the current user and the sign-in methods', none, sessionResponse),
  signIn: bodyEndpoint(routes.signIn, 'Sign in as a local user and set a session cookie', none, signInInput, done),
  signOut: jsonEndpoint(routes.signOut, 'Sign out of the current session', none, done),
  signInWithLink: bodyEndpoint(
    routes.signInWithLink,
    'Set a password with a one-time link and sign in',
    none,
    linkInput,
    done,
  ),
  signInAsOwner: bodyEndpoint(
    routes.signInAsOwner,
    "Sign in as the server's own account with a one-time link",
    none,
    ownerLinkInput,
    ownerLinkResponse,
  ),
  beginSignIn: {
    ...routes.beginSignIn,
    summary: 'Redirect to the identity provider',
    params: none,
    query: providerQuery,
    response: null,
    produces: 'text/plain',
  },
  finishSignIn: {
    ...routes.finishSignIn,
    summary: 'Handle the callback from the identity provider',
    params: none,
    query: z.looseObject({}),
    response: null,
    produces: 'text/plain',
  },
  changePassword: bodyEndpoint(
    routes.changePassword,
    'Change your password and end your other sessions',
    none,
    passwordInput,
    done,
  ),
  users: jsonEndpoint(routes.users, 'List users by name', none, pageOf(user)),
  createUser: bodyEndpoint(
    routes.createUser,
    'Create a local user and return a link for setting the password',
    none,
    userInput,
    createdUser,
  ),
  changeUser: bodyEndpoint(
    routes.changeUser,
    'Update the name and permissions of a local user and end their sessions',
    userParams,
    userInput,
    user,
  ),
  deleteUser: itemEndpoint(
    routes.deleteUser,
    'Delete a user and end their sessions',
    userParams,
    z.object({ deleted: z.literal(true) }),
  ),
  createUserLink: itemEndpoint(
    routes.createUserLink,
    'Create a password reset link and invalidate the previous one',
    userParams,
    userLink,
  ),
  endUserSessions: itemEndpoint(
    routes.endUserSessions,
    'End all sessions of a user',
    userParams,
    z.object({ ended: z.number().int() }),
  ),
  tokens: jsonEndpoint(routes.tokens, 'List API tokens by name', none, pageOf(apiToken)),
  createToken: bodyEndpoint(
    routes.createToken,
    'Create an API token (returned only once)',
    none,
    tokenInput,
    createdToken,
  ),
  deleteToken: itemEndpoint(
    routes.deleteToken,
    'Revoke an API token',
    tokenParams,
    z.object({ deleted: z.literal(true) }),
  ),
  checkConnection: {
    ...bodyEndpoint(
      routes.checkConnection,
      'Test the connection to etcd or an API server: DNS, TCP, TLS, authentication, permissions and version',
      none,
      connectionInput,
      connectionResponse,
    ),
    slotPool: 'costly',
  },
  kubeContexts: jsonEndpoint(
    routes.kubeContexts,
    'List the contexts of the local kubeconfig',
    none,
    kubeContextsResponse,
  ),
  connect: {
    ...bodyEndpoint(
      routes.connect,
      'Test a connection, save it and start recording',
      none,
      connectInput,
      connectResponse,
    ),
    slotPool: 'costly',
  },
  configuration: jsonEndpoint(
    routes.configuration,
    'Get the result of the last configuration reload',
    none,
    configurationResponse,
  ),
  about: jsonEndpoint(routes.about, 'Get the etcdscope version and database location', none, aboutResponse),
} as const satisfies Record<string, ApiEndpoint<z.ZodObject, z.ZodObject, z.ZodType | null>>

export type EndpointName = keyof typeof endpoints
/** The validated input of an endpoint: its path and query parameters in one object, plus `body` if it has one. */
export type InputOf<N extends EndpointName> = z.output<(typeof endpoints)[N]['params']> &
  z.output<(typeof endpoints)[N]['query']> &
  BodyOf<(typeof endpoints)[N]>
type BodyOf<E> = E extends { readonly body: infer B extends z.ZodType } ? { readonly body: z.output<B> } : unknown
export type ResponseOf<N extends EndpointName> = (typeof endpoints)[N]['response'] extends z.ZodType
  ? z.output<(typeof endpoints)[N]['response']>
  : never
/** What a query returns. The caveats are collected apart from it. */
export type AnswerOf<N extends EndpointName> = Omit<ResponseOf<N>, 'caveats'>
