import type { DriftSource } from '../../contract'
import { kubernetesClients } from '../../contract/history/authors'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { bufferOf } from '../../kubernetes/decode/decodeObject'
import { textAt } from '../../kubernetes/decode/fields'
import { controllerOf, labelsIn, metadataOf } from '../../kubernetes/decode/identity'
import { parseContainer } from '../../kubernetes/decode/recogniseValue'
import { isHook, isSyncManager, syncSourceOf, toolManagers } from '../../kubernetes/dependencies/syncs'
import { type ManagerEntry, managersOf } from '../../kubernetes/describe/managedFields'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { entryPlaceholders, placeholderText } from '../../kubernetes/redact/placeholder'
import type { ValueRow } from '../../store/store'
import { fieldAt, withField } from './fieldPaths'

/** Reads the part of a version that a tool configures, and which tool that is. */

export interface ConfiguredVersion {
  readonly row: ValueRow
  readonly object: JsonObject
  readonly configuration: JsonObject
  /** Empty for a Secret, whose `managedFields` are not stored. */
  readonly entries: readonly ManagerEntry[]
  /** Whether a field manager is one of the tool's. */
  isTool(manager: string | null): boolean
}

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'
const releaseName = 'meta.helm.sh/release-name'
const annotation = (name: string) => ['metadata', 'annotations', name]

/** These are requests and bookkeeping. People write them, but no manifest is meant to have them. */
const notConfigured = [
  ...[
    lastApplied,
    'kubernetes.io/change-cause',
    'deployment.kubernetes.io/revision',
    'deprecated.daemonset.template.generation',
    'argocd.argoproj.io/refresh',
    'argocd.argoproj.io/hydrate',
    ...['requestedAt', 'forceAt', 'resetAt'].map((name) => `reconcile.fluxcd.io/${name}`),
  ].map(annotation),
  ['spec', 'template', ...annotation('kubectl.kubernetes.io/restartedAt')],
  // The restart of an Argo Rollout, and the request for a sync of an Argo CD Application.
  ['spec', 'restartAt'],
  ['operation'],
]

function configurationOf(object: JsonObject): JsonObject {
  const { apiVersion: _version, kind: _kind, status: _status, metadata: _metadata, ...content } = object
  const { labels, annotations } = metadataOf(object)
  const all = { metadata: { labels, annotations }, ...content }
  const kept = notConfigured.reduce<unknown>(
    (rest, path) => (fieldAt(rest, path) === undefined ? rest : withField(rest, path, undefined)),
    all,
  )
  return isJsonObject(kept) ? kept : {}
}

/** A Secret is compared by the fingerprints of its entries. */
function secretStandIn({ fingerprint }: ValueRow): JsonObject | null {
  const parsed = fingerprint && readFingerprint(fingerprint)
  if (!parsed?.secret) return null
  // The size is left out, because it also changes with the metadata.
  const whole = placeholderText(0, parsed.whole.subarray(0, 8), parsed.keyTag)
  return { apiVersion: 'v1', kind: 'Secret', ...parsed.secret, data: entryPlaceholders(parsed) ?? whole }
}

/** Helm's library writes under the name of the program that uses it, such as Terraform's provider. */
export const isToolName = (manager: string | null): boolean => /helm/i.test(manager ?? '') || isSyncManager(manager)

/** Null if the value is encrypted, or is redacted as a whole. */
export function configuredVersionOf(row: ValueRow): ConfiguredVersion | null {
  const object = row.value === null ? secretStandIn(row) : decodeStored(row.value).object
  if (object === null) return null
  const entries = managersOf(object)
  const embedders = entries
    .filter(({ manager, fields }) => fields.includes(`"f:${releaseName}"`) && !kubernetesClients.test(manager))
    .map(({ manager }) => manager)
  return {
    row,
    object,
    entries,
    configuration: configurationOf(object),
    isTool: (manager) => isToolName(manager) || embedders.some((one) => one === manager),
  }
}

const toolWords = ['helm', 'Helm', 'argocd', 'fluxcd', 'kustomize-controller']

/** False only if no tool has labelled or written the object. It saves decoding the value. */
export function mayNameTool(value: Uint8Array): boolean {
  const bytes = bufferOf(value)
  return toolWords.some((word) => bytes.includes(word))
}

/** An owner configures its objects, and a hook is created again by every run. */
export const isOwnedOrHook = ({ object }: ConfiguredVersion): boolean => controllerOf(object) !== null || isHook(object)

/**
 * The release or application that manages the object. People and operators copy labels too, so the tool must be among
 * its writers. `writers` are the managers of earlier writes, which `managedFields` forgets when an object is re-created.
 */
export function sourceOf(version: ConfiguredVersion, writers: Iterable<string | null>): DriftSource | null {
  const { object, entries, row } = version
  if (isOwnedOrHook(version)) return null
  const [labels, annotations] = [labelsIn(metadataOf(object), 'labels'), labelsIn(metadataOf(object), 'annotations')]
  const managers = [...entries.map(({ manager }) => manager), ...writers]
  const sync = syncSourceOf(row.name, labels, annotations)
  const isSynced = sync !== null && managers.some((manager) => toolManagers[sync.tool].test(manager ?? ''))
  if (sync !== null && (isSynced || (entries.length === 0 && !sync.isGuessed)))
    return { tool: sync.tool, kind: sync.kind, namespace: sync.namespace, name: sync.name }
  const release = releaseOf(version)
  const isReleased = release !== null && (entries.length === 0 || managers.some(version.isTool))
  return isReleased ? { tool: 'Helm', kind: 'release', ...release } : null
}

export function releaseOf({ object }: ConfiguredVersion): { namespace: string; name: string } | null {
  const { [releaseName]: name, 'meta.helm.sh/release-namespace': namespace } = labelsIn(
    metadataOf(object),
    'annotations',
  )
  return name === undefined || namespace === undefined ? null : { namespace, name }
}

/** The manifest that Argo CD last applied on the client side. Null if there is none, or if kubectl has replaced it. */
export function appliedManifestOf({ object, entries, isTool }: ConfiguredVersion): JsonObject | null {
  const isOwn = entries.some(({ manager, fields }) => isTool(manager) && fields.includes(`"f:${lastApplied}"`))
  const text = isOwn ? textAt(labelsIn(metadataOf(object), 'annotations'), lastApplied) : null
  const manifest = text === null ? null : parseContainer(text)
  return isJsonObject(manifest) ? configurationOf(manifest) : null
}
