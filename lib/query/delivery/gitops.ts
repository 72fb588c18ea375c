import type { InputOf, ResponseOf } from '../../contract'
import { objectAt, textAt } from '../../kubernetes/kinds/fields'
import { compareFingerprints } from '../../kubernetes/redact/fingerprint'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { timeOf } from '../common/instant'
import { bytesOfText, textOfBytes } from '../common/keyBytes'
import { clusterOf, type Scope } from '../common/scope'
import { recordedObject } from '../restore/recordedObject'
import { structuralDiff } from '../values/structuralDiff'
import { changedMetadata } from './changedMetadata'
import { commitUrl, type Source, sourceOf, syncAt, toolManagers } from './syncs'

/** Links a change to the Argo CD or Flux sync that made it, or marks it as made by someone else. */

type GitopsResult = ResponseOf<'gitops'>
const unmanaged: GitopsResult = { source: null, sync: null, manual: null }
/** A sync reports its result within this time after its last change, which includes health checks. */
const syncMs = 600_000
const maxVersions = 50
const controlPlane = /^(kube-controller-manager|kube-scheduler|kube-apiserver|kubelet|k3s)$/

export async function gitops(scope: Scope, input: InputOf<'gitops'>): Promise<GitopsResult> {
  const cluster = await clusterOf(scope, input.cluster)
  const revision = BigInt(input.revision)
  const epoch = input.epoch ?? cluster.epochs.at(-1)?.epoch ?? 1
  const filter = {
    epoch,
    fromRevision: revision,
    toRevision: revision,
    ...(input.key && { key: bytesOfText(input.key) }),
  }
  const [change] = await scope.reader.changes(cluster, filter, { order: 'asc', limit: 1, after: null })
  if (change === undefined || change.origin !== 'watch' || !['spec', 'metadata'].includes(change.significance))
    return unmanaged
  const { labels, annotations, isOwned } = await changedMetadata(scope, cluster, change)
  // An owned object is not attributed to a tool, because operators copy their labels and annotations to it.
  const found = isOwned ? null : sourceOf(change.name, labels, annotations)
  if (found === null) return unmanaged
  const history = new History(scope, cluster, change)
  const key = await history.keyOf(found)
  const isByTool = toolManagers[found.tool].test(change.manager ?? '')
  if (found.isGuessed && key === null && !isByTool) return unmanaged

  const source = { tool: found.tool, kind: found.kind, name: found.name, key: key && textOfBytes(key) }
  if (isByTool) return { source, sync: key && (await history.sync(found, key)), manual: null }
  // A deletion, or a write that only removes fields, has no field manager.
  if (change.manager === null || change.op !== 'update' || controlPlane.test(change.manager))
    return { ...unmanaged, source }
  const revert = await history.revert(found)
  return {
    source,
    sync: null,
    manual: { revertedAt: revert && timeOf(revert.atMs), revertedRevision: revert && String(revert.revision) },
  }
}

const bookkeeping = /^(status|metadata\.(generation|managedFields|resourceVersion))\b|last-applied-configuration/
const changedPaths = (before: unknown, after: unknown) =>
  structuralDiff(before, after).flatMap(({ path }) => (bookkeeping.test(path) ? [] : path))

/** The history around one change. */
class History {
  constructor(
    private readonly scope: Scope,
    private readonly cluster: ClusterRow,
    private readonly change: ChangeRow,
  ) {}

  async keyOf({
    resource,
    namespace,
    name,
  }: Pick<Source, 'resource' | 'namespace' | 'name'>): Promise<Uint8Array | null> {
    const { epoch, revision } = this.change
    const filter = {
      epoch,
      resources: [resource],
      name,
      toRevision: revision,
      ...(namespace && { namespaces: [namespace] }),
    }
    const [last] = await this.scope.reader.changes(this.cluster, filter, { order: 'desc', limit: 1, after: null })
    return last === undefined || last.op === 'delete' ? null : last.key
  }

  async sync(source: Source, key: Uint8Array): Promise<GitopsResult['sync']> {
    const { revision, atMs } = this.change
    const later = (await this.#after(key, false)).filter((row) => row.atMs <= atMs + syncMs)
    for (const version of [revision, ...later.map((row) => row.revision)]) {
      const object = await this.#object(key, version)
      const sync = object && syncAt(source, object, atMs, version > revision)
      if (!sync) continue
      const reference = objectAt(objectAt(object, 'spec'), 'sourceRef')
      const name = reference.kind === 'GitRepository' ? textAt(reference, 'name') : null
      const namespace = textAt(reference, 'namespace') ?? source.namespace
      const repositoryKey =
        name === null
          ? null
          : await this.keyOf({ resource: 'gitrepositories.source.toolkit.fluxcd.io', namespace, name })
      const repository =
        repositoryKey && textAt(objectAt((await this.#object(repositoryKey, revision)) ?? {}, 'spec'), 'url')
      return { commit: sync.commit, url: commitUrl(sync.repository ?? repository, sync.commit) }
    }
    return null
  }

  /** Finds the first later write that restores the edited fields, or in which the GitOps tool overwrites them. */
  async revert({ tool }: Source): Promise<ChangeRow | null> {
    const { key, revision, epoch } = this.change
    const before = await this.scope.reader.valueAt(this.cluster, epoch, key, revision - 1n)
    const [old, edit] = [before && recordedObject(before), await this.#object(key, revision)]
    const edited = changedPaths(old, edit)
    for (const row of await this.#after(key, true)) {
      if (row.op === 'delete') return null
      if (old === null) {
        if (
          before?.fingerprint &&
          row.fingerprint &&
          compareFingerprints(before.fingerprint, row.fingerprint) !== 'changed'
        )
          return row
        continue
      }
      const later = await this.#object(key, row.revision)
      const [sinceOld, sinceEdit] = [changedPaths(old, later), changedPaths(edit, later)]
      const isByTool = toolManagers[tool].test(row.manager ?? '')
      if (
        edited.length > 0 &&
        edited.every((path) => !sinceOld.includes(path) || (isByTool && sinceEdit.includes(path)))
      )
        return row
    }
    return null
  }

  #after(key: Uint8Array, onlyEdits: boolean): Promise<ChangeRow[]> {
    const { epoch, revision } = this.change
    const filter = {
      epoch,
      key,
      fromRevision: revision + 1n,
      ...(onlyEdits && { significances: ['spec', 'metadata'] as const }),
    }
    return this.scope.reader.changes(this.cluster, filter, { order: 'asc', limit: maxVersions, after: null })
  }

  async #object(key: Uint8Array, revision: bigint) {
    const row = await this.scope.reader.valueAt(this.cluster, this.change.epoch, key, revision)
    return row && recordedObject(row)
  }
}
