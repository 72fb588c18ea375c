import type { RollbackAdvice } from '../../contract'
import type { Scope } from '../../history/common/scope'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt, textAt } from '../../kubernetes/decode/fields'
import { controllerOf, labelsIn, metadataOf } from '../../kubernetes/decode/identity'
import { type SyncSource, syncSourceOf, toolManagers } from '../../kubernetes/dependencies/syncs'
import { managersOf } from '../../kubernetes/describe/managedFields'
import type { ClusterRow } from '../../store/store'
import { namedObjectAt } from '../delivery/namedObject'

/**
 * Names the controllers and tools that manage these objects, and that would therefore undo a rollback. `asCharted` are
 * those of them that the rollback returns to the values of their Helm chart.
 */
export async function overwriteWarnings(
  scope: Scope,
  cluster: ClusterRow,
  objects: readonly JsonObject[],
  asCharted: readonly JsonObject[] = [],
): Promise<RollbackAdvice[]> {
  const now = cluster.epochs.at(-1)
  const definitions = new Map<string, JsonObject | null>()
  const definitionOf = async (source: SyncSource) => {
    const id = `${source.resource} ${source.namespace} ${source.name}`
    if (now !== undefined && !definitions.has(id)) {
      const found = await namedObjectAt(scope, cluster, { epoch: now.epoch, revision: now.storedRevision }, source)
      definitions.set(id, found?.object ?? null)
    }
    return definitions.get(id) ?? null
  }
  const warnings = new Set<string>()
  for (const object of objects) {
    const metadata = metadataOf(object)
    const annotations = labelsIn(metadata, 'annotations')
    const owner = controllerOf(object)
    if (owner !== null) {
      warnings.add(`${owner.kind} ${owner.name} controls this object and may undo the rollback.`)
      continue
    }
    const source = syncSourceOf(textAt(metadata, 'name'), labelsIn(metadata, 'labels'), annotations)
    const definition = source && (await definitionOf(source))
    const isWriter = source && managersOf(object).some(({ manager }) => toolManagers[source.tool].test(manager))
    const release = annotations['meta.helm.sh/release-name']
    if (source !== null && (!source.isGuessed || definition !== null || isWriter))
      warnings.add(gitopsWarning(source, objectAt(definition ?? {}, 'spec')))
    else if (release !== undefined && !asCharted.includes(object))
      warnings.add(`The next upgrade of Helm release ${release} may undo this rollback. Fix its chart or values too.`)
  }
  return [...warnings].map((text) => ({ kind: 'overwrite', text }))
}

function gitopsWarning({ tool, kind, name }: SyncSource, spec: JsonObject): string {
  const subject = `${tool} ${kind} ${name}`
  if (tool === 'Flux') {
    return spec.suspend === true
      ? `${subject} is suspended. It may undo this rollback when it resumes, so revert the change in Git too.`
      : `${subject} may undo this rollback when it next reconciles. Revert the change in Git, or suspend it first.`
  }
  const automated = objectAt(objectAt(spec, 'syncPolicy'), 'automated')
  return automated.selfHeal === true && automated.enabled !== false
    ? `${subject} has self-healing enabled and will undo this rollback. Revert the change in Git, or disable automated sync first.`
    : `${subject} may undo this rollback at its next sync. Revert the change in Git too.`
}
