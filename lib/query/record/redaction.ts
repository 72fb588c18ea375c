import { nearestName } from '../../config/file/nearestName'
import type { InputOf, RedactionRuleItem, ResponseOf } from '../../contract'
import { defaultsInUse, type RedactionRule } from '../../core/cluster/redactionRule'
import { pathText } from '../../core/json/jsonPath'
import type { ResourceSelector } from '../../core/parse/selectors'
import { bytesOfText, prefixRange } from '../../core/text/keyBytes'
import { clusterOf, type Scope } from '../../history/common/scope'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { recogniseValue } from '../../kubernetes/decode/recogniseValue'
import { storagePrefix } from '../../kubernetes/decode/storagePrefix'
import { matchesObjectType, matchesResource } from '../../kubernetes/decode/typedResource'
import { podTemplateCopies } from '../../kubernetes/redact/copies'
import { builtInWorkloads } from '../../kubernetes/redact/copyOrigin'
import { hasIndex } from '../../kubernetes/redact/pathsInCopy'
import { matchedPrefixes } from '../../kubernetes/redact/redactionRules'
import { segmentsOf } from '../../kubernetes/redact/redactPaths'
import type { ClusterRow } from '../../store/store'
import { countPathMatches } from './countPathMatches'

/** Lists the configured redaction rules, and how much of the history each one currently matches. */
export async function redaction(scope: Scope, input: InputOf<'redaction'>): Promise<ResponseOf<'redaction'>> {
  return redactionOf(scope, await clusterOf(scope, input.cluster))
}

export async function redactionOf(scope: Scope, cluster: ClusterRow): Promise<ResponseOf<'redaction'>> {
  const { redact, kubernetesPrefixes = [] } = scope.redacted?.[cluster.name] ?? {}
  const rules = redact?.rules ?? []
  const known = rules.length === 0 ? [] : await scope.reader.resourcesOf(cluster)
  const items: RedactionRuleItem[] = []
  for (const rule of rules) items.push(await ruleItem(scope, cluster, rule, known, kubernetesPrefixes))
  const sinceMs = await scope.reader.sealingSinceMs(cluster)
  return {
    disabledDefaults: [...(redact?.disabledDefaults ?? [])],
    credentialConfigMaps: redact?.credentialConfigMaps ?? false,
    mayHaveEarlierCredentials:
      defaultsInUse(redact).credentials && cluster.epochs.some(({ firstMs }) => firstMs !== null && firstMs < sinceMs),
    rules: items,
  }
}

async function ruleItem(
  scope: Scope,
  cluster: ClusterRow,
  rule: RedactionRule,
  known: readonly string[],
  prefixes: readonly string[],
): Promise<RedactionRuleItem> {
  const { typed, resource, keyPrefix, path } = rule
  const found = resource === null ? noMatch : await matchResources(scope, cluster, resource, known, prefixes)
  const selection = {
    resources: found.resources,
    prefixes: keyPrefix === null ? [] : matchedPrefixes(keyPrefix, prefixes).map(bytesOfText),
  }
  const stored = await scope.reader.storedValues(cluster, selection, scope.signal)
  const parts = path === null ? null : await countPathMatches(scope, cluster, path, stored)
  const readable = parts === null ? 0 : parts.checked - parts.unreadable
  const remark =
    stored.recordedKeys === 0
      ? `The rule matches no keys${found.nearest === null ? '' : `: did you mean ${found.nearest}?`}`
      : readable > 0 && parts?.matched === parts?.unreadable
        ? noFieldRemark(readable, stored.more || parts?.isTruncated === true)
        : remarkOnCopies(found.resources, path)
  return {
    typed,
    resources: [...found.resources],
    keyPrefix,
    path: path === null ? null : pathText(path),
    keys: stored.keys,
    inClear: parts?.inClear ?? stored.versions,
    more: stored.more || parts?.isTruncated === true,
    remark: remark === null || remark.endsWith('?') ? remark : `${remark}.`,
  }
}

const noFieldRemark = (values: number, isSample: boolean) =>
  isSample
    ? `The path matches no field in a sample of ${values} values, but others can have it`
    : `The path matches no field in ${values === 1 ? 'the one value' : `the ${values} values`} checked`

function remarkOnCopies(resources: readonly string[], path: RedactionRule['path']): string | null {
  const segments = path === null ? [] : segmentsOf(path)
  const isWholeTemplate = path === null || /^(spec|template|jobtemplate)$/.test(segments.at(-1) ?? '')
  if (isWholeTemplate && resources.some((resource) => builtInWorkloads.includes(resource)))
    return 'The rule does not cover the Pods that are created from the template. Name a field inside the template to cover them'
  return podTemplateCopies(segments).some((copy) => hasIndex(copy.path))
    ? "In Pods, an index also covers the list's other elements, because their order can change. Use [name=…] where they have names"
    : null
}

interface ResourceMatch {
  readonly resources: readonly string[]
  /** The closest known resource, as a suggestion if none matches. */
  readonly nearest: string | null
}
const noMatch: ResourceMatch = { resources: [], nearest: null }

/** Matches by resource name, and otherwise by custom resource kind, because plurals can be irregular. */
async function matchResources(
  scope: Scope,
  cluster: ClusterRow,
  typed: ResourceSelector,
  known: readonly string[],
  prefixes: readonly string[],
): Promise<ResourceMatch> {
  const byName = known.filter((resource) => matchesResource(typed, resource))
  if (byName.length > 0) return { resources: byName, nearest: null }
  const kinds = await customKinds(scope, cluster, prefixes)
  const byKind = kinds.filter((kind) => matchesObjectType(typed, kind)).map(({ resource }) => resource)
  if (byKind.length > 0) return { resources: byKind, nearest: null }
  const short = kinds.find(({ shortNames }) => shortNames.includes(typed.name))
  const name = typed.group === null ? typed.name : `${typed.name}.${typed.group}`
  const bare =
    typed.group === null ? new Map(known.map((resource) => [resource.split('.')[0] ?? resource, resource])) : null
  const nearest = nearestName(name, bare === null ? known : [...bare.keys()])
  return { resources: [], nearest: short?.resource ?? (nearest === null ? null : (bare?.get(nearest) ?? nearest)) }
}

interface CustomKind {
  readonly resource: string
  readonly apiVersion: string
  readonly kind: string
  readonly shortNames: readonly string[]
}

const maxDefinitions = 1_000

/** Returns the kinds from API discovery or, without discovery, from the recorded CustomResourceDefinitions. */
async function customKinds(scope: Scope, cluster: ClusterRow, prefixes: readonly string[]): Promise<CustomKind[]> {
  const discovered = await scope.reader.apiResources(cluster)
  const epoch = cluster.epochs.at(-1)
  if (discovered.length > 0 || epoch === undefined) return [...discovered]
  const kinds: CustomKind[] = []
  for (const prefix of prefixes) {
    const crdResource = { group: 'apiextensions.k8s.io', plural: 'customresourcedefinitions' }
    const range = prefixRange(storagePrefix(prefix, crdResource))
    const page = { limit: maxDefinitions, afterKey: null }
    for (const { key } of await scope.reader.keysAt(cluster, epoch.epoch, epoch.storedRevision, range, page)) {
      const row = await scope.reader.valueAt(cluster, epoch.epoch, key, epoch.storedRevision)
      const kind = row?.value == null ? null : definedKind(row.value)
      if (kind !== null) kinds.push(kind)
    }
  }
  return kinds
}

function definedKind(definition: Uint8Array): CustomKind | null {
  const recognised = recogniseValue(definition)
  const spec = recognised.encoding === 'kubernetes' ? recognised.object.spec : null
  if (!isJsonObject(spec) || !isJsonObject(spec.names)) return null
  const { kind, plural, shortNames } = spec.names
  return {
    resource: `${plural}.${spec.group}`,
    apiVersion: `${spec.group}/`,
    kind: String(kind),
    shortNames: Array.isArray(shortNames) ? shortNames.map(String) : [],
  }
}
