import type { JsonObject } from '../decode/decodeObject'
import { conditionsOf, objectAt, objectsAt, textAt } from '../decode/fields'
import { type Labels, timeAt } from '../decode/identity'

/** The Argo CD or Flux object that manages an object, according to the managed object's labels and annotations. */

export interface SyncSource {
  readonly tool: 'Argo CD' | 'Flux'
  readonly kind: string
  readonly resource: string
  readonly namespace: string | null
  readonly name: string
  /** True if only `app.kubernetes.io/instance` names the source. Helm also sets that label, so it may be wrong. */
  readonly isGuessed?: boolean
}

/** The field managers of a sync. `argocd-server` is not one: it writes the edits that users make in Argo CD's UI. */
export const toolManagers = { 'Argo CD': /^argocd-(application-)?controller$/, Flux: /^(kustomize|helm)-controller$/ }
export const syncManagers = [
  'argocd-controller',
  'argocd-application-controller',
  'kustomize-controller',
  'helm-controller',
]

export const isSyncManager = (manager: string | null): boolean => syncManagers.includes(manager ?? '')

export { isHook } from '../decode/hook'

export function syncSourceOf(objectName: string | null, labels: Labels, annotations: Labels): SyncSource | null {
  for (const [kind, group] of [
    ['HelmRelease', 'helm'],
    ['Kustomization', 'kustomize'],
  ] as const) {
    const [name, namespace = null] = ['name', 'namespace'].map((part) => labels[`${group}.toolkit.fluxcd.io/${part}`])
    if (name)
      return { tool: 'Flux', kind, resource: `${kind.toLowerCase()}s.${group}.toolkit.fluxcd.io`, namespace, name }
  }
  const trackingId = annotations['argocd.argoproj.io/tracking-id']
  if (trackingId !== undefined && !trackingId.endsWith(`/${objectName}`)) return null
  const tracked = trackingId?.split(':')[0] ?? labels['argocd.argoproj.io/instance']
  // A Helm release annotation rules out Argo CD, which renders charts without making a release.
  if (tracked === undefined && annotations['meta.helm.sh/release-name'] !== undefined) return null
  // An Application outside Argo CD's own namespace is written as namespace_name.
  const [name, namespace = null] = (tracked ?? labels['app.kubernetes.io/instance'] ?? '').split('_').reverse()
  if (!name) return null
  return {
    tool: 'Argo CD',
    kind: 'Application',
    resource: 'applications.argoproj.io',
    namespace,
    name,
    isGuessed: tracked === undefined,
  }
}

export interface Sync {
  readonly commit: string
  readonly kind?: 'chart' | 'artifact'
  /** Set for Argo CD only. Flux refers to a GitRepository object instead. */
  readonly repository: string | null
}

/** Argo CD's timestamps have one-second precision and come from another clock. */
const toleranceMs = 2_000

/**
 * Returns the commit, chart or artifact of each source that was being synced at `atMs`, the time of a change.
 * The list is empty if no sync ran. `object` is a version of the Argo CD or Flux object, such as an Application.
 * `isLater` is true if that version was written after the change.
 */
export function syncAt({ tool, kind }: SyncSource, object: JsonObject, atMs: number, isLater: boolean): Sync[] {
  const status = objectAt(object, 'status')
  if (tool === 'Flux') {
    const isRunning = conditionsOf(object)?.some((one) => one.type === 'Reconciling' && one.status === 'True') ?? false
    // Use the revision of a reconciliation that was running at the time of the change. A short reconciliation may never
    // be recorded as running. In that case, use the first later version in which it has finished.
    const revision = isRunning !== isLater ? textAt(status, 'lastAttemptedRevision') : null
    if (revision === null) return []
    if (kind === 'HelmRelease') return [{ commit: revision, kind: 'chart', repository: null }]
    const sourceKind = textAt(objectAt(objectAt(object, 'spec'), 'sourceRef'), 'kind')
    const isGit = sourceKind === null ? !revision.includes('sha256:') : sourceKind === 'GitRepository'
    return [isGit ? fluxCommit(revision) : { commit: revision, kind: 'artifact', repository: null }]
  }
  const operation = objectAt(status, 'operationState')
  const [startedMs, finishedMs] = [timeAt(operation, 'startedAt'), timeAt(operation, 'finishedAt')]
  if (
    startedMs === null ||
    startedMs > atMs + toleranceMs ||
    (finishedMs !== null && (!isLater || finishedMs < atMs - toleranceMs))
  )
    return []
  const [result, wanted, spec] = [
    objectAt(operation, 'syncResult'),
    objectAt(objectAt(operation, 'operation'), 'sync'),
    objectAt(object, 'spec'),
  ]
  const synced = [result, wanted].find((one) => one.revision || one.revisions) ?? {}
  // Prefer the sources in the sync's result, because the spec may have changed since the sync.
  const sources = [synced, spec].map(sourcesIn).find((list) => list.length > 0) ?? []
  return [synced.revisions || synced.revision].flat().flatMap((commit, index): Sync | [] => {
    if (typeof commit !== 'string') return []
    const source = sources[index] ?? {}
    const repository = textAt(source, 'repoURL')
    if (source.chart) return { commit, kind: 'chart', repository: null }
    return repository?.startsWith('oci://') ? { commit, kind: 'artifact', repository: null } : { commit, repository }
  })
}

/** Names the sync that an Application or a Flux object reports as running. Null if there is none. */
export function runningSyncIn(object: JsonObject): string | null {
  const status = objectAt(object, 'status')
  const operation = objectAt(status, 'operationState')
  if (operation.startedAt !== undefined)
    return operation.finishedAt === undefined ? textAt(operation, 'startedAt') : null
  const isRunning = conditionsOf(object)?.some((one) => one.type === 'Reconciling' && one.status === 'True')
  return isRunning ? textAt(status, 'lastAttemptedRevision') : null
}

/** Whether such an object says that this sync has failed. Flux goes on reconciling after a failure. */
export function hasSyncFailed(object: JsonObject, id: string): boolean {
  const status = objectAt(object, 'status')
  const { startedAt, phase } = objectAt(status, 'operationState')
  if (startedAt !== undefined) return startedAt === id && (phase === 'Failed' || phase === 'Error')
  const isFailing = conditionsOf(object)?.some((one) => one.type === 'Ready' && one.status === 'False') ?? false
  return isFailing && status.lastAttemptedRevision === id
}

const sourcesIn = (parent: JsonObject) =>
  [...objectsAt(parent, 'sources'), objectAt(parent, 'source')].filter((source) => source.repoURL)

/** Extracts the commit from a Git revision in Flux's format, such as `main@sha1:HASH`. */
const fluxCommit = (revision: string): Sync => ({
  commit: revision.replace(/^.*(sha\d+:|\/)(?=[0-9a-f]{7,}$)/, ''),
  repository: null,
})

/** Returns the commit that an artifact was built from. A Kustomization reports it once the artifact is applied. */
export function originOf(artifact: Sync, kustomization: JsonObject): Sync | null {
  const status = objectAt(kustomization, 'status')
  const origin = status.lastAppliedRevision === artifact.commit ? textAt(status, 'lastAppliedOriginRevision') : null
  return origin ? fluxCommit(origin) : null
}

/** The commit's page on GitHub, GitLab, Gitea or Bitbucket. Credentials in the repository's URL are left out. */
export function commitUrl(repository: string | null, commit: string): string | null {
  const [, web, ssh, path] =
    /^(?:https?:\/\/(?:[^/@]*@)?([\w.:-]+)\/|(?:ssh:\/\/)?[\w.-]+@([\w.-]+)(?::\d+\/|[:/]))([\w./~-]+?)(?:\.git)?\/?$/.exec(
      repository ?? '',
    ) ?? []
  const host = web ?? ssh
  if (host === undefined || !/^[0-9a-f]{7,64}$/.test(commit)) return null
  return `${repository?.startsWith('http:') ? 'http' : 'https'}://${host}/${path}/${host === 'bitbucket.org' ? 'commits' : 'commit'}/${commit}`
}
