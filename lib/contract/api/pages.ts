import { basePath } from '../../core/basePath'
import type { Alert } from '../alerts/alert'

/**
 * URL builders for the web UI. Notifications and reports keep these links for years, so published URLs must keep
 * working. `shared` is the query string that is preserved during navigation: the range and namespace, for example.
 */
type Search = Readonly<Record<string, string | null | undefined>>

const filterParams = new Set(
  'q key keyBase64 prefix resource name manager user author people kind health at'.split(' '),
)

/** A page of one cluster, such as `members` or `alerts/rules`. Null and empty parameters are omitted. */
export function screenHref(cluster: string, screen: string, params: Search = {}, shared = ''): string {
  const kept = new URLSearchParams(shared)
  // The selected namespace must not hide what a link with its own filter points to.
  if (screen !== 'history/object' && Object.keys(params).some((name) => filterParams.has(name)))
    kept.delete('namespace')
  return `${basePath}/c/${encodeURIComponent(cluster)}/${screen}${searchOf(params, kept.toString())}`
}

function searchOf(params: Search, shared: string): string {
  const search = new URLSearchParams(shared)
  for (const [name, value] of Object.entries(params)) if (value) search.set(name, value)
  const text = search.toString()
  return text === '' ? '' : `?${text}`
}

export const allClustersHref = (params: Search): string => `${basePath}/clusters${searchOf(params, '')}`

/** The changes of all clusters. */
export function allHistoryHref(params: Search, shared = ''): string {
  return `${basePath}/history${searchOf(params, shared)}`
}

/** Identifies a key as text, or as base64 if it is not valid UTF-8. */
export interface KeyName {
  readonly key?: string | undefined
  readonly keyBase64?: string | undefined
}

export function keyParams(named: KeyName): Record<'key', string> | Record<'keyBase64', string> {
  return named.key === undefined ? { keyBase64: named.keyBase64 ?? '' } : { key: named.key }
}

/** The version history of one key. `from` and `to` are change IDs. */
export function objectHref(
  cluster: string,
  named: KeyName,
  ends: { readonly from?: string | undefined; readonly to?: string | undefined },
  shared = '',
): string {
  return screenHref(cluster, 'history/object', { ...keyParams(named), ...ends }, shared)
}

/** Identifies a workload in URLs. `namespace` is null if cluster-scoped. A custom resource's kind is `Kind.group`. */
export interface WorkloadName {
  readonly kind: string
  readonly namespace: string | null
  readonly name: string
}

/** The kinds in these API groups are unambiguous, so URLs omit the group. */
const builtInGroups = ['', 'apps', 'batch']

/** Returns the name of a workload in URLs. Custom resources use `Kind.group`, because two groups can share a kind. */
export function workloadName(item: WorkloadName & { readonly group: string }): WorkloadName {
  const kind = builtInGroups.includes(item.group) ? item.kind : `${item.kind}.${item.group}`
  return { kind, namespace: item.namespace, name: item.name }
}

const workloadScreen = ({ kind, namespace, name }: WorkloadName) =>
  `workloads/${[kind, namespace ?? '-', name].map(encodeURIComponent).join('/')}`

export function workloadHref(cluster: string, item: WorkloadName & { readonly group: string }, shared = ''): string {
  return screenHref(cluster, workloadScreen(workloadName(item)), {}, shared)
}

/** The page of the operation that has this change, such as `e1-42`. */
export const operationHref = (cluster: string, changeId: string): string =>
  screenHref(cluster, `history/operations/${encodeURIComponent(changeId)}`)

export const recoveryHref = (cluster: string): string => `${screenHref(cluster, 'members')}#recovery`

export const maintenanceHref = (cluster: string): string => `${screenHref(cluster, 'members')}#maintenance`

export function incidentHref(cluster: string, id: string): string {
  return screenHref(cluster, `incidents/${encodeURIComponent(id)}`)
}

/** Identifies a leader change by its new Raft term. An imported change has no term, so its Unix time in ms is used. */
export function leaderChangeId({ term, at }: { readonly term: string; readonly at: string }): string {
  return term === '0' ? String(Date.parse(at)) : term
}

/** The page of one leader change. `id` is its {@link leaderChangeId}. */
export function leaderChangeHref(cluster: string, id: string, shared = ''): string {
  return screenHref(cluster, `members/incidents/${encodeURIComponent(id)}`, {}, shared)
}

/** The page of one leader change of an application. */
export function takeoverHref(
  cluster: string,
  prefix: string,
  { epoch, revision }: { readonly epoch: number; readonly revision: string },
): string {
  return screenHref(cluster, `members/leases/${epoch}/${revision}`, { prefix })
}

export type AlertsTab = 'firing' | 'rules' | 'silences' | 'channels' | 'history'

export function alertsHref(cluster: string, tab: AlertsTab, shared = ''): string {
  return screenHref(cluster, tab === 'firing' ? 'alerts' : `alerts/${tab}`, {}, shared)
}

/** The page of one alert. It remains valid after the alert resolves. */
export function alertHref({ cluster, id }: Pick<Alert, 'cluster' | 'id'>, shared = ''): string {
  return screenHref(cluster, `alerts/firing/${encodeURIComponent(id)}`, {}, shared)
}

/** Pass `new` as the rule to open the form for a new rule. */
export function ruleHref(cluster: string, rule: string): string {
  return screenHref(cluster, `alerts/rules/${encodeURIComponent(rule)}`)
}

/** Opens the form for a new silence, with an alert's labels filled in as matchers. */
export function silenceHref(cluster: string, labels: Readonly<Record<string, string>>): string {
  return screenHref(cluster, 'alerts/silences', { new: JSON.stringify(labels) })
}

/** An empty `prefix` compares the entire keyspace. `from` defaults to the start of the page's time range. */
export function compareHref(
  cluster: string,
  params: { readonly prefix?: string; readonly from?: string; readonly to?: string },
  shared = '',
): string {
  return screenHref(cluster, 'compare', params, shared)
}

/** Returns a link to the page that is likely to show an alert's cause, or null if its labels suggest none. */
export function causeHref(
  cluster: string,
  alert: Pick<Alert, 'labels'> & Partial<Pick<Alert, 'annotations'>>,
): { readonly href: string; readonly label: string } | null {
  const { kind, namespace, name, prefix, resource, member, application, incident } = alert.labels
  if (incident !== undefined) return { href: incidentHref(cluster, incident), label: 'Incident' }
  if (application !== undefined) return { href: screenHref(cluster, 'members/leases'), label: 'Leaders' }
  if (alert.labels.object_kind !== undefined) return { href: screenHref(cluster, 'overview'), label: 'Problems' }
  if (kind !== undefined && name !== undefined) {
    const workload = { kind, namespace: namespace ?? null, name: alert.annotations?.run ?? name }
    return { href: screenHref(cluster, workloadScreen(workload)), label: kind }
  }
  if (resource !== undefined) {
    return { href: screenHref(cluster, 'history', { resource, namespace, name }), label: 'Changes' }
  }
  if (prefix !== undefined) return { href: screenHref(cluster, 'revisions'), label: 'Growth' }
  if (member !== undefined) return { href: screenHref(cluster, 'members'), label: 'Members' }
  return null
}
