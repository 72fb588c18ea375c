import type { InputOf, ResponseOf } from '../../contract'
import { bytesOfText, textOfBytes } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { keptValueAt } from '../../history/common/keptValue'
import { recordedObject } from '../../history/common/recordedObject'
import { clusterOf, type Scope } from '../../history/common/scope'
import { type EditOutcome, outcomeOfEdit } from '../../history/drift/editOutcome'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt, textAt } from '../../kubernetes/decode/fields'
import {
  commitUrl,
  originOf,
  type Sync,
  type SyncSource,
  syncAt,
  syncSourceOf,
  toolManagers,
} from '../../kubernetes/dependencies/syncs'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { changedMetadata } from './changedMetadata'
import { namedObjectAt } from './namedObject'

/** Links a change to the Argo CD or Flux sync that made it, or says what became of a hand edit. */

type GitopsResult = ResponseOf<'gitops'>
const unmanaged: GitopsResult = { source: null, sync: null, manual: null }
/** A sync reports its result within this time after its last change. The time includes the sync's health checks. */
const syncMs = 600_000
const maxVersions = 50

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
  const found = isOwned ? null : syncSourceOf(change.name, labels, annotations)
  const edit = await outcomeOfEdit(scope, cluster, change)
  // Helm's own writes are shown as its operations, so only a hand edit names the release here.
  if (edit !== null && (found === null || edit.source.tool === 'Helm')) {
    const { tool, kind, name } = edit.source
    return { source: { tool, kind, name, key: null }, sync: null, manual: manualOf(edit) }
  }
  if (found === null) return unmanaged
  const history = new History(scope, cluster, change)
  const key = (await namedObjectAt(scope, cluster, change, found))?.key ?? null
  const isByTool = toolManagers[found.tool].test(change.manager ?? '')
  if (found.isGuessed && key === null && !isByTool && edit === null) return unmanaged

  const source = { tool: found.tool, kind: found.kind, name: found.name, key: key && textOfBytes(key) }
  if (isByTool) return { source, sync: key && (await history.sync(found, key)), manual: null }
  return { source, sync: null, manual: edit && manualOf(edit) }
}

const manualOf = ({ outcome, revert }: EditOutcome): GitopsResult['manual'] => ({
  outcome,
  revertedAt: revert && timeOf(revert.atMs),
  revertedRevision: revert && String(revert.revision),
})

/** The history around one change. */
class History {
  constructor(
    private readonly scope: Scope,
    private readonly cluster: ClusterRow,
    private readonly change: ChangeRow,
  ) {}

  async sync(source: SyncSource, key: Uint8Array): Promise<GitopsResult['sync']> {
    const { revision, atMs } = this.change
    const later = (await this.#after(key)).filter((row) => row.atMs <= atMs + syncMs)
    const versions = [revision, ...later.map((row) => row.revision)]
    for (const [index, version] of versions.entries()) {
      const object = await this.#object(key, version)
      const syncs = object === null ? [] : syncAt(source, object, atMs, version > revision)
      // List a Git commit before a chart version, because a user can look the commit up.
      const [main, ...others] = syncs.toSorted((a, b) => Number(a.kind !== undefined) - Number(b.kind !== undefined))
      if (object === null || main === undefined) continue
      const origin =
        source.tool === 'Flux' && main.kind === 'artifact' ? await this.#origin(main, key, versions.slice(index)) : null
      const repository = await this.#fluxRepository(source, object)
      const itemOf = ({ repository: own, ...sync }: Sync) => ({
        ...sync,
        url: commitUrl(own ?? repository, sync.commit),
      })
      return { ...itemOf(origin ?? main), ...(others.length > 0 && { others: others.map(itemOf) }) }
    }
    return null
  }

  async #origin(artifact: Sync, key: Uint8Array, versions: readonly bigint[]): Promise<Sync | null> {
    for (const version of versions) {
      const origin = originOf(artifact, (await this.#object(key, version)) ?? {})
      if (origin !== null) return origin
    }
    return null
  }

  async #fluxRepository(source: SyncSource, kustomization: JsonObject): Promise<string | null> {
    const reference = objectAt(objectAt(kustomization, 'spec'), 'sourceRef')
    const name = reference.kind === 'GitRepository' ? textAt(reference, 'name') : null
    if (name === null) return null
    const namespace = textAt(reference, 'namespace') ?? source.namespace
    const named = { resource: 'gitrepositories.source.toolkit.fluxcd.io', namespace, name }
    const found = await namedObjectAt(this.scope, this.cluster, this.change, named)
    return textAt(objectAt(found?.object ?? {}, 'spec'), 'url')
  }

  #after(key: Uint8Array): Promise<ChangeRow[]> {
    const { epoch, revision } = this.change
    const filter = { epoch, key, fromRevision: revision + 1n }
    return this.scope.reader.changes(this.cluster, filter, { order: 'asc', limit: maxVersions, after: null })
  }

  async #object(key: Uint8Array, revision: bigint) {
    const row = (await keptValueAt(this.scope.reader, this.cluster, this.change.epoch, key, revision)) ?? null
    return row && recordedObject(row)
  }
}
