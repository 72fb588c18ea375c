import type { DriftSource } from '../../contract'
import type { JsonObject } from '../../core/json/jsonObject'
import { objectAt, objectsAt } from '../../kubernetes/decode/fields'
import { apiGroupOf, labelsIn, metadataOf, timeAt } from '../../kubernetes/decode/identity'
import { keptContentAt } from '../common/keptValue'
import { recordedObject } from '../common/recordedObject'
import type { ConfiguredVersion } from './configuredVersion'
import type { DriftScope } from './driftScope'
import { noRecord, type ToolRecord } from './toolRecord'

/** Reads what the status of an Argo CD Application or a Flux Kustomization says about one of its objects. */

/** Argo CD's timestamps have one-second precision and come from another clock. */
const toleranceMs = 2_000

export async function syncRecord(
  scope: DriftScope,
  source: DriftSource,
  version: ConfiguredVersion,
): Promise<ToolRecord> {
  const { reader, cluster, epoch } = scope
  const isArgo = source.kind === 'Application'
  const resource = isArgo ? 'applications.argoproj.io' : 'kustomizations.kustomize.toolkit.fluxcd.io'
  const id = `${resource} ${source.namespace} ${source.name}`
  const [last] = await scope.once(id, () => {
    const named = {
      resources: [resource],
      name: source.name,
      ...(source.namespace && { namespaces: [source.namespace] }),
    }
    const page = { order: 'desc', limit: 1, after: null, withoutSummaries: true } as const
    return reader.changes(cluster, { ...named, epoch, toRevision: scope.revision }, page)
  })
  if (last === undefined) return noRecord
  const objectOf = async (revision: bigint) => {
    const row = await keptContentAt(reader, cluster, epoch, last.key, revision)
    return (row && recordedObject(row)) ?? {}
  }
  const present = await objectOf(scope.revision)
  const isEnding = last.op === 'delete' || metadataOf(present).deletionTimestamp !== undefined
  const read = isArgo ? argoRecord : fluxRecord
  const record = read(version, present, objectOf)
  return { ...noRecord, ...record, ...(isEnding && { isWanted: false }) }
}

type SyncRecord = (
  version: ConfiguredVersion,
  present: JsonObject,
  objectOf: (revision: bigint) => Promise<JsonObject>,
) => Pick<ToolRecord, 'isWanted' | 'runsAfter'>

const argoRecord: SyncRecord = ({ object, row }, present, objectOf) => {
  const resourcesIn = (application: JsonObject) => objectsAt(objectAt(application, 'status'), 'resources')
  const entryIn = (application: JsonObject) =>
    resourcesIn(application).find(
      ({ group = '', kind, namespace = null, name }) =>
        group === apiGroupOf(object.apiVersion) &&
        kind === object.kind &&
        namespace === row.namespace &&
        name === row.name,
    )
  const entry = entryIn(present)
  return {
    isWanted: resourcesIn(present).length === 0 ? undefined : entry !== undefined && entry.requiresPruning !== true,
    // Argo CD compares the object with its manifest, which says as much as a sync.
    async runsAfter(since, through) {
      const application = await objectOf(through)
      const comparedMs = timeAt(objectAt(application, 'status'), 'reconciledAt') ?? 0
      return comparedMs > since.atMs + toleranceMs && entryIn(application)?.status === 'Synced'
        ? [{ atMs: comparedMs }]
        : []
    },
  }
}

const fluxRecord: SyncRecord = ({ object, row }, present, objectOf) => {
  const inventory = objectsAt(objectAt(objectAt(present, 'status'), 'inventory'), 'entries')
  // Flux writes a colon in a name as two underscores.
  const own = [row.namespace ?? '', row.name?.replaceAll(':', '__'), apiGroupOf(object.apiVersion), object.kind].join(
    '_',
  )
  const settings = { ...labelsIn(metadataOf(object), 'labels'), ...labelsIn(metadataOf(object), 'annotations') }
  const isSkipped =
    settings['kustomize.toolkit.fluxcd.io/reconcile'] === 'disabled' ||
    /^(ignore|ifnotpresent)$/i.test(settings['kustomize.toolkit.fluxcd.io/ssa'] ?? '')
  return {
    isWanted: inventory.length === 0 ? undefined : inventory.some(({ id }) => id === own),
    async runsAfter(since, through) {
      const statusAt = async (revision: bigint) => objectAt(await objectOf(revision), 'status')
      const [was, is] = [await statusAt(since.revision), await statusAt(through)]
      // A revision that was already being applied can have passed the object before the edit.
      const isNew = is.lastAppliedRevision !== undefined && is.lastAppliedRevision !== was.lastAttemptedRevision
      const ready = objectsAt(is, 'conditions').find(({ type, status }) => type === 'Ready' && status === 'True')
      if (isSkipped || was.lastAttemptedRevision === undefined || !isNew || ready === undefined) return []
      return [{ atMs: timeAt(ready, 'lastTransitionTime') ?? since.atMs }]
    },
  }
}
