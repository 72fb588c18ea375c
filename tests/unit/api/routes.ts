import type { z } from 'zod'
import * as catchAll from '@/app/api/[[...path]]/route'
import * as about from '@/app/api/v1/about/route'
import * as alertRuleCode from '@/app/api/v1/alert-rule-code/route'
import * as alertRule from '@/app/api/v1/alert-rules/[id]/route'
import * as backtestAlertRule from '@/app/api/v1/alert-rules/backtest/route'
import * as alertRuleFile from '@/app/api/v1/alert-rules/export/route'
import * as alertRules from '@/app/api/v1/alert-rules/route'
import * as acknowledgeAlert from '@/app/api/v1/alerts/[id]/acknowledge/route'
import * as alert from '@/app/api/v1/alerts/[id]/route'
import * as alertHistory from '@/app/api/v1/alerts/history/route'
import * as alerts from '@/app/api/v1/alerts/route'
import * as allChanges from '@/app/api/v1/changes/route'
import * as channel from '@/app/api/v1/channels/[id]/route'
import * as testChannel from '@/app/api/v1/channels/[id]/test/route'
import * as channels from '@/app/api/v1/channels/route'
import * as activity from '@/app/api/v1/clusters/[cluster]/activity/route'
import * as applications from '@/app/api/v1/clusters/[cluster]/applications/route'
import * as archiveCluster from '@/app/api/v1/clusters/[cluster]/archive/route'
import * as sendAuditEvents from '@/app/api/v1/clusters/[cluster]/audit-events/route'
import * as author from '@/app/api/v1/clusters/[cluster]/author/route'
import * as blame from '@/app/api/v1/clusters/[cluster]/blame/route'
import * as exportChanges from '@/app/api/v1/clusters/[cluster]/changes/export/route'
import * as changes from '@/app/api/v1/clusters/[cluster]/changes/route'
import * as clients from '@/app/api/v1/clusters/[cluster]/clients/route'
import * as compare from '@/app/api/v1/clusters/[cluster]/compare/route'
import * as deletions from '@/app/api/v1/clusters/[cluster]/deletions/route'
import * as diff from '@/app/api/v1/clusters/[cluster]/diff/route'
import * as effects from '@/app/api/v1/clusters/[cluster]/effects/route'
import * as encryption from '@/app/api/v1/clusters/[cluster]/encryption/route'
import * as etcdUsers from '@/app/api/v1/clusters/[cluster]/etcd-users/route'
import * as explain from '@/app/api/v1/clusters/[cluster]/explain/route'
import * as exported from '@/app/api/v1/clusters/[cluster]/export/route'
import * as fights from '@/app/api/v1/clusters/[cluster]/fights/route'
import * as gitops from '@/app/api/v1/clusters/[cluster]/gitops/route'
import * as growth from '@/app/api/v1/clusters/[cluster]/growth/route'
import * as history from '@/app/api/v1/clusters/[cluster]/history/route'
import * as incident from '@/app/api/v1/clusters/[cluster]/incidents/[id]/route'
import * as incidents from '@/app/api/v1/clusters/[cluster]/incidents/route'
import * as keys from '@/app/api/v1/clusters/[cluster]/keys/route'
import * as kinds from '@/app/api/v1/clusters/[cluster]/kinds/route'
import * as leaderChanges from '@/app/api/v1/clusters/[cluster]/leader-changes/route'
import * as leaseHolders from '@/app/api/v1/clusters/[cluster]/lease-holders/route'
import * as leases from '@/app/api/v1/clusters/[cluster]/leases/route'
import * as ledger from '@/app/api/v1/clusters/[cluster]/ledger/route'
import * as logRequests from '@/app/api/v1/clusters/[cluster]/logs/requests/route'
import * as logLines from '@/app/api/v1/clusters/[cluster]/logs/route'
import * as logSources from '@/app/api/v1/clusters/[cluster]/logs/sources/route'
import * as logStops from '@/app/api/v1/clusters/[cluster]/logs/stops/route'
import * as memberStates from '@/app/api/v1/clusters/[cluster]/member-states/route'
import * as members from '@/app/api/v1/clusters/[cluster]/members/route'
import * as metrics from '@/app/api/v1/clusters/[cluster]/metrics/route'
import * as operations from '@/app/api/v1/clusters/[cluster]/operations/route'
import * as podConfig from '@/app/api/v1/clusters/[cluster]/pod-config/route'
import * as probableCredentials from '@/app/api/v1/clusters/[cluster]/probable-credentials/route'
import * as problems from '@/app/api/v1/clusters/[cluster]/problems/route'
import * as redaction from '@/app/api/v1/clusters/[cluster]/redaction/route'
import * as release from '@/app/api/v1/clusters/[cluster]/release/route'
import * as releases from '@/app/api/v1/clusters/[cluster]/releases/route'
import * as renameCluster from '@/app/api/v1/clusters/[cluster]/rename/route'
import * as report from '@/app/api/v1/clusters/[cluster]/report/route'
import * as requests from '@/app/api/v1/clusters/[cluster]/requests/route'
import * as previewRetention from '@/app/api/v1/clusters/[cluster]/retention/preview/route'
import * as retention from '@/app/api/v1/clusters/[cluster]/retention/route'
import * as rollback from '@/app/api/v1/clusters/[cluster]/rollback/route'
import * as cluster from '@/app/api/v1/clusters/[cluster]/route'
import * as search from '@/app/api/v1/clusters/[cluster]/search/route'
import * as series from '@/app/api/v1/clusters/[cluster]/series/route'
import * as value from '@/app/api/v1/clusters/[cluster]/value/route'
import * as verify from '@/app/api/v1/clusters/[cluster]/verify/route'
import * as workloadSummary from '@/app/api/v1/clusters/[cluster]/workload-summary/route'
import * as workload from '@/app/api/v1/clusters/[cluster]/workloads/[kind]/[namespace]/[name]/route'
import * as workloads from '@/app/api/v1/clusters/[cluster]/workloads/route'
import * as clusters from '@/app/api/v1/clusters/route'
import * as configuration from '@/app/api/v1/configuration/route'
import * as checkConnection from '@/app/api/v1/connection-check/route'
import * as grafanaDashboard from '@/app/api/v1/grafana-dashboard/route'
import * as health from '@/app/api/v1/health/route'
import * as openapi from '@/app/api/v1/openapi.json/route'
import * as operatorLog from '@/app/api/v1/operator-log/route'
import * as overview from '@/app/api/v1/overview/route'
import * as recordCosts from '@/app/api/v1/record-costs/route'
import * as searchClusters from '@/app/api/v1/search/route'
import * as signInWithLink from '@/app/api/v1/session/link/route'
import * as finishSignIn from '@/app/api/v1/session/oidc/callback/route'
import * as beginSignIn from '@/app/api/v1/session/oidc/route'
import * as changePassword from '@/app/api/v1/session/password/route'
import * as session from '@/app/api/v1/session/route'
import * as silence from '@/app/api/v1/silences/[id]/route'
import * as silences from '@/app/api/v1/silences/route'
import * as stream from '@/app/api/v1/stream/route'
import * as token from '@/app/api/v1/tokens/[id]/route'
import * as tokens from '@/app/api/v1/tokens/route'
import * as userLink from '@/app/api/v1/users/[id]/link/route'
import * as user from '@/app/api/v1/users/[id]/route'
import * as userSessions from '@/app/api/v1/users/[id]/sessions/route'
import * as users from '@/app/api/v1/users/route'
import * as livez from '@/app/livez/route'
import * as exposition from '@/app/metrics/route'
import * as readyz from '@/app/readyz/route'
import { type ApiEndpoint, type EndpointName, endpoints } from '@/lib/contract'

const routes = {
  livez,
  readyz,
  exposition,
  openapi,
  health,
  stream,
  clusters,
  cluster,
  members,
  memberStates,
  incidents,
  incident,
  operations,
  report,
  leaderChanges,
  leaseHolders,
  applications,
  leases,
  etcdUsers,
  checkConnection,
  kinds,
  metrics,
  search,
  series,
  activity,
  growth,
  ledger,
  changes,
  keys,
  value,
  history,
  diff,
  blame,
  compare,
  export: exported,
  exportChanges,
  deletions,
  encryption,
  fights,
  gitops,
  rollback,
  release,
  releases,
  podConfig,
  explain,
  effects,
  problems,
  workloads,
  workload,
  workloadSummary,
  verify,
  backtestAlertRule,
  alertRuleFile,
  alertRuleCode,
  grafanaDashboard,
  alerts,
  author,
  requests,
  clients,
  sendAuditEvents,
  logLines,
  logRequests,
  logStops,
  logSources,
  sendLogs: logLines,
  alert,
  alertHistory,
  acknowledgeAlert,
  importAlertRules: alertRuleCode,
  alertRules,
  createAlertRule: alertRules,
  alertRule,
  changeAlertRule: alertRule,
  deleteAlertRule: alertRule,
  silences,
  createSilence: silences,
  silence,
  changeSilence: silence,
  deleteSilence: silence,
  channels,
  createChannel: channels,
  channel,
  changeChannel: channel,
  deleteChannel: channel,
  testChannel,
  redaction,
  probableCredentials,
  retention,
  setRetention: retention,
  renameCluster,
  archiveCluster,
  deleteCluster: cluster,
  configuration,
  previewRetention,
  operatorLog,
  session,
  signIn: session,
  signOut: session,
  signInWithLink,
  beginSignIn,
  finishSignIn,
  changePassword,
  users,
  createUser: users,
  changeUser: user,
  deleteUser: user,
  createUserLink: userLink,
  endUserSessions: userSessions,
  tokens,
  createToken: tokens,
  deleteToken: token,
  about,
  overview,
  allChanges,
  searchClusters,
  recordCosts,
} satisfies Record<EndpointName, object>

interface Options {
  cluster?: string
  /** Path parameters other than the cluster. */
  params?: Record<string, string>
  headers?: Record<string, string>
  /** Defaults to the endpoint's method. */
  method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  body?: unknown
  signal?: AbortSignal
}

/** Calls a route handler as Next.js does, with the path parameters passed separately as a promise. */
export function callRoute(name: EndpointName, query: Record<string, string> | string = {}, options: Options = {}) {
  const endpoint: ApiEndpoint<z.ZodObject, z.ZodObject, unknown> = endpoints[name]
  const { cluster = 'prod', headers = {}, method = endpoint.method ?? 'GET', body, signal } = options
  const given: Record<string, string> = { cluster, ...options.params }
  const params = Object.fromEntries(Object.keys(endpoint.params.shape).map((key) => [key, given[key] ?? 'none']))
  const path = endpoint.path.replace(/\{(\w+)\}/g, (_whole, key: string) =>
    encodeURIComponent((params[key] ?? '').replace(/[\ud800-\udfff]/gu, '?')),
  )
  const search = typeof query === 'string' ? query : new URLSearchParams(query).toString()
  const request = new Request(`http://localhost:3000${path}?${search}`, {
    method,
    headers: {
      host: 'localhost:3000',
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    ...(signal && { signal }),
  })
  return routes[name][method](request, { params: Promise.resolve(params) })
}

export function callUnknownRoute(path: string, method: 'GET' | 'POST' = 'GET') {
  const request = new Request(`http://localhost:3000${path}`, { method, headers: { host: '127.0.0.1:3000' } })
  const handler = method === 'GET' ? catchAll.GET : catchAll.POST
  return handler(request, { params: Promise.resolve({ path: path.split('/').slice(2) }) })
}
