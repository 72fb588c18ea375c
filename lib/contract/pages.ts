import { basePath } from '../core/basePath'
import type { Alert } from './alert'

/**
 * The addresses of the pages. Messages and reports link to them for years, so an address that was given out keeps
 * working. `shared` is what stays when one moves on: range, zoom, axis, pause.
 */
type Search = Readonly<Record<string, string | null | undefined>>

/** A screen of one cluster, `members` or `alerts/rules`, with its own parameters; null and empty ones are left out. */
export function screenHref(cluster: string, screen: string, params: Search = {}, shared = ''): string {
  return `${basePath}/c/${encodeURIComponent(cluster)}/${screen}${searchOf(params, shared)}`
}

function searchOf(params: Search, shared: string): string {
  const search = new URLSearchParams(shared)
  for (const [name, value] of Object.entries(params)) if (value) search.set(name, value)
  const text = search.toString()
  return text === '' ? '' : `?${text}`
}

/** The changes of all clusters. */
export const allHistoryPath = `${basePath}/history`

export function allHistoryHref(params: Search, shared = ''): string {
  return `${allHistoryPath}${searchOf(params, shared)}`
}

/** A key is named by its text, or by its bytes where they are no UTF-8. */
export interface KeyName {
  readonly key?: string | undefined
  readonly keyBase64?: string | undefined
}

/** The parameters that name a key in an address or a request; exactly one of the two. */
export function keyParams(named: KeyName): Record<'key', string> | Record<'keyBase64', string> {
  return named.key === undefined ? { keyBase64: named.keyBase64 ?? '' } : { key: named.key }
}

/** The versions of one key. `from` and `to` name versions as changeId.ts writes them. */
export function objectHref(
  cluster: string,
  named: KeyName,
  ends: { readonly from?: string | undefined; readonly to?: string | undefined },
  shared = '',
): string {
  return screenHref(cluster, 'history/object', { ...keyParams(named), ...ends }, shared)
}

/** Which workload; `namespace` is null for a cluster-scoped one, `kind` is `Kind.group` for a custom resource. */
export interface WorkloadName {
  readonly kind: string
  readonly namespace: string | null
  readonly name: string
}

/** Kinds of Kubernetes itself need no group to be told apart. */
const ownGroups = ['', 'apps', 'batch']

/** How an address names a workload: custom resources by `Kind.group`, as two groups may share a kind. */
export function workloadName(item: WorkloadName & { readonly group: string }): WorkloadName {
  const kind = ownGroups.includes(item.group) ? item.kind : `${item.kind}.${item.group}`
  return { kind, namespace: item.namespace, name: item.name }
}

const workloadScreen = ({ kind, namespace, name }: WorkloadName) =>
  `workloads/${[kind, namespace ?? '-', name].map(encodeURIComponent).join('/')}`

export function workloadHref(cluster: string, item: WorkloadName & { readonly group: string }, shared = ''): string {
  return screenHref(cluster, workloadScreen(workloadName(item)), {}, shared)
}

/** The page of one leader change, named by the term that it began. */
export function incidentHref(cluster: string, term: string, shared = ''): string {
  return screenHref(cluster, `members/incidents/${encodeURIComponent(term)}`, {}, shared)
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

/** One alert, also after its end. */
export function alertHref({ cluster, id }: Pick<Alert, 'cluster' | 'id'>, shared = ''): string {
  return screenHref(cluster, `alerts/firing/${encodeURIComponent(id)}`, {}, shared)
}

/** `new` stands for a rule that is not there yet. */
export function ruleHref(cluster: string, rule: string): string {
  return screenHref(cluster, `alerts/rules/${encodeURIComponent(rule)}`)
}

/** Opens the form with the labels of an alert as matchers. */
export function silenceHref(cluster: string, labels: Readonly<Record<string, string>>): string {
  return screenHref(cluster, 'alerts/silences', { new: JSON.stringify(labels) })
}

/** `prefix` empty: the whole keyspace. Without `from` it is the start of the page's range. */
export function compareHref(
  cluster: string,
  given: { readonly prefix?: string; readonly from?: string; readonly to?: string },
  shared = '',
): string {
  return screenHref(cluster, 'compare', given, shared)
}

/** Where the cause of an alert is to be seen, besides its chart. Null where nothing more is known than the chart. */
export function causeHref(
  cluster: string,
  alert: Pick<Alert, 'labels'>,
): { readonly href: string; readonly words: string } | null {
  const { kind, namespace, name, prefix, resource, member, application } = alert.labels
  if (application !== undefined) return { href: screenHref(cluster, 'members/leases'), words: 'Leaders' }
  if (kind !== undefined && name !== undefined) {
    return {
      href: screenHref(cluster, workloadScreen({ kind, namespace: namespace ?? null, name })),
      words: kind,
    }
  }
  if (resource !== undefined) {
    return { href: screenHref(cluster, 'history', { resource, namespace, name }), words: 'Changes' }
  }
  if (prefix !== undefined) return { href: screenHref(cluster, 'revisions'), words: 'What grows' }
  if (member !== undefined) return { href: screenHref(cluster, 'members'), words: 'Members' }
  return null
}
