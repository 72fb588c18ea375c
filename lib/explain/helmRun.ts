import { prefixRange } from '../core/text/keyBytes'
import { labelsIn, metadataOf } from '../kubernetes/decode/identity'
import { labelsOf, objectIn, textIn } from '../kubernetes/dependencies/paths'
import { syncSourceOf } from '../kubernetes/dependencies/syncs'
import type { ChangeRow } from '../store/store'
import { keyTextOf, type ObjectHistory } from './objectHistory'
import { type Release, releaseIn, releasePrefix } from './rules/release'
import type { ObjectChange, ObjectVersion } from './version'

/** Finds the run of Helm that made a write, from the `status` labels of the release's Secrets. */

export interface HelmRun extends Release {
  readonly action: string
}

const actions = new Map([
  ['pending-install', 'install'],
  ['pending-upgrade', 'upgrade'],
  ['pending-rollback', 'rollback'],
  ['uninstalling', 'uninstall'],
])
/** Helm creates the namespace and CRDs, and deletes old revisions, at most this long before it records a run. */
export const preparationMs = 10_000
/** Helm's default time limit for a hook. */
const hookMs = 300_000
/** The writes to Secrets that are searched for the start of a run. */
const maxSecretWrites = 10

/** The release that an object's annotations name. */
export function annotatedRelease({ before, after }: ObjectChange): Omit<Release, 'version'> | null {
  const annotations = objectIn((after ?? before)?.object, 'metadata.annotations')
  const [name, namespace] = ['name', 'namespace'].map((part) => annotations[`meta.helm.sh/release-${part}`])
  return typeof name === 'string' && typeof namespace === 'string' ? { name, namespace } : null
}

export const isHelmHook = ({ before, after }: ObjectChange): boolean =>
  objectIn((after ?? before)?.object, 'metadata.annotations')['helm.sh/hook'] !== undefined

export const namesRelease = (change: ObjectChange): boolean =>
  releaseIn(change.row) !== null || annotatedRelease(change) !== null || isHelmHook(change)

/** A program that has Helm as a library writes the Secret and the objects under its own name. */
async function runIn(history: ObjectHistory, row: ChangeRow, client: string): Promise<HelmRun | null> {
  const release = /^$|helm/i.test(client) || client === row.manager ? releaseIn(row) : null
  const secret = release && (await history.at(keyTextOf(row), row.revision))
  const action = actions.get(textIn(labelsOf(secret?.object), 'status'))
  return release === null || action === undefined ? null : { ...release, action }
}

const helmReleases = 'helmreleases.helm.toolkit.fluxcd.io'

/** Flux keeps the Secrets of a release beside its HelmRelease, also if it installs into another namespace. */
async function storageOfFlux(history: ObjectHistory, change: ObjectChange, target: string): Promise<string[]> {
  const { row, revision, before, after } = change
  const metadata = metadataOf((after ?? before)?.object ?? {})
  const source = syncSourceOf(row.name, labelsIn(metadata, 'labels'), {})
  const isForTarget = ({ object }: ObjectVersion) => textIn(object, 'spec.targetNamespace') === target
  // A hook has no labels that name its HelmRelease.
  const found =
    source?.resource === helmReleases
      ? [await history.get(helmReleases, source.namespace, source.name, revision)]
      : (await history.all(helmReleases, null, revision)).filter(isForTarget)
  return found.flatMap((one) => {
    const named = ['spec', 'status'].map((part) => textIn(one?.object, `${part}.storageNamespace`)).find(Boolean)
    return named ?? one?.namespace ?? []
  })
}

/** `client` is the write's field manager or user agent, and is empty if both are unknown. */
export async function helmRunOf(history: ObjectHistory, change: ObjectChange, client: string): Promise<HelmRun | null> {
  const { row } = change
  if (/^kubectl/.test(client) || !(/helm/i.test(client) || namesRelease(change))) return null
  const release = releaseIn(row) ?? annotatedRelease(change)
  const namespace = release?.namespace ?? (row.resource === 'namespaces' ? row.name : row.namespace)
  const run = await runWithSecretsIn(history, change, client, namespace)
  if (run !== null || namespace === null || client !== 'helm-controller') return run
  const others = new Set(await storageOfFlux(history, change, namespace)).difference(new Set([namespace]))
  const runs = await Promise.all([...others].map((one) => runWithSecretsIn(history, change, client, one)))
  const [only = null, ...more] = runs.filter((one) => one !== null)
  return more.length === 0 ? only : null
}

async function runWithSecretsIn(
  history: ObjectHistory,
  change: ObjectChange,
  client: string,
  namespace: string | null,
) {
  const { row, revision, atMs } = change
  const own = releaseIn(row)
  const release = own ?? annotatedRelease(change)
  const prefix = namespace === null ? '' : `${releasePrefix}${release === null ? '' : `${release.name}.v`}`
  const keyRange = prefixRange(history.keyOf('secrets', namespace, prefix))
  const runsIn = (rows: readonly ChangeRow[]) => Promise.all(rows.map((one) => runIn(history, one, client)))
  const onlyRunIn = async (rows: readonly ChangeRow[]) => {
    const [run = null, ...others] = (await runsIn(rows)).filter((one) => one !== null)
    return others.every((one) => one.name === run?.name && one.namespace === run.namespace) ? run : null
  }
  const nextRun = async () => {
    const soon = { keyRange, ops: ['create'] as const, fromRevision: revision, toMs: atMs + preparationMs }
    return onlyRunIn(await history.changes(soon, maxSecretWrites, 'asc'))
  }
  const earlier = { keyRange, toRevision: revision }
  if (own !== null) {
    const writes = await history.changes({ ...earlier, ops: ['create', 'update'] }, maxSecretWrites)
    const run = (await runsIn(writes)).find((one) => one !== null) ?? null
    if (row.op === 'delete') return run?.action === 'uninstall' ? run : nextRun()
    return run !== null && run.version >= own.version ? run : null
  }
  if (release !== null) return onlyRunIn(await history.changes(earlier, 1))
  // Hooks, CRDs and a created namespace name no release. They belong to a run if only one fits.
  const writes = await history.changes({ ...earlier, fromMs: atMs - hookMs }, maxSecretWrites)
  const newest = new Map(writes.toReversed().map((one) => [keyTextOf(one), one]))
  return (await onlyRunIn([...newest.values()])) ?? (row.namespace === null ? nextRun() : null)
}
