import type { RequiredPermissions } from '../access/permissions'

/**
 * The path and required permissions of an endpoint. Routes are separate from {@link endpoints}, which adds the request
 * and response schemas, so that the browser can use them without loading zod.
 */
export interface Route extends RequiredPermissions {
  /** Defaults to GET. Several endpoints can share a path. */
  readonly method?: 'POST' | 'PUT' | 'DELETE'
  /** An OpenAPI path template, such as `/api/v1/clusters/{cluster}`. */
  readonly path: string
}

/** The `…OfAll` permissions require access to all namespaces, and to all clusters unless the path names one. */
const anyone = { needs: 'anyone', limited: 'filtered' } as const
const viewer = { needs: 'viewer', limited: 'filtered' } as const
const viewerOfAll = { needs: 'viewer', limited: 'refused' } as const
const sender = { needs: 'sender', limited: 'byCluster' } as const
const editor = { needs: 'editor', limited: 'filtered' } as const
const editorByCluster = { needs: 'editor', limited: 'byCluster' } as const
const editorOfAll = { needs: 'editor', limited: 'refused' } as const
const adminOfAll = { needs: 'admin', limited: 'refused' } as const
/** For renaming, archiving and deleting a cluster. These actions affect the grants and alert rules of other users. */
const unlimitedAdmin = { needs: 'admin', limited: 'never' } as const

export const routes = {
  livez: { path: '/livez', ...anyone },
  readyz: { path: '/readyz', ...anyone },
  exposition: { path: '/metrics', ...viewer },
  openapi: { path: '/api/v1/openapi.json', ...anyone },
  health: { path: '/api/v1/health', ...viewer },
  stream: { path: '/api/v1/stream', ...viewer },
  clusters: { path: '/api/v1/clusters', ...viewer },
  overview: { path: '/api/v1/overview', ...viewer },
  recordCosts: { path: '/api/v1/record-costs', ...viewerOfAll },
  allChanges: { path: '/api/v1/changes', ...viewer },
  searchClusters: { path: '/api/v1/search', ...viewer },
  cluster: { path: '/api/v1/clusters/{cluster}', ...viewer },
  renameCluster: { method: 'POST', path: '/api/v1/clusters/{cluster}/rename', ...unlimitedAdmin },
  archiveCluster: { method: 'POST', path: '/api/v1/clusters/{cluster}/archive', ...unlimitedAdmin },
  deleteCluster: { method: 'DELETE', path: '/api/v1/clusters/{cluster}', ...unlimitedAdmin },
  members: { path: '/api/v1/clusters/{cluster}/members', ...viewerOfAll },
  memberStates: { path: '/api/v1/clusters/{cluster}/member-states', ...viewerOfAll },
  leaderChanges: { path: '/api/v1/clusters/{cluster}/leader-changes', ...viewerOfAll },
  incidents: { path: '/api/v1/clusters/{cluster}/incidents', ...viewerOfAll },
  incident: { path: '/api/v1/clusters/{cluster}/incidents/{id}', ...viewerOfAll },
  addIncidentNote: { method: 'POST', path: '/api/v1/clusters/{cluster}/incidents/{id}/notes', ...editorOfAll },
  report: { path: '/api/v1/clusters/{cluster}/report', ...viewerOfAll },
  operations: { path: '/api/v1/clusters/{cluster}/operations', ...viewerOfAll },
  leases: { path: '/api/v1/clusters/{cluster}/leases', ...viewerOfAll },
  leaseHolders: { path: '/api/v1/clusters/{cluster}/lease-holders', ...viewerOfAll },
  applications: { path: '/api/v1/clusters/{cluster}/applications', ...viewerOfAll },
  etcdUsers: { path: '/api/v1/clusters/{cluster}/etcd-users', ...adminOfAll },
  kinds: { path: '/api/v1/clusters/{cluster}/kinds', ...viewerOfAll },
  metrics: { path: '/api/v1/clusters/{cluster}/metrics', ...viewerOfAll },
  series: { path: '/api/v1/clusters/{cluster}/series', ...viewerOfAll },
  activity: { path: '/api/v1/clusters/{cluster}/activity', ...viewerOfAll },
  growth: { path: '/api/v1/clusters/{cluster}/growth', ...viewerOfAll },
  ledger: { path: '/api/v1/clusters/{cluster}/ledger', ...viewerOfAll },
  search: { path: '/api/v1/clusters/{cluster}/search', ...viewer },
  changes: { path: '/api/v1/clusters/{cluster}/changes', ...viewer },
  keys: { path: '/api/v1/clusters/{cluster}/keys', ...viewer },
  value: { path: '/api/v1/clusters/{cluster}/value', ...viewer },
  history: { path: '/api/v1/clusters/{cluster}/history', ...viewer },
  diff: { path: '/api/v1/clusters/{cluster}/diff', ...viewer },
  blame: { path: '/api/v1/clusters/{cluster}/blame', ...viewer },
  compare: { path: '/api/v1/clusters/{cluster}/compare', ...viewer },
  export: { path: '/api/v1/clusters/{cluster}/export', ...viewer },
  rollback: { path: '/api/v1/clusters/{cluster}/rollback', ...viewer },
  exportChanges: { path: '/api/v1/clusters/{cluster}/changes/export', ...viewer },
  deletions: { path: '/api/v1/clusters/{cluster}/deletions', ...viewer },
  fights: { path: '/api/v1/clusters/{cluster}/fights', ...viewer },
  encryption: { path: '/api/v1/clusters/{cluster}/encryption', ...viewerOfAll },
  podConfig: { path: '/api/v1/clusters/{cluster}/pod-config', ...viewer },
  author: { path: '/api/v1/clusters/{cluster}/author', ...viewer },
  explain: { path: '/api/v1/clusters/{cluster}/explain', ...viewer },
  effects: { path: '/api/v1/clusters/{cluster}/effects', ...viewer },
  triage: { path: '/api/v1/clusters/{cluster}/triage', ...viewer },
  problems: { path: '/api/v1/clusters/{cluster}/problems', ...viewer },
  requests: { path: '/api/v1/clusters/{cluster}/requests', ...viewerOfAll },
  clients: { path: '/api/v1/clusters/{cluster}/clients', ...viewerOfAll },
  sendAuditEvents: { method: 'POST', path: '/api/v1/clusters/{cluster}/audit-events', ...sender },
  logLines: { path: '/api/v1/clusters/{cluster}/logs', ...viewer },
  logRequests: { path: '/api/v1/clusters/{cluster}/logs/requests', ...viewer },
  logStops: { path: '/api/v1/clusters/{cluster}/logs/stops', ...viewer },
  logSources: { path: '/api/v1/clusters/{cluster}/logs/sources', ...viewer },
  sendLogs: { method: 'POST', path: '/api/v1/clusters/{cluster}/logs', ...sender },
  alerts: { path: '/api/v1/alerts', ...viewer },
  alert: { path: '/api/v1/alerts/{id}', ...viewer },
  alertHistory: { path: '/api/v1/alerts/history', ...viewer },
  acknowledgeAlert: { method: 'POST', path: '/api/v1/alerts/{id}/acknowledge', ...editor },
  alertRules: { path: '/api/v1/alert-rules', ...viewer },
  createAlertRule: { method: 'POST', path: '/api/v1/alert-rules', ...editorByCluster },
  backtestAlertRule: { method: 'POST', path: '/api/v1/alert-rules/backtest', ...viewer },
  alertRuleFile: { path: '/api/v1/alert-rules/export', ...viewer },
  alertRuleCode: { path: '/api/v1/alert-rule-code', ...viewer },
  importAlertRules: { method: 'POST', path: '/api/v1/alert-rule-code', ...editorByCluster },
  grafanaDashboard: { path: '/api/v1/grafana-dashboard', ...viewer },
  alertRule: { path: '/api/v1/alert-rules/{id}', ...viewer },
  changeAlertRule: { method: 'PUT', path: '/api/v1/alert-rules/{id}', ...editorByCluster },
  deleteAlertRule: { method: 'DELETE', path: '/api/v1/alert-rules/{id}', ...editorByCluster },
  releases: { path: '/api/v1/clusters/{cluster}/releases', ...viewer },
  release: { path: '/api/v1/clusters/{cluster}/release', ...viewer },
  gitops: { path: '/api/v1/clusters/{cluster}/gitops', ...viewer },
  workloads: { path: '/api/v1/clusters/{cluster}/workloads', ...viewer },
  workload: { path: '/api/v1/clusters/{cluster}/workloads/{kind}/{namespace}/{name}', ...viewer },
  workloadSummary: { path: '/api/v1/clusters/{cluster}/workload-summary', ...viewer },
  silences: { path: '/api/v1/silences', ...viewer },
  createSilence: { method: 'POST', path: '/api/v1/silences', ...editor },
  silence: { path: '/api/v1/silences/{id}', ...viewer },
  changeSilence: { method: 'PUT', path: '/api/v1/silences/{id}', ...editor },
  deleteSilence: { method: 'DELETE', path: '/api/v1/silences/{id}', ...editor },
  channels: { path: '/api/v1/channels', ...viewerOfAll },
  createChannel: { method: 'POST', path: '/api/v1/channels', ...editorOfAll },
  channel: { path: '/api/v1/channels/{id}', ...viewerOfAll },
  changeChannel: { method: 'PUT', path: '/api/v1/channels/{id}', ...editorOfAll },
  deleteChannel: { method: 'DELETE', path: '/api/v1/channels/{id}', ...editorOfAll },
  testChannel: { method: 'POST', path: '/api/v1/channels/{id}/test', ...editorOfAll },
  verify: { path: '/api/v1/clusters/{cluster}/verify', ...viewerOfAll },
  retention: { path: '/api/v1/clusters/{cluster}/retention', ...viewerOfAll },
  setRetention: { method: 'PUT', path: '/api/v1/clusters/{cluster}/retention', ...adminOfAll },
  previewRetention: { method: 'POST', path: '/api/v1/clusters/{cluster}/retention/preview', ...adminOfAll },
  redaction: { path: '/api/v1/clusters/{cluster}/redaction', ...viewerOfAll },
  probableCredentials: { path: '/api/v1/clusters/{cluster}/probable-credentials', ...viewerOfAll },
  operatorLog: { path: '/api/v1/operator-log', ...adminOfAll },
  session: { path: '/api/v1/session', ...anyone },
  signIn: { method: 'POST', path: '/api/v1/session', ...anyone },
  signOut: { method: 'DELETE', path: '/api/v1/session', ...anyone },
  signInWithLink: { method: 'POST', path: '/api/v1/session/link', ...anyone },
  beginSignIn: { path: '/api/v1/session/oidc', ...anyone },
  finishSignIn: { path: '/api/v1/session/oidc/callback', ...anyone },
  changePassword: { method: 'PUT', path: '/api/v1/session/password', ...viewer },
  users: { path: '/api/v1/users', ...adminOfAll },
  createUser: { method: 'POST', path: '/api/v1/users', ...adminOfAll },
  changeUser: { method: 'PUT', path: '/api/v1/users/{id}', ...adminOfAll },
  deleteUser: { method: 'DELETE', path: '/api/v1/users/{id}', ...adminOfAll },
  createUserLink: { method: 'POST', path: '/api/v1/users/{id}/link', ...adminOfAll },
  endUserSessions: { method: 'DELETE', path: '/api/v1/users/{id}/sessions', ...adminOfAll },
  tokens: { path: '/api/v1/tokens', ...adminOfAll },
  createToken: { method: 'POST', path: '/api/v1/tokens', ...adminOfAll },
  deleteToken: { method: 'DELETE', path: '/api/v1/tokens/{id}', ...adminOfAll },
  checkConnection: { method: 'POST', path: '/api/v1/connection-check', ...adminOfAll },
  kubeContexts: { path: '/api/v1/kube-contexts', ...adminOfAll },
  connect: { method: 'POST', path: '/api/v1/connections', ...adminOfAll },
  configuration: { path: '/api/v1/configuration', ...adminOfAll },
  about: { path: '/api/v1/about', ...viewer },
} as const satisfies Record<string, Route>

export type RouteName = keyof typeof routes
