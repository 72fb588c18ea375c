import { z } from 'zod'
import {
  apiToken,
  createdToken,
  createdUser,
  linkInput,
  passwordInput,
  providerQuery,
  sessionAnswer,
  signInInput,
  tokenInput,
  user,
  userInput,
  userLink,
} from './access'
import { acknowledgeInput, alert, alertEvent, alertHistoryQuery, alertsQuery } from './alert'
import {
  alertRule,
  alertRuleInput,
  alertRulesQuery,
  backtestAnswer,
  backtestInput,
  ruleCodeAnswer,
  ruleCodeInput,
} from './alertRule'
import {
  allChangesAnswer,
  allChangesQuery,
  overviewAnswer,
  overviewQuery,
  recordCost,
  recordCostsQuery,
  searchClustersAnswer,
  searchClustersQuery,
} from './allClusters'
import { applicationsAnswer } from './application'
import {
  auditEventsAnswer,
  auditEventsQuery,
  authorAnswer,
  authorQuery,
  clientsAnswer,
  clientsQuery,
  requestsAnswer,
  requestsQuery,
} from './audit'
import { blameAnswer, blameQuery } from './blame'
import {
  changesAnswer,
  changesQuery,
  diffAnswer,
  diffQuery,
  exportChangesQuery,
  historyAnswer,
  historyQuery,
  keysAnswer,
  keysQuery,
  valueAnswer,
  valueQuery,
  verifyAnswer,
  verifyQuery,
} from './change'
import { channel, channelInput, channelTestAnswer } from './channel'
import { cluster, health } from './cluster'
import { clusterName, instantParam, pageOf } from './common'
import { compareAnswer, compareQuery, exportQuery } from './compare'
import { hangingDeletion } from './deletion'
import { gitopsAnswer, gitopsQuery, releaseAnswer, releaseQuery, releasesAnswer } from './delivery'
import { encryptionAnswer } from './encryption'
import { connectionAnswer, connectionInput, etcdUsersAnswer, leasesAnswer } from './etcdNow'
import { fightsAnswer, fightsQuery } from './fight'
import { kindItem } from './kind'
import { leaseHoldersAnswer } from './leaseHolder'
import { clusterChanged, configurationStatus, deleteClusterQuery, renameClusterInput } from './lifecycle'
import { leaderChange, member, memberState } from './member'
import { operatorLogAnswer, operatorLogQuery } from './operatorLog'
import { podConfigAnswer, podConfigQuery } from './podConfig'
import { probableCredentialsAnswer, redactionAnswer } from './redaction'
import { aboutAnswer, retentionAnswer, retentionPolicy, retentionPreview } from './retention'
import { type Route, routes } from './routes'
import { searchAnswer, searchQuery } from './search'
import {
  activityQuery,
  growthAnswer,
  growthQuery,
  ledgerQuery,
  ledgerRow,
  metric,
  seriesAnswer,
  seriesQuery,
} from './series'
import { silence, silenceInput, silencesQuery } from './silence'
import { streamQuery } from './stream'
import {
  workloadAnswer,
  workloadParams,
  workloadQuery,
  workloadSummaryAnswer,
  workloadSummaryQuery,
  workloadsAnswer,
  workloadsQuery,
} from './workload'

/**
 * An API route with its request and response schemas. Route handlers parse requests with it, and the OpenAPI document
 * is generated from it. A test checks that the endpoints match the route files.
 */
export interface Endpoint<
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
  readonly answer: A
  /** The media type of the response. */
  readonly produces: string
  /** The pool of limited slots that a long-running request occupies. See lib/http/limits.ts. */
  readonly place?: 'costly' | 'stream'
}

const none = z.object({})
const ofCluster = z.object({ cluster: clusterName })
const range = { from: instantParam.default('-24h'), to: instantParam.default('now') }

function at<Q extends z.ZodObject, A extends z.ZodType>(
  route: Route,
  summary: string,
  query: Q,
  answer: A,
): Endpoint<typeof none, Q, A> {
  return { ...route, summary, params: none, query, answer, produces: 'application/json' }
}

function atCluster<Q extends z.ZodObject, A extends z.ZodType>(
  route: Route,
  summary: string,
  query: Q,
  answer: A,
): Endpoint<typeof ofCluster, Q, A> {
  return { ...route, summary, params: ofCluster, query, answer, produces: 'application/json' }
}

function plain(route: Route, summary: string, produces = 'text/plain'): Endpoint<typeof none, typeof none, null> {
  return { ...route, summary, params: none, query: none, answer: null, produces }
}

const ofAlert = z.object({ id: z.string().min(1).max(200) })
const ofRule = z.object({ id: z.string().min(1).max(200).describe('Rule ID or name.') })
const ofSilence = z.object({ id: z.string().min(1).max(100) })
const ofUser = z.object({ id: z.string().min(1).max(100) })
const ofToken = z.object({ id: z.string().min(1).max(100) })
const ofChannel = z.object({ id: z.string().min(1).max(200) })
const done = z.object({ done: z.literal(true) })
/** Defaults for JSON endpoints without query parameters. */
const json = { query: none, produces: 'application/json' } as const

export const leaderChangesQuery = z.object(range)
export const memberStatesQuery = z.object(range)

export const endpoints = {
  livez: plain(routes.livez, 'Check that the process is alive'),
  readyz: plain(routes.readyz, 'Check that the database is open and migrated'),
  exposition: plain(
    routes.exposition,
    'Get cluster and etcdscope metrics in the Prometheus format',

    'text/plain; version=0.0.4',
  ),
  openapi: at(routes.openapi, 'Get the OpenAPI document', none, z.record(z.string(), z.unknown())),
  health: at(routes.health, 'Get the state of the database and all collectors', none, health),
  stream: {
    ...routes.stream,
    place: 'stream',
    summary: 'Stream change notifications as server-sent events',
    params: none,
    query: streamQuery.extend({
      lastEventId: z
        .string()
        .max(40)
        .optional()
        .describe('Alternative to the Last-Event-ID header, for clients that cannot set it.'),
    }),
    answer: null,
    produces: 'text/event-stream',
  },
  clusters: at(routes.clusters, 'List clusters', none, pageOf(cluster)),
  overview: at(
    routes.overview,
    'Summarize leader changes, workloads and write rates across clusters',
    overviewQuery,
    overviewAnswer,
  ),
  recordCosts: {
    ...at(
      routes.recordCosts,
      'Estimate daily database growth by cluster and resource',
      recordCostsQuery,
      pageOf(recordCost),
    ),
    place: 'costly',
  },
  allChanges: at(routes.allChanges, 'List changes across clusters, newest first', allChangesQuery, allChangesAnswer),
  searchClusters: at(
    routes.searchClusters,
    'Search objects, workloads, revisions and leader changes across clusters',
    searchClustersQuery,
    searchClustersAnswer,
  ),
  cluster: atCluster(routes.cluster, 'Get a cluster', none, cluster),
  renameCluster: {
    ...routes.renameCluster,
    ...atCluster(routes.renameCluster, 'Rename a cluster and keep its history', none, clusterChanged),
    body: renameClusterInput,
  },
  archiveCluster: {
    ...routes.archiveCluster,
    ...atCluster(routes.archiveCluster, 'Archive a cluster that is no longer configured', none, clusterChanged),
  },
  deleteCluster: {
    ...routes.deleteCluster,
    ...atCluster(routes.deleteCluster, 'Delete a cluster and its history', deleteClusterQuery, clusterChanged),
  },
  members: atCluster(routes.members, 'List cluster members', none, pageOf(member)),
  memberStates: atCluster(
    routes.memberStates,
    'Get the state history of each member',
    memberStatesQuery,
    pageOf(memberState),
  ),
  leaderChanges: atCluster(
    routes.leaderChanges,
    'List leader changes, newest first',
    leaderChangesQuery,
    pageOf(leaderChange),
  ),
  leases: {
    ...atCluster(routes.leases, 'List current etcd leases and their keys', none, leasesAnswer),
    place: 'costly',
  },
  leaseHolders: {
    ...atCluster(
      routes.leaseHolders,
      'List leader election Leases and their holder changes',
      z.object(range),
      leaseHoldersAnswer,
    ),
    place: 'costly',
  },
  applications: {
    ...atCluster(
      routes.applications,
      'List applications with their leaders, locks, instances and desired state',
      z.object({ ...range, prefix: z.string().max(2000).optional().describe('Only applications under this prefix.') }),
      applicationsAnswer,
    ),
    place: 'costly',
  },
  etcdUsers: {
    ...atCluster(
      routes.etcdUsers,
      'List etcd users and roles (each call adds entries to the Raft log)',
      none,
      etcdUsersAnswer,
    ),
    place: 'costly',
  },
  kinds: atCluster(routes.kinds, 'List kinds known from API discovery', none, pageOf(kindItem)),
  metrics: atCluster(routes.metrics, 'List collected metrics', none, pageOf(metric)),
  series: atCluster(routes.series, 'Get one time series per member for a metric', seriesQuery, seriesAnswer),
  activity: atCluster(routes.activity, 'Get write activity over time, grouped by label', activityQuery, seriesAnswer),
  growth: {
    ...atCluster(routes.growth, 'Get etcd data size and growth by resource or namespace', growthQuery, growthAnswer),
    place: 'costly',
  },
  ledger: atCluster(routes.ledger, 'List top writers', ledgerQuery, pageOf(ledgerRow)),
  search: atCluster(routes.search, 'Search objects, revisions and leader changes', searchQuery, searchAnswer),
  changes: atCluster(routes.changes, 'List changes', changesQuery, changesAnswer),
  keys: atCluster(routes.keys, 'List the keys under a prefix at a point in time', keysQuery, keysAnswer),
  value: atCluster(routes.value, 'Get the value of a key at a point in time', valueQuery, valueAnswer),
  history: atCluster(routes.history, 'List the versions of a key, newest first', historyQuery, historyAnswer),
  diff: atCluster(routes.diff, 'Compare the value of a key at two points in time', diffQuery, diffAnswer),
  blame: atCluster(routes.blame, 'Show who last changed each line of a value', blameQuery, blameAnswer),
  compare: atCluster(
    routes.compare,
    'Compare the keys under a prefix at two points in time',
    compareQuery,
    compareAnswer,
  ),
  export: {
    ...routes.export,
    place: 'costly',
    summary: 'Export the keys under a prefix at a point in time',
    params: ofCluster,
    query: exportQuery,
    answer: null,
    produces: 'application/yaml',
  },
  exportChanges: {
    ...routes.exportChanges,
    place: 'costly',
    summary: 'Export every matching change with its author and its old and new values',
    params: ofCluster,
    query: exportChangesQuery,
    answer: null,
    produces: 'text/csv',
  },
  deletions: atCluster(routes.deletions, 'List pending deletions, oldest first', none, pageOf(hangingDeletion)),
  fights: atCluster(routes.fights, 'List fields that keep returning to an earlier value', fightsQuery, fightsAnswer),
  encryption: {
    ...atCluster(routes.encryption, 'List the keys used for encryption at rest', none, encryptionAnswer),
    place: 'costly',
  },
  podConfig: atCluster(
    routes.podConfig,
    'List the ConfigMaps and Secrets that running containers use, and whether they are stale',
    podConfigQuery,
    podConfigAnswer,
  ),
  author: atCluster(routes.author, 'Get the audit request behind a change, and its cause', authorQuery, authorAnswer),
  requests: atCluster(
    routes.requests,
    'List API server requests that were denied, opened a shell or tunnel, or read Secrets',
    requestsQuery,
    requestsAnswer,
  ),
  clients: atCluster(routes.clients, 'List API server clients and their request counts', clientsQuery, clientsAnswer),
  sendAuditEvents: {
    ...routes.sendAuditEvents,
    ...json,
    summary: 'Receive events from the API server audit webhook',
    params: ofCluster,
    query: auditEventsQuery,
    answer: auditEventsAnswer,
  },
  alerts: at(routes.alerts, 'List alerts, newest first', alertsQuery, pageOf(alert)),
  alert: { ...routes.alert, ...json, summary: 'Get an active or resolved alert', params: ofAlert, answer: alert },
  alertHistory: at(
    routes.alertHistory,
    'List alert state transitions, newest first',
    alertHistoryQuery,
    pageOf(alertEvent),
  ),
  acknowledgeAlert: {
    ...routes.acknowledgeAlert,
    ...json,
    summary: 'Acknowledge an alert',
    params: ofAlert,
    body: acknowledgeInput,
    answer: alert,
  },
  alertRules: at(routes.alertRules, 'List alert rules by name', alertRulesQuery, pageOf(alertRule)),
  createAlertRule: {
    ...routes.createAlertRule,
    ...json,
    summary: 'Create an alert rule',
    params: none,
    body: alertRuleInput,
    answer: alertRule,
  },
  backtestAlertRule: {
    ...routes.backtestAlertRule,
    ...json,
    place: 'costly',
    summary: 'Backtest a saved or draft rule against recorded data',
    params: none,
    body: backtestInput,
    answer: backtestAnswer,
  },
  alertRuleFile: plain(
    routes.alertRuleFile,
    'Export compatible rules as a Prometheus rule file',

    'application/yaml',
  ),
  alertRuleCode: plain(
    routes.alertRuleCode,
    'Export custom and edited rules in the configuration file format',
    'application/yaml',
  ),
  importAlertRules: {
    ...routes.importAlertRules,
    ...json,
    summary: 'Import rules atomically from the configuration file format',
    params: none,
    body: ruleCodeInput,
    answer: ruleCodeAnswer,
  },
  grafanaDashboard: plain(routes.grafanaDashboard, 'Get a Grafana dashboard for /metrics', 'application/json'),
  alertRule: {
    ...routes.alertRule,
    ...json,
    summary: 'Get an alert rule',
    params: ofRule,
    answer: alertRule,
  },
  changeAlertRule: {
    ...routes.changeAlertRule,
    ...json,
    summary: 'Update an alert rule (built-in rules cannot be renamed)',
    params: ofRule,
    body: alertRuleInput,
    answer: alertRule,
  },
  deleteAlertRule: {
    ...routes.deleteAlertRule,
    ...json,
    summary: 'Delete a custom rule, or reset a built-in rule and return it',
    params: ofRule,
    answer: z.object({ rule: alertRule.nullable() }),
  },
  releases: atCluster(routes.releases, 'List the revisions of Helm releases', none, releasesAnswer),
  release: atCluster(
    routes.release,
    'Get what a Helm install, upgrade or rollback changed',
    releaseQuery,
    releaseAnswer,
  ),
  gitops: atCluster(routes.gitops, 'Get the Argo CD or Flux sync behind a change', gitopsQuery, gitopsAnswer),
  workloads: atCluster(
    routes.workloads,
    'List the desired and actual state of workloads at a point in time',
    workloadsQuery,
    workloadsAnswer,
  ),
  workload: {
    ...routes.workload,
    ...json,
    summary: 'Get the timeline, rollouts, Pods, events, configuration and ownership of a workload',
    params: workloadParams,
    query: workloadQuery,
    answer: workloadAnswer,
  },
  workloadSummary: atCluster(
    routes.workloadSummary,
    'Summarize workload status and rollout durations by namespace or kind',
    workloadSummaryQuery,
    workloadSummaryAnswer,
  ),
  silences: at(routes.silences, 'List silences, latest end time first', silencesQuery, pageOf(silence)),
  createSilence: {
    ...routes.createSilence,
    ...json,
    summary: 'Create a silence',
    params: none,
    body: silenceInput,
    answer: silence,
  },
  silence: {
    ...routes.silence,
    ...json,
    summary: 'Get a silence',
    params: ofSilence,
    answer: silence,
  },
  changeSilence: {
    ...routes.changeSilence,
    ...json,
    summary: 'Update a silence',
    params: ofSilence,
    body: silenceInput,
    answer: silence,
  },
  deleteSilence: {
    ...routes.deleteSilence,
    ...json,
    summary: 'Expire and return an active silence, or delete a pending or expired one',
    params: ofSilence,
    answer: z.object({ silence: silence.nullable() }),
  },
  channels: at(routes.channels, 'List channels and their delivery status by name', none, pageOf(channel)),
  createChannel: {
    ...routes.createChannel,
    ...json,
    summary: 'Create a channel (secrets are encrypted and never returned)',
    params: none,
    body: channelInput,
    answer: channel,
  },
  channel: {
    ...routes.channel,
    ...json,
    summary: 'Get a channel',
    params: ofChannel,
    answer: channel,
  },
  changeChannel: {
    ...routes.changeChannel,
    ...json,
    summary: 'Update a channel (omitted secrets are kept)',
    params: ofChannel,
    body: channelInput,
    answer: channel,
  },
  deleteChannel: {
    ...routes.deleteChannel,
    ...json,
    summary: 'Delete a channel and its queued notifications',
    params: ofChannel,
    answer: z.object({ deleted: z.literal(true) }),
  },
  testChannel: {
    ...routes.testChannel,
    ...json,
    summary: 'Send a test notification and return the result',
    params: ofChannel,
    answer: channelTestAnswer,
  },
  verify: {
    ...routes.verify,
    ...atCluster(routes.verify, 'Verify the integrity of the recorded history', verifyQuery, verifyAnswer),
    place: 'costly',
  },
  retention: atCluster(routes.retention, 'Get the retention policy and storage usage', none, retentionAnswer),
  setRetention: {
    ...routes.setRetention,
    ...atCluster(routes.setRetention, 'Set the retention policy', none, retentionAnswer),
    body: retentionPolicy,
  },
  previewRetention: {
    ...routes.previewRetention,
    place: 'costly',
    ...atCluster(
      routes.previewRetention,
      'Estimate the space that a retention policy would free',
      none,
      retentionPreview,
    ),
    body: retentionPolicy,
  },
  redaction: atCluster(routes.redaction, 'List redaction rules and what they currently match', none, redactionAnswer),
  probableCredentials: atCluster(
    routes.probableCredentials,
    'Find probable credentials that no rule redacts',
    none,
    probableCredentialsAnswer,
  ),
  operatorLog: at(
    routes.operatorLog,
    'List changes that users made in etcdscope, newest first',
    operatorLogQuery,
    operatorLogAnswer,
  ),
  session: at(routes.session, 'Get the current user and the sign-in methods', none, sessionAnswer),
  signIn: {
    ...routes.signIn,
    ...json,
    summary: 'Sign in as a local user and set a session cookie',
    params: none,
    body: signInInput,
    answer: done,
  },
  signOut: {
    ...routes.signOut,
    ...json,
    summary: 'Sign out of the current session',
    params: none,
    answer: done,
  },
  signInWithLink: {
    ...routes.signInWithLink,
    ...json,
    summary: 'Set a password with a one-time link and sign in',
    params: none,
    body: linkInput,
    answer: done,
  },
  beginSignIn: {
    ...routes.beginSignIn,
    summary: 'Redirect to the identity provider',
    params: none,
    query: providerQuery,
    answer: null,
    produces: 'text/plain',
  },
  finishSignIn: {
    ...routes.finishSignIn,
    summary: 'Handle the callback from the identity provider',
    params: none,
    query: z.looseObject({}),
    answer: null,
    produces: 'text/plain',
  },
  changePassword: {
    ...routes.changePassword,
    ...json,
    summary: 'Change your password and end your other sessions',
    params: none,
    body: passwordInput,
    answer: done,
  },
  users: at(routes.users, 'List users by name', none, pageOf(user)),
  createUser: {
    ...routes.createUser,
    ...json,
    summary: 'Create a local user and return a link for setting the password',
    params: none,
    body: userInput,
    answer: createdUser,
  },
  changeUser: {
    ...routes.changeUser,
    ...json,
    summary: 'Update the name and permissions of a local user and end their sessions',
    params: ofUser,
    body: userInput,
    answer: user,
  },
  deleteUser: {
    ...routes.deleteUser,
    ...json,
    summary: 'Delete a user and end their sessions',
    params: ofUser,
    answer: z.object({ deleted: z.literal(true) }),
  },
  createUserLink: {
    ...routes.createUserLink,
    ...json,
    summary: 'Create a password reset link and invalidate the previous one',
    params: ofUser,
    answer: userLink,
  },
  endUserSessions: {
    ...routes.endUserSessions,
    ...json,
    summary: 'End all sessions of a user',
    params: ofUser,
    answer: z.object({ ended: z.number().int() }),
  },
  tokens: at(routes.tokens, 'List API tokens by name', none, pageOf(apiToken)),
  createToken: {
    ...routes.createToken,
    ...json,
    summary: 'Create an API token (returned only once)',
    params: none,
    body: tokenInput,
    answer: createdToken,
  },
  deleteToken: {
    ...routes.deleteToken,
    ...json,
    summary: 'Revoke an API token',
    params: ofToken,
    answer: z.object({ deleted: z.literal(true) }),
  },
  checkConnection: {
    ...routes.checkConnection,
    ...json,
    summary: 'Test an etcd connection: DNS, TCP, TLS, authentication, permissions and version',
    params: none,
    body: connectionInput,
    answer: connectionAnswer,
    place: 'costly',
  },
  configuration: at(routes.configuration, 'Get the result of the last configuration reload', none, configurationStatus),
  about: at(routes.about, 'Get the etcdscope version and database location', none, aboutAnswer),
} as const satisfies Record<string, Endpoint<z.ZodObject, z.ZodObject, z.ZodType | null>>

export type EndpointName = keyof typeof endpoints
/** The validated input of an endpoint: its path and query parameters in one object, plus `body` if it has one. */
export type InputOf<N extends EndpointName> = z.output<(typeof endpoints)[N]['params']> &
  z.output<(typeof endpoints)[N]['query']> &
  BodyOf<(typeof endpoints)[N]>
type BodyOf<E> = E extends { readonly body: infer B extends z.ZodType } ? { readonly body: z.output<B> } : unknown
export type AnswerOf<N extends EndpointName> = (typeof endpoints)[N]['answer'] extends z.ZodType
  ? z.output<(typeof endpoints)[N]['answer']>
  : never
